/** Shared with sibling packages only. Any release can change it. */
export { PARTITION_SHAPES } from "./network/partition.ts";
export { sequenceDiagram } from "./report/sequence-diagram.ts";
export { shrink } from "./swarm/shrink.ts";
