import { parentPort, workerData } from "node:worker_threads";
import type { SimulationTarget } from "@quorate/simulation";

/** The range of seeds that is passed to the worker. */
export interface Hunt {
  /** Same as `--seed` in `pnpm sim <target>`. */
  readonly firstSeed: number;
  /** Maximum number of seeds to try. */
  readonly maxSeeds: number;
}

/** A message from the worker: the seed that it is starting, or the final outcome. */
export type HuntNews =
  | { readonly kind: "seed"; readonly seed: number }
  | { readonly kind: "found"; readonly seed: number; readonly reason: string }
  | { readonly kind: "escaped" };

/** Runs consecutive seeds, alternating between safety and liveness mode, until one fails. */
export async function huntInWorker(target: SimulationTarget): Promise<void> {
  const port = parentPort!;
  const tell = (news: HuntNews): void => port.postMessage(news);
  const { firstSeed, maxSeeds } = workerData as Hunt;
  for (let seed = firstSeed; seed < firstSeed + maxSeeds; seed++) {
    tell({ kind: "seed", seed });
    const { failure } = await target.run(seed, { mode: seed % 2 === 0 ? "safety" : "liveness" });
    if (failure) return tell({ kind: "found", seed, reason: failure.reason });
  }
  tell({ kind: "escaped" });
}
