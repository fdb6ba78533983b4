import { createKvClient, type ExtendedKvClient, type KvClientOptions } from "@quorate/kv";
import type { Transport } from "@quorate/transport";

/**
 * The name of the store that every cluster has beside its shards, in which processes find each other and line up for
 * locks: a group of its own, so that no load of the shards holds up a sign of life.
 */
export const COORDINATION = "coordination";

/** The caller starts the transport, and stops it after the client. */
export function connectCoordination(
  nodes: KvClientOptions["nodes"],
  transport: Transport,
): ExtendedKvClient {
  return createKvClient({ nodes, store: COORDINATION }, { transport });
}
