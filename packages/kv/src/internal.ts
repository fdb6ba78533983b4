/** Shared with sibling packages only. Any release can change it. */
export { ENVIRONMENT_RULES } from "./environment-rules.ts";
export type { Entry } from "./history/entry.ts";
export { QUOTA_EXEMPT } from "./store/quota.ts";
