/** Shared with sibling packages only. Any release can change it. */
export { SparseContent } from "./sparse-content.ts";
