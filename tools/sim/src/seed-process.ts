import type { SimulationTarget, TargetOptions } from "@quorate/simulation";

/** Consecutive seeds. */
export interface SeedRange {
  readonly firstSeed: number;
  readonly count: number;
  /** Continues up to this many seeds while a declared situation is unreached. @default count */
  readonly maxCount?: number;
  /** The seeds beyond `count` to try first, numbered from 1. */
  readonly rareSeeds?: readonly number[] | undefined;
  /** Starts no further seed after this much CPU time. @default no limit */
  readonly maxCpuSeconds?: number;
}

/** The result of a range in which no seed failed. */
export interface Passed {
  readonly kind: "passed";
  readonly seeds: number;
  /** For each situation that the target declares, the number of seeds that reached it. */
  readonly reached: Readonly<Record<string, number>>;
  /** The seeds beyond `count` that reached a situation first, numbered from 1. */
  readonly rareSeeds: readonly number[];
  readonly cpuSeconds: number;
}

/** A message from the child process: the seed that it is starting, or its result. */
export type SeedMessage =
  | { readonly kind: "starting"; readonly seed: number }
  | { readonly kind: "failed"; readonly reason: string }
  | Passed;

/** Returns the mode in which a seed runs unless `--mode` is given. */
export function modeOf(seed: number): TargetOptions["mode"] {
  return seed % 2 === 0 ? "safety" : "liveness";
}

/** The main function of a bundle. Runs the seeds in its argument until one fails. */
export async function runInChild(target: SimulationTarget): Promise<void> {
  const range = JSON.parse(process.argv[2]!) as SeedRange;
  const { firstSeed, count, maxCpuSeconds = Infinity } = range;
  const reached = Object.fromEntries(target.coverage.map((name) => [name, 0]));
  const rareSeeds: number[] = [];
  let seeds = 0;
  for (const number of seedNumbers(range)) {
    const missing = target.coverage.filter((name) => reached[name] === 0);
    if (number > count && missing.length === 0) break;
    const seed = firstSeed + number - 1;
    seeds++;
    await send({ kind: "starting", seed });
    const { failure, coverage } = await target.run(seed, { mode: modeOf(seed) });
    if (failure) return send({ kind: "failed", reason: failure.reason });
    for (const name of target.coverage) if (coverage[name]) reached[name]!++;
    if (number > count && missing.some((name) => coverage[name])) rareSeeds.push(number);
    if (cpuSeconds() >= maxCpuSeconds) break;
  }
  await send({ kind: "passed", seeds, reached, rareSeeds, cpuSeconds: cpuSeconds() });
}

/** The numbers from 1 to `maxCount`, in the order in which their seeds run. */
function* seedNumbers({ count, maxCount = count, rareSeeds = [] }: SeedRange): Generator<number> {
  for (let number = 1; number <= count; number++) yield number;
  yield* rareSeeds.filter((number) => number > count && number <= maxCount);
  for (let number = count + 1; number <= maxCount; number++) {
    if (!rareSeeds.includes(number)) yield number;
  }
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Waits until the message is written, because the next seed may block the event loop forever. */
function send(message: SeedMessage): Promise<void> {
  return new Promise((resolve, reject) => {
    process.send!(message, (error: Error | null) => (error ? reject(error) : resolve()));
  });
}
