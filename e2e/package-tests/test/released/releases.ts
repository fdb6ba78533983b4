import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { run } from "../../src/command.ts";

/** A release of which a part was kept. */
export interface Kept {
  readonly release: string;
  readonly folder: string;
}

/** The releases beside this file that have a folder `part`, in the order of their names. */
export function releases(part: string): readonly Kept[] {
  return readdirSync(import.meta.dirname, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => ({ release: name, folder: join(import.meta.dirname, name, part) }))
    .filter(({ folder }) => existsSync(folder));
}

/** The lists of the releases' folders `surface`: those of the packages, `commands` and `routes`. */
export function listNames(): ReadonlySet<string> {
  const files = releases("surface").flatMap(({ folder }) => readdirSync(folder));
  return new Set(files.map((file) => basename(file, ".txt")));
}

/** A list as each release had it. */
export function linesOf(
  list: string,
): readonly { readonly release: string; readonly lines: readonly string[] }[] {
  return releases("surface").flatMap(({ release, folder }) => {
    const file = join(folder, `${list}.txt`);
    if (!existsSync(file)) return [];
    return [{ release, lines: readFileSync(file, "utf8").trimEnd().split("\n") }];
  });
}

/** The lines of a list that are not there today, each with the release that had it. */
export function missing(list: string, today: readonly string[] = []): readonly string[] {
  const there = new Set(today);
  return linesOf(list).flatMap(({ release, lines }) =>
    lines.filter((line) => !there.has(line)).map((line) => `${line} (in ${release})`),
  );
}

/** Unpacks `data/<name>.tar.gz` of a release into a folder of their own, for the caller to remove. */
export async function unpacked(release: Kept, names: readonly string[]): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "quorate-released-"));
  for (const name of names) {
    const args = ["-xzf", join(release.folder, `${name}.tar.gz`)];
    const { exitCode, report } = await run("tar", args, { cwd: folder, timeoutMs: 60_000 });
    if (exitCode !== 0) throw new Error(report);
  }
  return folder;
}
