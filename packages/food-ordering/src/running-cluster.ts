import type { Administration, TrafficSample } from "@quorate/cluster/administration";
import type { ServiceStatus } from "@quorate/cluster/services";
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
  readonly dataDirectory: string;
  readonly nodes?: number;
  readonly shards?: number;
  readonly consensus?: "raft" | "paxos";
  readonly queue?: boolean;
  readonly restore?: string;
  readonly at?: number;
  readonly services?: number;
  readonly dispatchers?: number;
  readonly live?: boolean;
  /** Whether the dashboard has buttons that inject faults. */
  readonly isDemo?: boolean;
  readonly keys?: string;
  readonly port?: number;
}

/** The operations on a cluster that `quorate up` and the acceptance run need. */
export interface RunningCluster extends OrderStores {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  readonly dataDirectory: string;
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
  /** Sends SIGKILL to a process, which the cluster then restarts. */
  kill(id: string): void;
  /** Sends SIGSTOP to a process. */
  pause(id: string): void;
  /** Sends SIGCONT to a process. */
  resume(id: string): void;
  /** Calls `Dispatcher.dispatchBlindly` in the given dispatcher process. */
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
