import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { UsageError } from "@quorate/command-line";

/** The root directory of the repository. */
export const REPOSITORY: string = join(import.meta.dirname, "../../..");

/** Returns the name of the target that a file defines. */
export function targetName(file: string): string {
  return basename(file, ".sim.ts");
}

/**
 * Returns the file `packages/<any>/sim/<target>.sim.ts`.
 *
 * @throws {UsageError} The target does not exist.
 */
export function targetFile(packagesDirectory: string, target: string): string {
  const files = targetFiles(packagesDirectory);
  const file = files.find((each) => targetName(each) === target);
  if (file) return file;
  const names = files.map(targetName).join(", ");
  throw new UsageError(`unknown target "${target}"; the targets are: ${names}`);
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
