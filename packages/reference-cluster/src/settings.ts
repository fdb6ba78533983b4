import { ClusterError } from "@quorate/cluster";
import {
  type ClusterFolder,
  type FeatureConfig,
  featureRules,
  type NodeOptions,
  openClusterFolder,
  requireOptions,
  type Replication,
  type StoreOptions,
} from "@quorate/cluster/nodes";
import { createRing, fromJSON, type Locator, type LocatorState } from "@quorate/consistent-hashing";
import { type Consensus, CONSENSUS_NAMES } from "./cluster-format.ts";
import type { OrderNodeStart } from "./processes.ts";
import { createKvClient, type KvClient, type KvClientOptions } from "@quorate/kv";
import type { Transport } from "@quorate/transport";
import {
  countStoredOrders,
  createOrderStores,
  FEATURES,
  highestToken,
  LIVE_PREFIX,
  type OrderStores,
} from "@quorate/food-ordering";

/** As the folder of a cluster has it. Those that were founded earlier have `raft`: a log for each shard of a node. */
const REPLICATION_NAMES: readonly Replication[] = [...CONSENSUS_NAMES, "multi-raft"];
/** The store without a leader that has the customers' carts. */
export const CARTS = "carts";

/** A node whose shards have orders. */
export function orderNode(start: OrderNodeStart): NodeOptions<FeatureConfig> {
  const { ring, consensus: replication = "raft", ...node } = start;
  const shards = shardNames(fromJSON(ring));
  const config = featureRules(FEATURES, shards, node.voters);
  return {
    ...node,
    shards,
    replication,
    config,
    count: countStoredOrders,
    leaderless: [CARTS],
    files: true,
  };
}

/** Describes all stores of a cluster, for a gateway. */
export function storesOf({ ring, queue }: OrderSettings): StoreOptions {
  return {
    shards: shardNames(fromJSON(ring)),
    queue,
    files: true,
    leaderless: [CARTS],
    backup: {
      placement: ring,
      derivedPrefixes: [LIVE_PREFIX],
      notIncluded: [
        "live counts and their checkpoints, which are recomputed from the orders",
        "the working directories of rankings",
      ],
      highestToken,
    },
  };
}

/** What can never change, once a cluster is founded. */
export interface OrderSettings {
  /** Absent where there was no choice yet: Raft. */
  readonly consensus?: Replication;
  /** Whether orders reach the counts and the couriers through a message queue. */
  readonly queue?: boolean;
  /** Which shard has which order. */
  readonly ring: LocatorState;
  /** Set from the creation of a cluster for a restore until that restore has finished. */
  readonly isRestoring?: true;
}

/** Of a new cluster. */
export function foundSettings(
  shards = 3,
  consensus: Consensus = "raft",
  queue = false,
): OrderSettings {
  const replication = consensus === "raft" ? "multi-raft" : consensus;
  return { consensus: replication, ring: foundRing(shards).toJSON(), ...(queue && { queue }) };
}

/** What the caller wants of a cluster that it opens; what is undefined is as the folder has it. */
type Wanted = { readonly [Option in "nodes" | "shards"]?: number | undefined } & {
  readonly consensus?: Consensus | undefined;
  readonly queue?: boolean | undefined;
  /** Settings that a new cluster takes from the backup that is restored into it. */
  readonly restored?: Pick<OrderSettings, "ring" | "queue"> | undefined;
};

/**
 * Reads what cluster the folder holds, or founds one in it, with three nodes and shards unless others are wanted. The
 * caller has locked the folder.
 *
 * @throws {ClusterError} `wrong-folder`.
 */
export async function openOrderFolder(
  path: string,
  { queue, restored, ...wanted }: Wanted = {},
): Promise<{ readonly folder: ClusterFolder<OrderSettings>; readonly ring: Locator }> {
  const founded: OrderSettings = {
    ...foundSettings(wanted.shards, wanted.consensus, queue),
    ...(restored && { ...restored, isRestoring: true }),
  };
  const { nodes = 3 } = wanted;
  const folder = await openClusterFolder<OrderSettings>(path, { nodes, settings: founded });
  const { consensus = "raft", ring: state } = folder.settings;
  if (folder.settings.isRestoring && !restored) {
    throw new ClusterError(
      "wrong-folder",
      `${path} holds an unfinished restore: delete it, and start again with --restore`,
    );
  }
  if (queue && !folder.settings.queue) {
    throw new ClusterError(
      "wrong-folder",
      `${path} holds a cluster without a queue: restore its backup into a new folder with --queue`,
    );
  }
  try {
    if (!REPLICATION_NAMES.includes(consensus)) throw new Error(`it agrees by ${consensus}`);
    const ring = fromJSON(state);
    const known = consensus === "multi-raft" ? "raft" : consensus;
    requireOptions(folder, { shards: ring.size, consensus: known }, wanted);
    return { folder, ring };
  } catch (cause) {
    if (cause instanceof ClusterError) throw cause;
    const message = `${path} was not created by this version: ${(cause as Error).message}`;
    throw new ClusterError("wrong-folder", message, { cause });
  }
}

/** So many that the shards' shares deviate by some 3 %; 13 bytes each. */
const POINTS_PER_SHARD = 1_024;
/** How long a request is tried before it is answered with 503 or 504. */
const REQUEST_TIMEOUT_MS = 5_000;

/**
 * Which shard has which order, by its id, for a new cluster. Kept with the cluster's settings, so that
 * it stays the same whatever a later version would create.
 */
export function foundRing(shards: number): Locator {
  const nodes = Array.from({ length: shards }, (_, at) => `shard-${at + 1}`);
  return createRing({ nodes, pointsPerWeight: POINTS_PER_SHARD });
}

/** In the order of their numbers. */
export function shardNames(ring: Pick<Locator, "nodes">): string[] {
  const names = ring.nodes().map(({ name }) => name);
  return names.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

/** The same, and the client of each shard's store by its name. */
export interface ConnectedOrders extends OrderStores {
  readonly stores: ReadonlyMap<string, KvClient>;
  /** Ends what is under way early. */
  stop(): Promise<void>;
}

/** The caller starts the transport, and stops it after this. */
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
