import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { MutantsOfTarget } from "./mutant.ts";

/** The seed that last found each bug of one target, by the bug's description. */
export type FindingSeeds = Readonly<Record<string, number>>;

function fileOf(packagesDirectory: string, target: string): string {
  return join(packagesDirectory, "../tools/sim/finding-seeds", `${target}.json`);
}

export function readFindingSeeds(packagesDirectory: string, target: string): FindingSeeds {
  const file = fileOf(packagesDirectory, target);
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as FindingSeeds) : {};
}

/** Records the seeds, retains those of the target's other bugs, and drops those of removed bugs. */
export function updateFindingSeeds(
  packagesDirectory: string,
  { target, mutants }: MutantsOfTarget,
  found: FindingSeeds,
): void {
  const seeds = { ...readFindingSeeds(packagesDirectory, target), ...found };
  const bugs = mutants.map(({ bug }) => bug);
  writeFileSync(fileOf(packagesDirectory, target), `${JSON.stringify(seeds, bugs, 2)}\n`);
}
