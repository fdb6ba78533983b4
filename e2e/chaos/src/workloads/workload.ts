import type { Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";

/** A client load that runs while faults are injected, and the check of its results. */
export interface Workload<R> {
  /** Runs until `signal` aborts, and resolves when all in-flight operations have finished. */
  run(signal: AbortSignal): Promise<void>;
  /**
   * Checks and returns the results. Called after `run`, once all faults are healed. Waits a limited
   * time for the cluster to recover.
   */
  finish(): Promise<R>;
  /** Stops any work still in progress. May be called without `finish`. */
  stop(): Promise<void>;
}

export interface WorkloadContext {
  readonly cluster: ChaosCluster;
  /** Directory for the workloads' files. Removed at the end of the run. */
  readonly directory: string;
  readonly random: Random;
  /** Logical clock that numbers calls and returns in one sequence shared by all workloads. */
  readonly now: () => number;
  /** Called when an operation starts. */
  readonly onOperation: () => void;
}
