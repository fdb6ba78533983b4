import { integerBetween, type Random, shuffled } from "@quorate/runtime";
import type { FaultName } from "./arguments.ts";
import type { ChaosCluster } from "./chaos-cluster.ts";
import type { Fault } from "./faults/fault.ts";
import { pause } from "./pause.ts";

/** Durations of a quiet period and of a fault. */
const QUIET_MS = { min: 1_000, max: 3_000 };
const FAULT_MS = { min: 500, max: 4_000 };

export interface NemesisOptions {
  readonly cluster: ChaosCluster;
  /** The faults to inject, limited to those that this machine supports. */
  readonly faults: Readonly<Partial<Record<FaultName, Fault>>>;
  readonly random: Random;
  /** Called when a fault starts. */
  readonly onFault: (name: FaultName) => void;
}

/**
 * Injects one fault at a time, with quiet periods in between, until `signal` aborts, and heals the
 * last fault before returning. Each round injects every kind once, in random order. The random
 * choices depend only on the seed; the affected node and the outcome also depend on the machine.
 */
export async function runNemesis(options: NemesisOptions, signal: AbortSignal): Promise<void> {
  const { cluster, random, onFault } = options;
  const faults = Object.entries(options.faults) as [FaultName, Fault][];
  if (faults.length === 0) return;
  for (let round = 0; ; round++) {
    const roundRandom = random.fork(`round ${round}`);
    for (const [name, fault] of shuffled(roundRandom, faults)) {
      await pause(integerBetween(roundRandom, QUIET_MS.min, QUIET_MS.max), signal);
      if (signal.aborted) return;
      onFault(name);
      const heal = await fault.inject({ cluster, random: roundRandom.fork(name), signal });
      await pause(integerBetween(roundRandom, FAULT_MS.min, FAULT_MS.max), signal);
      await heal();
    }
  }
}
