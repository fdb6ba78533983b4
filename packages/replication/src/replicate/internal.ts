/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { replicateWith } from "./replicate.ts";
export { replicateInMemoryWith } from "./test-cluster.ts";
