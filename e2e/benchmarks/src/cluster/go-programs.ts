import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type BenchOptions, reportMissingPeer } from "@quorate/bench";

/** Programs that are built from a Go module in this directory, in the versions of its `go.mod`. */
export interface GoPrograms {
  /** The name to report if the programs are missing. */
  readonly peer: string;
  readonly module: string;
  /** The Go package of each program, by the name of its executable. */
  readonly packages: Readonly<Record<string, string>>;
  /** The directory of the executables. */
  readonly directory: string;
}

/**
 * Builds the programs, which takes a minute or two the first time. Reports a missing peer and
 * returns false if they are not available.
 */
export async function provideGoPrograms(
  { quick }: BenchOptions,
  programs: GoPrograms,
): Promise<boolean> {
  const problem = quick ? check(programs) : await build(programs);
  if (problem !== undefined) reportMissingPeer(programs.peer, problem);
  return problem === undefined;
}

async function build({ module, packages, directory }: GoPrograms): Promise<string | undefined> {
  try {
    await mkdir(directory, { recursive: true });
    const args = ["build", "-buildvcs=false", "-o", `${directory}/`, ...Object.values(packages)];
    await promisify(execFile)("go", args, { cwd: join(import.meta.dirname, module) });
    return undefined;
  } catch (error) {
    return `building it needs Go 1.27 or later (${String(error)})`;
  }
}

/** A quick run downloads and builds nothing, so it can only use the programs of a full run. */
function check({ packages, directory }: GoPrograms): string | undefined {
  const isBuilt = Object.keys(packages).every((name) => existsSync(join(directory, name)));
  return isBuilt ? undefined : "not built yet (a full `pnpm bench raft` builds it with Go)";
}
