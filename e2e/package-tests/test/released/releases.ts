import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { run } from "../../src/command.ts";

/** One subdirectory of a release's recordings, such as `b963372/sharding`. */
export interface Recording {
  /** The version or commit that wrote it. */
  readonly release: string;
  /** The absolute path of the subdirectory. */
  readonly folder: string;
}

/** Returns the subdirectory `part` of every release that has one, ordered by release name. */
export function releases(part: string): readonly Recording[] {
  const found = readdirSync(import.meta.dirname, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => ({ release: name, folder: join(import.meta.dirname, name, part) }))
    .filter(({ folder }) => existsSync(folder));
  if (found.length === 0) throw new Error(`no release has a directory named ${part}`);
  return found;
}

/** Returns the recorded commands or routes that `today` is missing, each with its release. */
export function missing(list: "commands" | "routes", today: readonly string[]): readonly string[] {
  return releases("surface").flatMap(({ release, folder }) =>
    readFileSync(join(folder, `${list}.txt`), "utf8")
      .trimEnd()
      .split("\n")
      .filter((line) => !today.includes(line))
      .map((line) => `${line} (in ${release})`),
  );
}

/** Extracts each `<name>.tar.gz` into one new temporary directory. The caller removes it. */
export async function unpacked(recording: Recording, names: readonly string[]): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-released-"));
  for (const name of names) {
    const args = ["-xzf", join(recording.folder, `${name}.tar.gz`)];
    const { exitCode, report } = await run("tar", args, { cwd: directory, timeoutMs: 60_000 });
    if (exitCode !== 0) throw new Error(report);
  }
  return directory;
}

/** Extracts `stored.tar.gz` and returns its directory, which is removed when the test ends. */
export async function storedData(recording: Recording): Promise<string> {
  const directory = await unpacked(recording, ["stored"]);
  onTestFinished(() => rm(directory, { recursive: true }));
  return join(directory, "stored");
}
