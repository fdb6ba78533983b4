import { createKvClient, type ExtendedKvClient, type KvClientOptions } from "@quorate/kv";
import type { Transport } from "@quorate/transport";
import { environmentOf } from "./environment.ts";

/**
 * The name of the store for service discovery and locks, which every cluster has in addition to its
 * shards. It is a separate replica group, so load on the shards cannot delay lease renewals.
 */
export const COORDINATION = "coordination";

/** Creates a client of the coordination store. The caller starts and stops the transport. */
export function connectCoordination(
  nodes: KvClientOptions["nodes"],
  transport: Transport,
): ExtendedKvClient {
  const { clock, random } = environmentOf(transport);
  return createKvClient({ nodes, store: COORDINATION }, { transport, clock, random });
}
