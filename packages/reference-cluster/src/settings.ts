/** The settings that are fixed when a cluster is created, and the stores that follow from them. */
import {
  ClusterError,
  type Restore,
  type SettingsDeclaration,
  type StartOptions,
} from "@quorate/cluster/app";
import type { ClusterDirectory, Replication, StoreOptions } from "@quorate/cluster/nodes";
import type { Locator, LocatorState } from "@quorate/consistent-hashing";
import { highestToken, LIVE_PREFIX } from "@quorate/food-ordering/internal";
import { createShardRing, loadRing, shardNames } from "./routing.ts";

/** The consensus algorithm of the shards. */
export type Consensus = "raft" | "paxos";

/** The stored settings: in `cluster.json` on one machine, and on the nodes on several. */
export interface OrderSettings {
  /** The oldest data directories have no value, which means `raft`: one log per shard. */
  readonly consensus?: Replication;
  /** Whether orders reach the live counts and the couriers through a message queue. */
  readonly queue?: boolean;
  /** The hash ring that assigns orders to shards. */
  readonly ring: LocatorState;
  /** Set from the creation of a cluster for a restore until that restore has finished. */
  readonly isRestoring?: true;
}

/** The settings that flags or `cluster.toml` request. Both are validated before they get here. */
interface RequestedSettings {
  readonly shards?: number;
  readonly consensus?: Consensus;
  readonly queue?: boolean;
}

export const MAX_SHARDS = 16;
/** Name of the leaderless store that holds the customers' carts. */
export const CARTS = "carts";
/** Name of the message queue's section in a backup. */
const QUEUE_SECTION = "queue";
const REPLICATIONS: readonly Replication[] = ["raft", "paxos", "multi-raft"];

export const SETTINGS: SettingsDeclaration<OrderSettings> = {
  schemas: {
    shards: { type: "integer", minimum: 1, maximum: MAX_SHARDS, description: `1 to ${MAX_SHARDS}` },
    queue: { type: "boolean", description: "true or false" },
    consensus: { enum: ["raft", "paxos"], description: "one of raft, paxos" },
  },
  create: (requested: RequestedSettings, backup) => ({
    ...initialSettings(requested.shards, requested.consensus, requested.queue),
    ...(backup && settingsFromBackup(backup, requested)),
  }),
  check: checkDirectory,
};

/** Returns the settings of a new cluster. With Raft, the shards of a node share one log. */
export function initialSettings(
  shards = 3,
  consensus: Consensus = "raft",
  queue = false,
): OrderSettings {
  return {
    consensus: consensus === "raft" ? "multi-raft" : consensus,
    ring: createShardRing(shards).toJSON(),
    ...(queue && { queue }),
  };
}

/** Lists the stores that the nodes host, and describes them for backups. */
export function storesOf({ ring, queue }: OrderSettings): StoreOptions {
  return {
    shards: shardNames(loadRing(ring)),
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

/** A restored cluster needs the backup's ring, or it would look for orders in the wrong shard. */
function settingsFromBackup(
  { point, shards: names }: Restore,
  { shards, queue }: RequestedSettings,
): Pick<OrderSettings, "ring" | "queue"> {
  if (shards !== undefined && shards !== names.length) {
    throw new ClusterError("bad-input", `the backup has ${names.length} shards, not ${shards}`);
  }
  const hasQueue = point !== undefined && QUEUE_SECTION in point.sections;
  if (hasQueue && queue === false) {
    throw new ClusterError("bad-input", "the backup has a queue, so the cluster needs one");
  }
  const ring = point?.placement as LocatorState | undefined;
  return { ring: ring ?? createShardRing(names.length).toJSON(), ...(hasQueue && { queue: true }) };
}

/** Rejects options that do not fit the stored cluster. Returns the values that flags must match. */
function checkDirectory(
  { path, settings }: ClusterDirectory<OrderSettings>,
  { settings: requested, instances }: StartOptions,
): { readonly shards: number; readonly consensus: Consensus } {
  if (requested?.["queue"] && !settings.queue) {
    throw new ClusterError(
      "wrong-folder",
      `${path} holds a cluster without a queue: restore its backup into a new directory with --queue`,
    );
  }
  if (settings.queue && instances?.["streamer"] !== 0 && instances?.["dispatcher"] === 0) {
    throw new ClusterError(
      "invalid-option",
      "with a queue, live counts need a dispatcher, because it publishes the orders",
    );
  }
  const { consensus = "raft" } = settings;
  let ring: Locator;
  try {
    if (!REPLICATIONS.includes(consensus)) throw new Error(`unknown consensus ${consensus}`);
    ring = loadRing(settings.ring);
  } catch (cause) {
    const message = `${path} was created by another application or version: ${(cause as Error).message}`;
    throw new ClusterError("wrong-folder", message, { cause });
  }
  return { shards: ring.size, consensus: consensus === "multi-raft" ? "raft" : consensus };
}
