import { type Outcome, runSeeds } from "../run-seeds.ts";
import type { SeedRange } from "../seed-process.ts";
import type { Mutant } from "./mutant.ts";

/** The result of the search for one mutant. */
export interface Hunted {
  readonly found: boolean;
  /** Number of seeds that ran. */
  readonly seeds: number;
  /** The failure that exposed the mutant, or why it does not count as found. */
  readonly reason: string;
  /** Whether every seed passed, so that more seeds might still find the mutant. */
  readonly isExhausted?: boolean;
}

/** Searches for planted bugs, and checks that each failure is caused by the bug. */
export class Hunter {
  readonly #run: typeof runSeeds;
  /** Runs of the unmodified code, by seed and target. Many mutants fail at the same seed. */
  readonly #baselines = new Map<string, Promise<Outcome>>();

  constructor(run: typeof runSeeds = runSeeds) {
    this.#run = run;
  }

  async hunt(
    targetFile: string,
    mutant: Mutant,
    range: SeedRange,
    signal?: AbortSignal,
  ): Promise<Hunted> {
    const outcome = await this.#run(targetFile, range, mutant, signal);
    if (outcome.kind === "passed") {
      const reason = `${outcome.seeds} seeds do not find it`;
      return { found: false, seeds: outcome.seeds, reason, isExhausted: true };
    }
    const { seed } = outcome;
    const seeds = seed - range.firstSeed + 1;
    if (outcome.kind === "timeout" && !mutant.hangs) {
      const reason = `seed ${seed} is ${outcome.reason}, but the mutant does not declare "hangs"`;
      return { found: false, seeds, reason };
    }
    if (/\b\w+ is not defined\b/.test(outcome.reason)) {
      return { found: false, seeds, reason: `the patch uses an unknown name: ${outcome.reason}` };
    }
    const baseline = await this.#baseline(targetFile, seed);
    if (baseline.kind === "passed") return { found: true, seeds, reason: outcome.reason };
    const reason = `seed ${seed} also fails without the mutant: ${baseline.reason}`;
    return { found: false, seeds, reason };
  }

  #baseline(targetFile: string, seed: number): Promise<Outcome> {
    const key = `${seed} ${targetFile}`;
    const run = this.#baselines.get(key) ?? this.#run(targetFile, { firstSeed: seed, count: 1 });
    this.#baselines.set(key, run);
    return run;
  }
}
