/** Shared with sibling packages only. Any release can change it. */
export { rivalsIn, writerOf } from "./archive/rivals.ts";
export { isSameHistory } from "./client/store-tracker.ts";
export { ENVIRONMENT_RULES } from "./environment-rules.ts";
export type { Entry } from "./history/entry.ts";
export { nextRevision } from "./next-revision.ts";
export { QUOTA_EXEMPT } from "./store/quota.ts";
