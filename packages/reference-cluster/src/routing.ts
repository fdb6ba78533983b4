/** Consistent hashing: a ring maps each order ID to a shard, and each shard has a kv client. */
import { createRing, fromJSON, type Locator, type LocatorState } from "@quorate/consistent-hashing";
import { createOrderStores, type OrderStores } from "@quorate/food-ordering";
import { createKvClient, type KvClient, type KvClientOptions } from "@quorate/kv";
import type { Transport } from "@quorate/transport";

/** With this many points, the shards' shares deviate by about 3%. Each point takes 13 bytes. */
const POINTS_PER_SHARD = 1_024;
/** A store operation is retried for this long before it is rejected or its outcome is unknown. */
const REQUEST_TIMEOUT_MS = 5_000;

/**
 * Creates the ring of a new cluster. It is stored with the settings, so orders stay in their shards
 * even if a later version would create a different ring.
 */
export function createShardRing(shards: number): Locator {
  const nodes = Array.from({ length: shards }, (_, index) => `shard-${index + 1}`);
  return createRing({ nodes, pointsPerWeight: POINTS_PER_SHARD });
}

/** Restores a stored ring. Throws if its format is unknown. */
export function loadRing(state: LocatorState): Locator {
  return fromJSON(state);
}

/** Returns the names of a ring's shards in numeric order: `shard-2` comes before `shard-10`. */
export function shardNames(ring: Pick<Locator, "nodes">): string[] {
  const names = ring.nodes().map(({ name }) => name);
  return names.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

/** A ring, and the client of each of its shards by name. */
export interface Shards {
  readonly ring: Locator;
  readonly stores: ReadonlyMap<string, KvClient>;
}

/** Pairs the stored ring with the clients in a process's context. */
export function shardsOf(context: {
  readonly settings: { readonly ring: LocatorState };
  readonly stores: Readonly<Record<string, KvClient>>;
}): Shards {
  return { ring: loadRing(context.settings.ring), stores: new Map(Object.entries(context.stores)) };
}

/** Orders, deliveries and reviews, with the clients that they use. */
export interface ConnectedOrders extends OrderStores {
  readonly stores: ReadonlyMap<string, KvClient>;
  /** Stops the clients, which aborts operations in flight. */
  stop(): Promise<void>;
}

/** Connects from outside the cluster. The caller starts the transport, and stops it afterwards. */
export function connectOrders(
  ring: Locator,
  nodes: KvClientOptions["nodes"],
  transport: Transport,
): ConnectedOrders {
  const stores = new Map(
    shardNames(ring).map((store) => [
      store,
      createKvClient({ nodes, store, timeoutMs: REQUEST_TIMEOUT_MS }, { transport }),
    ]),
  );
  return {
    ...createOrderStores(ring, stores),
    stores,
    stop: async () => void (await Promise.all([...stores.values()].map((kv) => kv.stop()))),
  };
}
