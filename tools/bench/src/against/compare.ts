import { type Ratio, ratioOf } from "./ratio.ts";

/** One build's side of a run. */
export interface Contender {
  readonly ready: Promise<void>;
  /** Resolves with the elapsed milliseconds. */
  run(operations: number): Promise<number>;
  /** The CPU time of all its processes so far. */
  cpuMs(): number;
  stop(): Promise<void>;
}

export interface CompareOptions {
  readonly start: (side: Side) => Contender;
  readonly random: () => number;
  readonly runs: number;
  /** Operations in one slice. */
  readonly operations: number;
  /** The control: "ours" does this fraction of extra operations, which are not counted. */
  readonly plantedLoss: number;
}

/** Ours divided by theirs. */
export interface Comparison {
  readonly rate: Ratio;
  readonly cpuPerOperation: Ratio;
}

type Side = "ours" | "theirs";

const SLICES = 40;

/**
 * Slices cancel the machine's drift. They share their processes' luck with the JIT and with memory
 * layout, so only whole runs count as independent samples.
 */
export async function compare(options: CompareOptions): Promise<Comparison> {
  const samples: Record<keyof Comparison, number>[] = [];
  while (samples.length < options.runs) samples.push(await runOnce(options));
  return {
    rate: ratioOf(samples.map(({ rate }) => rate)),
    cpuPerOperation: ratioOf(samples.map(({ cpuPerOperation }) => cpuPerOperation)),
  };
}

async function runOnce(options: CompareOptions): Promise<Record<keyof Comparison, number>> {
  const { start, random, operations, plantedLoss } = options;
  const order = (): Side[] => (random() < 0.5 ? ["ours", "theirs"] : ["theirs", "ours"]);
  const sides = Object.fromEntries(order().map((side) => [side, start(side)])) as Record<
    Side,
    Contender
  >;
  const { ours, theirs } = sides;
  try {
    await Promise.all([ours.ready, theirs.ready]);
    // The warm-up is as much work as the measurement. In lockstep, neither side gets to idle.
    for (let slice = 0; slice < SLICES; slice++) {
      await Promise.all(order().map((side) => sides[side].run(operations)));
    }
    const counts = { ours: Math.round(operations * (1 + plantedLoss)), theirs: operations };
    const elapsedMs = { ours: 0, theirs: 0 };
    // CPU time includes what a side does during the other's slices, such as finishing a snapshot.
    const beforeMs = { ours: ours.cpuMs(), theirs: theirs.cpuMs() };
    for (let slice = 0; slice < SLICES; slice++) {
      for (const side of order()) elapsedMs[side] += await sides[side].run(counts[side]);
    }
    return {
      rate: elapsedMs.theirs / elapsedMs.ours,
      cpuPerOperation: (ours.cpuMs() - beforeMs.ours) / (theirs.cpuMs() - beforeMs.theirs),
    };
  } finally {
    await Promise.all([ours.stop(), theirs.stop()]);
  }
}
