import type { Administration, TrafficSample } from "@quorate/cluster/administration";
import type { ServiceStatus } from "@quorate/cluster/app";
import type { HealthEvent } from "@quorate/load-balancer";
import type { DispatchOutcome } from "./deliveries.ts";
import type { LiveStatus } from "./live/report.ts";
import type { MerchantRank } from "./ranking.ts";
import type { Merchants } from "./service/merchants.ts";
import type { ClusterStatus } from "./status.ts";
import type { OrderStores } from "./stores.ts";

/** The ID of the process that runs the live pipeline. */
export const LIVE_PROCESS_ID = "live";

/** The options that `quorate up` passes to `startCluster`. Each corresponds to one of its flags. */
export interface StartOptions {
  /** The data directory, created if missing. Each cluster needs its own. */
  readonly directory: string;
  /** Nodes of a new cluster: 1, 3, 5 or 7. Nodes can be added and removed later. @default 3 */
  readonly nodes?: number | undefined;
  /** Shards of a new cluster, from 1 to 16. The number never changes. @default 3 */
  readonly shards?: number | undefined;
  /** Consensus algorithm of a new cluster. It never changes. @default "raft" */
  readonly consensus?: "raft" | "paxos" | undefined;
  /** Whether a new cluster passes orders to its consumers through a message queue. @default false */
  readonly queue?: boolean | undefined;
  /**
   * Restores the newest backup in this directory or `s3://BUCKET/PREFIX` into a new cluster.
   * `shards` and `queue` default to those of the backup.
   */
  readonly restore?: string | undefined;
  /** With `restore`, selects the last backup made by this time, in ms since 1970. */
  readonly at?: number | undefined;
  /** Number of order services, from 1 to 16. @default 3 */
  readonly services?: number | undefined;
  /** Number of dispatchers, from 0 to 4. With 0, no couriers are assigned. @default 2 */
  readonly dispatchers?: number | undefined;
  /** Whether a streamer computes the live counts. @default true */
  readonly live?: boolean | undefined;
  /** Adds dashboard buttons that kill, pause and cut off processes. @default false */
  readonly isDemo?: boolean;
  /** Directory of the keys that encrypt all stored data. @default no encryption */
  readonly keys?: string | undefined;
  /** The gateway's port on 127.0.0.1. With 0, any free port. @default 8_080 */
  readonly port?: number | undefined;
}

/** The operations on a cluster that `quorate up` and the acceptance run need. */
export interface RunningCluster extends OrderStores {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  readonly dataDirectory: string;
  /** The token for the admin routes. It is stored in the data directory, as `admin-token`. */
  readonly adminToken: string;
  /** The current members. */
  readonly nodeIds: readonly string[];
  readonly dispatcherIds: readonly string[];
  readonly merchants: Pick<Merchants, "ranges">;
  status(): Promise<ClusterStatus>;
  /** Reads the live counts. Resolves with undefined if the cluster has no live pipeline. */
  live(lastMinutes: number): Promise<LiveStatus | undefined>;
  /** Lists the locks and their holders. */
  readonly locks: Administration["locks"];
  /** Starts a ranking of the merchants. */
  rank(): Promise<Ranking>;
  /** Returns the gateway's view of the order services. */
  services(): readonly ServiceStatus[];
  /** Subscribes to services leaving and rejoining the rotation. Returns an unsubscribe function. */
  onServiceChange(listener: (event: HealthEvent) => void): () => void;
  /** Returns the gateway's request statistics since the previous call. */
  traffic(): TrafficSample;
  /**
   * Sends SIGKILL to a process such as `n1`, `s1`, `d1` or `live`. The cluster restarts it.
   *
   * @throws {ClusterError} `invalid-option` if no process has this ID.
   */
  kill(id: string): void;
  /** Sends SIGSTOP to a process. @throws Same as `kill`, and always on Windows. */
  pause(id: string): void;
  /** Sends SIGCONT to a process. @throws Same as `kill`. */
  resume(id: string): void;
  /**
   * Makes a dispatcher assign a courier under its last fencing token, whether or not it still holds
   * the lock. A paused dispatcher does so when it resumes. @throws Same as `kill`.
   */
  dispatchBlindly(dispatcher: string, orderId: string): Promise<DispatchOutcome>;
  /** Replaces a node with a new one. */
  replaceNode(nodeId: string): Promise<unknown>;
  stop(): Promise<void>;
}

/** A ranking job in progress. */
export interface Ranking {
  /** Resolves with the merchants, best first. Rejects with a `MapReduceError` if the job fails. */
  readonly result: Promise<readonly MerchantRank[]>;
  /** Returns the workers that are running a task. */
  busy(): readonly string[];
  /** Sends SIGKILL to a worker. Another worker repeats its tasks. */
  kill(worker: string): void;
}
