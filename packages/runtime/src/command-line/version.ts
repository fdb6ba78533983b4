/** The `--version` option of the commands. */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";

/** The part of commander's `Command` that the option needs. */
export interface VersionedProgram {
  version(version: string, flags: string, description: string): unknown;
  on(event: string, listener: () => void): unknown;
}

/**
 * Adds `--version`, which prints the version of the package that contains `script`. The package's
 * commit follows on standard error, so that a script reads only the version.
 */
export function addVersionOption(program: VersionedProgram, script: string | undefined): void {
  const commit = describeCommit(script);
  if (commit !== "") {
    // Commander exits as soon as it has printed the version.
    program.on("option:version", () => {
      process.once("exit", () => process.stderr.write(commit));
    });
  }
  program.version(versionOf(script), "--version", "print the version");
}

/** Returns the version of the package that contains `script`. */
export function versionOf(script: string | undefined): string {
  const version = script && nearestManifest(script)?.["version"];
  return typeof version === "string" && version ? version : "unknown";
}

/** Returns the line that names the commit from which that package was packed, or "" without one. */
export function describeCommit(script: string | undefined): string {
  const gitHead = script && nearestManifest(script)?.["gitHead"];
  return typeof gitHead === "string" && gitHead ? `commit ${gitHead}\n` : "";
}

/** Follows symbolic links, because npm installs commands as links. */
function nearestManifest(script: string): Readonly<Record<string, unknown>> | undefined {
  try {
    let directory = dirname(realpathSync(script));
    while (!existsSync(join(directory, "package.json"))) {
      if (dirname(directory) === directory) return undefined;
      directory = dirname(directory);
    }
    return JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
  } catch {
    // A missing script or an unreadable manifest must not prevent other commands from running.
    return undefined;
  }
}
