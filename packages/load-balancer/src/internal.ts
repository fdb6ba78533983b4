/** Shared with sibling packages only. Any release can change it. */
export { failureReason } from "./evidence.ts";
