/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { replicateWith } from "./node/replicate.ts";
export { callOperation } from "./operator/protocol.ts";
export type { RunWithin } from "./rounds/watchdog.ts";
export { replicateInMemoryWith } from "./testing/test-cluster.ts";
