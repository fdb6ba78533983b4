import { fork } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import { parsed, UsageError } from "@quorate/command-line";
import { BUNDLE_FLAGS, withBundle } from "./bundle.ts";
import { exposePrivateFields } from "./expose-private-fields.ts";
import { loadMutants } from "./mutants/mutant-files.ts";
import type { Mutant } from "./mutants/mutant.ts";
import { mapPerCore } from "./per-core.ts";
import { filesOfSims } from "./target-files.ts";

export const EXPLORE_USAGE = "usage: pnpm sim explore [--full] [--only NAME] [--plant BUG]";
const ENDING = ".explore.ts";

/** The parsed command line of `pnpm sim explore`. */
export interface ExploreCommand {
  readonly full: boolean;
  /** Only explorations whose name contains this. */
  readonly only: string;
  /** Plants the first mutant whose description, `TARGET: BUG`, contains this. */
  readonly plant?: string | undefined;
}

/** @throws {UsageError} */
export function parseExploreCommand(args: readonly string[]): ExploreCommand {
  const options = {
    full: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    plant: { type: "string" },
  } as const;
  return parsed({ args: [...args], options }).values;
}

/**
 * Runs the explorations in `packages/<any>/sim/<name>.explore.ts`, each in its own process.
 * Resolves with whether none has failed.
 *
 * @throws {UsageError}
 */
export async function runExplorations(
  packages: string,
  { full, only, plant }: ExploreCommand,
  print: (line: string) => void,
): Promise<boolean> {
  const files = filesOfSims(packages, ENDING).filter((file) => basename(file).includes(only));
  if (files.length === 0) throw new UsageError(`no exploration is named "${only}"`);
  const mutant = plant === undefined ? undefined : await findMutant(packages, plant);
  const results = await mapPerCore(files, (file) => {
    const name = basename(file, ENDING);
    const main = [
      `import explore from ${JSON.stringify(file)};`,
      `process.exitCode = (await explore(${full}, (line) => process.send(line))) ? 0 : 1;`,
    ];
    return withBundle(main, mutant, (program) => run(program, (line) => print(`${name}: ${line}`)));
  });
  return results.every(Boolean);
}

async function findMutant(packages: string, text: string): Promise<Mutant> {
  const [mutant] = (await loadMutants(packages)).flatMap(({ target, mutants }) =>
    mutants.filter(({ bug }) => `${target}: ${bug}`.includes(text)),
  );
  if (!mutant) throw new UsageError(`no mutant's description contains "${text}"`);
  return mutant;
}

async function run(program: string, print: (line: string) => void): Promise<boolean> {
  await writeFile(program, exposePrivateFields(await readFile(program, "utf8")));
  const child = fork(program, { execArgv: [...BUNDLE_FLAGS] });
  child.on("message", print);
  await once(child, "close");
  return child.exitCode === 0;
}
