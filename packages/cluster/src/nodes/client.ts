/**
 * For the processes of a cluster that are no nodes: where its nodes are, and the configuration that all share.
 *
 * @packageDocumentation
 */
export { addressArguments, addressesFrom, KnownNodes, type NodeAddresses } from "./known-nodes.ts";
export { connectCoordination, COORDINATION } from "./coordination.ts";
export { ConfigClient, WatchedConfig } from "./shared-config.ts";
