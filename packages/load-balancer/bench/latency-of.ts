/** Simulates a `Batch`, given as JSON, and prints the `Medians` of each subject. */
import type { PolicyName } from "../src/core/policy-options.ts";
import {
  policyOf,
  SCENARIOS,
  simulate,
  type SimulateOptions,
  type SimulationResult,
} from "../src/simulation/index.ts";

/** One scenario under one policy, or under the oracle. */
export interface Subject {
  readonly scenario: string;
  readonly policy: PolicyName | "oracle";
  /** Whether each client ejects outliers, with the default settings. */
  readonly ejects: boolean;
  /** Replaces the scenario's number of clients. */
  readonly clients?: number;
}

export interface Batch {
  readonly subjects: readonly Subject[];
  readonly seeds: number;
  /** Simulate only the first moments of each scenario. */
  readonly quick: boolean;
}

/** Medians over the seeds. The simulation is deterministic, so each seed runs once. */
export interface Medians {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly failedPercent: number;
}

const QUICK_TIMES = { durationMs: 100, warmUpMs: 0 };

function mediansOf(
  { scenario, policy, ejects, clients }: Subject,
  { seeds, quick }: Batch,
): Medians {
  const make = SCENARIOS.find((one) => one(1).name === scenario) ?? SCENARIOS[0];
  const options: SimulateOptions = ejects ? { outlierDetection: {} } : {};
  const results = Array.from({ length: seeds }, (_, at) =>
    simulate(
      { ...make(at + 1), ...(clients && { clients }), ...(quick && QUICK_TIMES) },
      policy === "oracle" ? policy : policyOf({ kind: policy }),
      { ...options, seed: at + 1 },
    ),
  );
  const median = (of: (result: SimulationResult) => number): number =>
    results.map(of).sort((a, b) => a - b)[results.length >> 1] as number;
  return {
    p50Ms: median((result) => result.p50Ms),
    p99Ms: median((result) => result.p99Ms),
    p999Ms: median((result) => result.p999Ms),
    failedPercent: median(({ failed, succeeded }) => (100 * failed) / (failed + succeeded)),
  };
}

const batch = JSON.parse(process.argv[2]!) as Batch;
console.log(JSON.stringify(batch.subjects.map((subject) => mediansOf(subject, batch))));
