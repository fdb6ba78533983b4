import type { Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";

/** A client load that runs while faults are injected, and the check of its results. */
export interface Workload<R> {
  /** Resolves when all that was begun before `signal` aborted has ended. */
  run(signal: AbortSignal): Promise<void>;
  /** After `run`, once all is healed: what came of it. Waits a limited time for the cluster. */
  finish(): Promise<R>;
  /** Stops any work still in progress. May be called without `finish`. */
  stop(): Promise<void>;
}

export interface WorkloadWorld {
  readonly cluster: ChaosCluster;
  /** For what a workload keeps on disk; removed at the end. */
  readonly folder: string;
  readonly random: Random;
  /** Numbers calls and returns, of all workloads in one sequence. */
  readonly now: () => number;
  /** Called when an operation starts. */
  readonly onOperation: () => void;
}
