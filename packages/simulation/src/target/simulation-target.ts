/** A complete simulation test that can be run with any seed. `swarmTarget` creates one. */
export interface SimulationTarget {
  readonly name: string;
  /** Names of the situations that a set of runs should exercise. See `TargetResult.coverage`. */
  readonly coverage: readonly string[];
  /** Runs one seed. A failure of the program is reported in the result, not as a rejection. */
  run(seed: string | number, options: TargetOptions): Promise<TargetResult>;
}

/**
 * The kind of property that a run tests.
 *
 * - `safety`: after the faults, all nodes are healed and the final check must pass.
 * - `liveness`: only a random majority, the core, is healed. All other faults remain, and the core
 *   must make progress. Healing everything would hide livelocks.
 */
export type SimulationMode = "safety" | "liveness";

/** Options for one run of a target. */
export interface TargetOptions {
  readonly mode: SimulationMode;
  /** Numbers of the planned faults to inject. The others are skipped. @default all */
  readonly only?: readonly number[];
}

/** The outcome of one run of a target. */
export interface TargetResult {
  /** Absent if the run passed. */
  readonly failure?: TargetFailure;
  /** The number of client operations that completed. */
  readonly operations: number;
  /** Counts of the injected faults, by kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** Counts of the exercised situations, by name. */
  readonly coverage: Readonly<Record<string, number>>;
  readonly events: number;
  readonly simulatedMs: number;
  /** The trace hash. If two runs of one seed differ, the program is not deterministic. */
  readonly traceHash: string;
  /** The planned faults, each with its number and a description. */
  readonly plan: readonly { readonly number: number; readonly text: string }[];
}

/** The description of a failed run. */
export interface TargetFailure {
  /** A one-line summary. */
  readonly reason: string;
  /** The state of each node, and the error's stack and causes. */
  readonly details: string;
  /** A sequence diagram of the last events. */
  readonly diagram: string;
}
