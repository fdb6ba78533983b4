/**
 * For processes that only connect to a cluster: the nodes' addresses and the shared configuration.
 *
 * @packageDocumentation
 * @internal
 */
export { addressArguments, addressesFrom, KnownNodes, type NodeAddresses } from "./known-nodes.ts";
export { connectCoordination, COORDINATION } from "./coordination.ts";
export { ConfigClient, WatchedConfig } from "./shared-config.ts";
