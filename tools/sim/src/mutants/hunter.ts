import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import type { Hunt, HuntNews } from "./hunt.ts";
import type { Mutant } from "./mutant.ts";
import { plant } from "./plant.ts";

/** Deadline for one seed in real time, because a planted bug may cause an endless loop. */
const MAX_SEED_MS = 180_000;
/** The same for a bug that is expected to cause one. */
const MAX_HANGING_SEED_MS = 20_000;

/** How the hunt for one mutant ended. */
export type Hunted =
  | { readonly found: true; readonly seeds: number; readonly reason: string }
  | { readonly found: false; readonly seeds: number };

/** Plants a bug and looks for it, seed after seed, in a thread of its own. */
export async function huntFor(targetFile: string, mutant: Mutant, seeds: Hunt): Promise<Hunted> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-mutant-"));
  try {
    const program = join(folder, "hunt.mjs");
    await plant(targetFile, mutant, program);
    return await hunt(program, seeds, mutant.hangs ? MAX_HANGING_SEED_MS : MAX_SEED_MS);
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function hunt(program: string, workerData: Hunt, maxSeedMs: number): Promise<Hunted> {
  // Without this process's flags: the bundle needs no loader.
  const worker = new Worker(program, { workerData, execArgv: [] });
  let seeds = 0;
  let watchdog: NodeJS.Timeout | undefined;
  try {
    return await new Promise<Hunted>((resolve, reject) => {
      const found = (reason: string): void => resolve({ found: true, seeds, reason });
      worker.on("message", (news: HuntNews) => {
        if (news.kind === "found") return found(news.reason);
        if (news.kind === "escaped") return resolve({ found: false, seeds });
        seeds = news.seed - workerData.firstSeed + 1;
        clearTimeout(watchdog);
        watchdog = setTimeout(() => found("the run does not end"), maxSeedMs);
      });
      worker.on("error", (error) => {
        if (seeds === 0) reject(error); // no seed has run, so the harness failed
        else found(`the run dies: ${String(error)}`);
      });
    });
  } finally {
    clearTimeout(watchdog);
    await worker.terminate();
  }
}
