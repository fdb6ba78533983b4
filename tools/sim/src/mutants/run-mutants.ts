import { availableParallelism } from "node:os";
import { targetFile } from "../target-files.ts";
import type { Hunt } from "./hunt.ts";
import { type Hunted, huntFor } from "./hunter.ts";
import { loadMutants } from "./mutant-files.ts";
import type { Mutant } from "./mutant.ts";
import type { MutantsCommand } from "./mutants-command.ts";

/** One mutant, and how the hunt for it ended. */
export interface MutantResult {
  readonly target: string;
  readonly mutant: Mutant;
  readonly firstSeed: number;
  readonly hunted: Hunted;
}

/** Progress callbacks for `runMutants`. */
export interface MutantsProgress {
  /** Called when a target's mutants are skipped because this machine cannot run them. */
  readonly leftOut: (target: string, missing: string) => void;
  readonly begins: (mutants: number) => void;
  readonly ended: (result: MutantResult) => void;
}

/** Starts at the mutant's `firstSeed`, or at 1 if `--seeds` is given. */
function seedsFor(
  { firstSeed = 1 }: Mutant,
  maxSeeds: number,
  command: Pick<MutantsCommand, "maxSeeds">,
): Hunt {
  if (command.maxSeeds !== undefined) return { firstSeed: 1, maxSeeds: command.maxSeeds };
  return { firstSeed, maxSeeds };
}

/** Runs all mutants, one per processor at a time. Returns the results in file order. */
export async function runMutants(
  packagesFolder: string,
  command: Pick<MutantsCommand, "maxSeeds" | "only">,
  progress: MutantsProgress,
): Promise<readonly MutantResult[]> {
  const hunts = (await loadMutants(packagesFolder)).flatMap(
    ({ target, maxSeeds, missing, mutants }) => {
      const wanted = mutants.filter(
        ({ bug }) => target.includes(command.only) || bug.includes(command.only),
      );
      if (missing && wanted.length > 0) progress.leftOut(target, missing);
      if (missing) return [];
      return wanted.map((mutant) => ({
        target,
        mutant,
        seeds: seedsFor(mutant, maxSeeds, command),
      }));
    },
  );
  progress.begins(hunts.length);
  const results: MutantResult[] = [];
  const waiting = hunts.entries();
  const work = async (): Promise<void> => {
    for (const [at, { target, mutant, seeds }] of waiting) {
      const file = targetFile(packagesFolder, target);
      if (!file) throw new Error(`"${mutant.bug}": there is no target ${target}`);
      const hunted = await huntFor(file, mutant, seeds);
      const result = { target, mutant, firstSeed: seeds.firstSeed, hunted };
      results[at] = result;
      progress.ended(result);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return results;
}
