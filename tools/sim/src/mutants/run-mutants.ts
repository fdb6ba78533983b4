import { execFileSync } from "node:child_process";
import { basename, join } from "node:path";
import { UsageError } from "@quorate/command-line";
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
  /** Called for each search that the signal stops. `hasMissed`: its first seed did not find it. */
  readonly postponed: (target: string, mutant: Mutant, hasMissed: boolean) => void;
  readonly ended: (result: MutantResult) => void;
}

interface MutantsOptions extends Omit<MutantsCommand, "json" | "minutes"> {
  readonly forbidsSkips: boolean;
  readonly signal?: AbortSignal | undefined;
}

interface Search {
  readonly list: MutantsOfTarget;
  /** The file of the target. */
  readonly file: string;
  readonly mutant: Mutant;
  readonly isInChangedFile: boolean;
}

/** Runs the selected mutants, one per processor at a time. */
export async function runMutants(
  packages: string,
  options: MutantsOptions,
  progress: MutantsProgress,
): Promise<readonly MutantResult[]> {
  const { signal } = options;
  const hunter = new Hunter();
  const results: MutantResult[] = [];
  const missed: Search[] = [];
  const run = async (search: Search, isFirstSeedOnly: boolean): Promise<void> => {
    const { list, file, mutant } = search;
    const { target, missing } = list;
    const seeds = seedsFor(list, readFindingSeeds(packages, target)[mutant.bug], options);
    let hunted: Hunted;
    try {
      hunted = missing
        ? { found: false, seeds: 0, reason: `the target must run in CI, but cannot${missing}` }
        : await hunter.hunt(file, mutant, isFirstSeedOnly ? { ...seeds, count: 1 } : seeds, signal);
    } catch (error) {
      if (!signal?.aborted) throw error;
      return progress.postponed(target, mutant, missed.includes(search));
    }
    if (isFirstSeedOnly && hunted.isExhausted) return void missed.push(search);
    if (options.update && hunted.found) {
      updateFindingSeeds(packages, list, { [mutant.bug]: seeds.firstSeed + hunted.seeds - 1 });
    }
    const result = { target, mutant, firstSeed: seeds.firstSeed, hunted };
    results.push(result);
    progress.ended(result);
  };
  // With a time limit, long searches come last, so that they cannot postpone the quick ones.
  const searches = await selectSearches(packages, options, progress);
  await mapPerCore(searches, (search) => run(search, signal !== undefined));
  await mapPerCore(missed, (search) => run(search, false));
  return results;
}

/** The bugs in files that are known to have changed come first. */
async function selectSearches(
  packages: string,
  options: MutantsOptions,
  progress: MutantsProgress,
): Promise<readonly Search[]> {
  const lists = await loadMutants(packages);
  const selection =
    options.targets.length > 0 ? options.targets : lists.map(({ target }) => target);
  const searches = selection.flatMap((selected) => {
    const [target = "", commit] = selected.split("@");
    const file = targetFile(packages, target);
    const list = lists.find((each) => each.target === target);
    if (!list) throw new Error(`the target ${target} has no mutants`);
    const changed = commit === undefined ? [] : filesChangedSince(commit, packages);
    const simulations = `packages/${basename(join(file, "../.."))}/sim/`;
    const needsAll = commit === undefined || changed.some((path) => path.startsWith(simulations));
    const wanted = list.mutants
      .filter(({ bug }) => target.includes(options.only) || bug.includes(options.only))
      .map((mutant) => ({ list, file, mutant, isInChangedFile: changed.includes(mutant.file) }))
      .filter(({ isInChangedFile }) => needsAll || isInChangedFile);
    if (list.missing && !options.forbidsSkips) {
      if (wanted.length > 0) progress.leftOut(target, list.missing);
      return [];
    }
    return wanted;
  });
  if (options.only && searches.length === 0)
    throw new UsageError(`no mutant that can run matches --only ${options.only}`);
  return searches.toSorted((a, b) => Number(b.isInChangedFile) - Number(a.isInChangedFile));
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
