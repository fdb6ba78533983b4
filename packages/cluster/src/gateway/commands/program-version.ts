/** The `--version` option of a program. */
import type { Command } from "commander";
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";

/** Adds `--version`, which prints the version of the package that contains `script`. */
export function addVersionOption(program: Command, script: string | undefined): void {
  const version = script === undefined ? undefined : packageVersion(script);
  program.version(version ?? "unknown", "--version", "print the version");
}

/** Reads the nearest `package.json`. Follows symbolic links, because npm installs commands as links. */
function packageVersion(script: string): string | undefined {
  try {
    let directory = dirname(realpathSync(script));
    while (!existsSync(join(directory, "package.json"))) {
      if (dirname(directory) === directory) return undefined;
      directory = dirname(directory);
    }
    const manifest = readFileSync(join(directory, "package.json"), "utf8");
    const { version } = JSON.parse(manifest) as { readonly version?: unknown };
    return typeof version === "string" ? version : undefined;
  } catch {
    // A missing script or an unreadable manifest must not prevent other commands from running.
    return undefined;
  }
}
