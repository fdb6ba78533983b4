import { execFileSync } from "node:child_process";
import { mapPerCore } from "../per-core.ts";
import type { SeedRange } from "../seed-process.ts";
import { targetFile } from "../target-files.ts";
import { readFindingSeeds, updateFindingSeeds } from "./finding-seeds.ts";
import { type Hunted, Hunter } from "./hunter.ts";
import { loadMutants } from "./mutant-files.ts";
import type { Mutant, MutantsOfTarget } from "./mutant.ts";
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
  /** Called for each mutant whose search has not finished when the signal aborts. */
  readonly postponed: (target: string, mutant: Mutant) => void;
  readonly ended: (result: MutantResult) => void;
}

interface MutantsOptions extends Omit<MutantsCommand, "json" | "minutes"> {
  readonly forbidsSkips: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Runs the selected mutants in order, one per processor at a time. */
export async function runMutants(
  packages: string,
  options: MutantsOptions,
  progress: MutantsProgress,
): Promise<readonly MutantResult[]> {
  const lists = await loadMutants(packages);
  const selection =
    options.targets.length > 0 ? options.targets : lists.map(({ target }) => target);
  const hunts = selection.flatMap((selected) => {
    const [target = "", commit] = selected.split("@");
    const file = targetFile(packages, target);
    const list = lists.find((each) => each.target === target);
    if (!list) throw new Error(`the target ${target} has no mutants`);
    const changed = commit === undefined ? undefined : filesChangedSince(commit, packages);
    const wanted = list.mutants
      .filter(({ bug }) => target.includes(options.only) || bug.includes(options.only))
      .filter((mutant) => changed?.includes(mutant.file) ?? true);
    if (list.missing && !options.forbidsSkips) {
      if (wanted.length > 0) progress.leftOut(target, list.missing);
      return [];
    }
    return wanted.map((mutant) => ({ list, file, mutant }));
  });
  const hunter = new Hunter();
  const results = await mapPerCore(hunts, async ({ list, file, mutant }) => {
    const { target, missing } = list;
    const seeds = seedsFor(list, readFindingSeeds(packages, target)[mutant.bug], options);
    let hunted: Hunted;
    try {
      hunted = missing
        ? { found: false, seeds: 0, reason: `the target must run in CI, but cannot${missing}` }
        : await hunter.hunt(file, mutant, seeds, options.signal);
    } catch (error) {
      if (!options.signal?.aborted) throw error;
      progress.postponed(target, mutant);
      return [];
    }
    if (options.update && hunted.found) {
      updateFindingSeeds(packages, list, { [mutant.bug]: seeds.firstSeed + hunted.seeds - 1 });
    }
    const result = { target, mutant, firstSeed: seeds.firstSeed, hunted };
    progress.ended(result);
    return [result];
  });
  return results.flat();
}

/** The last finding seed and the `maxSeeds` after it, unless the command line chooses the seeds. */
function seedsFor(
  list: MutantsOfTarget,
  lastSeed: number | undefined,
  { firstSeed, maxSeeds }: MutantsOptions,
): SeedRange {
  if (lastSeed !== undefined && firstSeed === undefined && maxSeeds === undefined) {
    return { firstSeed: lastSeed, count: 1 + list.maxSeeds };
  }
  return { firstSeed: firstSeed ?? 1, count: maxSeeds ?? list.maxSeeds };
}

/** Paths relative to the repository root, including uncommitted changes. */
function filesChangedSince(commit: string, cwd: string): readonly string[] {
  const args = ["diff", "--name-only", "-z", commit, "--"];
  return execFileSync("git", args, { cwd, encoding: "utf8" }).split("\0");
}
