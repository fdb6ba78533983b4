import type { StoreSize } from "./node-report.ts";
import type { Backlog } from "./queue-backlog.ts";

/** The measurements that health rules evaluate. A field is absent while its value is unknown. */
export interface ClusterHealth {
  /** The replica groups, each with its leader if it has one. */
  readonly groups?: readonly {
    readonly name: string;
    readonly leader?: string | undefined;
    readonly size?: StoreSize;
  }[];
  /** For each replica, the number of committed entries that it has not applied yet. */
  readonly replicas?: readonly {
    readonly node: string;
    readonly group: string;
    readonly behind: number;
  }[];
  /** The disks that hold the nodes' data directories. */
  readonly disks?: readonly {
    readonly node: string;
    readonly freeBytes: number;
    readonly totalBytes: number;
  }[];
  /** The names of the services that have no healthy instance. */
  readonly unavailableServices?: readonly string[];
  /** Request totals since the counting process started. */
  readonly requests?: { readonly answered: number; readonly failed: number };
  /** The processes, each with its number of restarts and, if it is down, the reason. */
  readonly processes?: readonly {
    readonly id: string;
    readonly isUp: boolean;
    readonly restarts: number;
    /** How many of `restarts` an operator requested. */
    readonly requestedRestarts?: number;
    readonly reason?: string | undefined;
  }[];
  /** The queue's unfinished jobs, for each topic and group of workers. */
  readonly backlog?: readonly Backlog[];
}

/** Thresholds at which health rules raise alerts. */
export interface HealthLimits {
  /** Maximum number of entries that a replica may lag. @default 10_000 */
  readonly lagEntries?: number;
  /** Minimum free disk space, in percent. @default 10 */
  readonly diskFreePercent?: number;
  /** The share of its quota, in percent, at which a store raises an alert. @default 80 */
  readonly quotaPercent?: number;
  /** Maximum share of failed requests in one minute, in percent. @default 5 */
  readonly errorPercent?: number;
  /** Number of crashes of one process within five minutes that raises an alert. @default 3 */
  readonly restarts?: number;
  /** Number of dead letters in one topic that raises an alert, or `Infinity`. @default 1 */
  readonly deadLetters?: number;
  /** Maximum time that a job may wait for a worker while the backlog does not shrink. @default 300 */
  readonly stalledSeconds?: number;
}

/** The report that a node sends to its supervisor when it is elected leader of a shard. */
export interface LeadsReport {
  /** The name of the shard. */
  readonly leads: string;
}
