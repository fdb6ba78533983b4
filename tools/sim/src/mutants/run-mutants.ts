import { mapPerCore } from "../per-core.ts";
import type { SeedRange } from "../seed-process.ts";
import { targetFile } from "../target-files.ts";
import { type Hunted, Hunter } from "./hunter.ts";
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
  readonly ended: (result: MutantResult) => void;
}

/** Starts at `--seed`, or else at the mutant's `firstSeed`, or at 1 if `--seeds` is given. */
function seedsFor(
  { firstSeed = 1 }: Mutant,
  maxSeeds: number,
  command: Pick<MutantsCommand, "maxSeeds" | "firstSeed">,
): SeedRange {
  const unchosen = command.maxSeeds === undefined ? firstSeed : 1;
  return { firstSeed: command.firstSeed ?? unchosen, count: command.maxSeeds ?? maxSeeds };
}

/** Runs all mutants, one per processor at a time. Returns the results in file order. */
export async function runMutants(
  packagesDirectory: string,
  command: Pick<MutantsCommand, "maxSeeds" | "firstSeed" | "only"> & {
    readonly forbidsSkips: boolean;
  },
  progress: MutantsProgress,
): Promise<readonly MutantResult[]> {
  const hunts = (await loadMutants(packagesDirectory)).flatMap(
    ({ target, maxSeeds, missing, mutants }) => {
      const wanted = mutants.filter(
        ({ bug }) => target.includes(command.only) || bug.includes(command.only),
      );
      if (missing && !command.forbidsSkips) {
        if (wanted.length > 0) progress.leftOut(target, missing);
        return [];
      }
      return wanted.map((mutant) => ({
        target,
        mutant,
        missing,
        seeds: seedsFor(mutant, maxSeeds, command),
      }));
    },
  );
  const hunter = new Hunter();
  return mapPerCore(hunts, async ({ target, mutant, missing, seeds }) => {
    const file = targetFile(packagesDirectory, target);
    if (!file) throw new Error(`"${mutant.bug}": unknown target ${target}`);
    const hunted = missing
      ? { found: false, seeds: 0, reason: `the target must run in CI, but cannot${missing}` }
      : await hunter.hunt(file, mutant, seeds);
    const result = { target, mutant, firstSeed: seeds.firstSeed, hunted };
    progress.ended(result);
    return result;
  });
}
