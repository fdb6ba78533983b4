import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";

/** The root directory of the repository. */
export const REPOSITORY: string = join(import.meta.dirname, "../../..");

/** Returns the name of the target that a file defines. */
export function targetName(file: string): string {
  return basename(file, ".sim.ts");
}

/** The file of a target: `packages/<any>/sim/<target>.sim.ts`; undefined when there is none. */
export function targetFile(packagesDirectory: string, target: string): string | undefined {
  return targetFiles(packagesDirectory).find((file) => targetName(file) === target);
}

/** Every target's file, in the order of the packages' names. */
export function targetFiles(packagesDirectory: string): readonly string[] {
  return filesOfSims(packagesDirectory, ".sim.ts");
}

/** Lists the files in `packages/<any>/sim` with the suffix `ending`, ordered by package name. */
export function filesOfSims(packagesDirectory: string, ending: string): readonly string[] {
  return readdirSync(packagesDirectory)
    .toSorted()
    .map((name) => join(packagesDirectory, name, "sim"))
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => readdirSync(directory).map((file) => join(directory, file)))
    .filter((file) => file.endsWith(ending));
}
