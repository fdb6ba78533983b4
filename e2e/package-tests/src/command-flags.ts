import { basename, join } from "node:path";
import { run } from "./command.ts";
import { publicPackages } from "@quorate/packaging/workspace";

/** For what hangs. */
const HELP_TIMEOUT_MS = 60_000;

/**
 * The commands of the packages in `root` with their sub-commands and flags, as their `--help` says:
 * `quorate up`, `quorate up --port`.
 */
export async function commandFlags(root: string): Promise<readonly string[]> {
  const programs = publicPackages(root).flatMap(({ folder, manifest }) =>
    Object.values(manifest.bin ?? {}).map((file) => join(folder, file)),
  );
  const lines = await Promise.all(programs.map((program) => flagsOf(program, [], root)));
  return lines.flat();
}

async function flagsOf(
  program: string,
  command: readonly string[],
  root: string,
): Promise<readonly string[]> {
  const args = [program, ...command, "--help"];
  const help = await run(process.execPath, args, { cwd: root, timeoutMs: HELP_TIMEOUT_MS });
  if (help.exitCode !== 0) throw new Error(help.report);
  const name = [basename(program, ".js"), ...command].join(" ");
  const flags = help.stdout.matchAll(/^ +(?:-\w, )?(--[\w-]+)/gm);
  const lines = [name, ...Array.from(flags, ([, flag]) => `${name} ${flag}`)];
  const [, commands = ""] = help.stdout.split("\nCommands:\n");
  // Examples may follow, after an empty line.
  for (const [, inner] of commands.split("\n\n")[0]!.matchAll(/^ {2}(\w[\w-]*)/gm)) {
    if (inner !== "help") lines.push(...(await flagsOf(program, [...command, inner!], root)));
  }
  return lines;
}
