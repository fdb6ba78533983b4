/** Shared with sibling packages only. Any release can change it. */
export { replicateWith } from "./replicate.ts";
export { replicateInMemoryWith } from "./test-cluster.ts";
