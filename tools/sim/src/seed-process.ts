import type { SimulationTarget, TargetOptions } from "@quorate/simulation";

/** Consecutive seeds. */
export interface SeedRange {
  readonly firstSeed: number;
  readonly count: number;
}

/** A message from the child process: the seed that it is starting, or its result. */
export type SeedMessage =
  | { readonly kind: "starting"; readonly seed: number }
  | { readonly kind: "failed"; readonly reason: string }
  | { readonly kind: "passed"; readonly cpuSeconds: number };

/** Returns the mode in which a seed runs unless `--mode` is given. */
export function modeOf(seed: number): TargetOptions["mode"] {
  return seed % 2 === 0 ? "safety" : "liveness";
}

/** The main function of a bundle. Runs the seeds in its argument until one fails. */
export async function runInChild(target: SimulationTarget): Promise<void> {
  for (const { firstSeed, count } of JSON.parse(process.argv[2]!) as SeedRange[]) {
    for (let seed = firstSeed; seed < firstSeed + count; seed++) {
      await send({ kind: "starting", seed });
      const { failure } = await target.run(seed, { mode: modeOf(seed) });
      if (failure) return send({ kind: "failed", reason: failure.reason });
    }
  }
  const { user, system } = process.cpuUsage();
  await send({ kind: "passed", cpuSeconds: (user + system) / 1e6 });
}

/** Waits until the message is written, because the next seed may block the event loop forever. */
function send(message: SeedMessage): Promise<void> {
  return new Promise((resolve, reject) => {
    process.send!(message, (error: Error | null) => (error ? reject(error) : resolve()));
  });
}
