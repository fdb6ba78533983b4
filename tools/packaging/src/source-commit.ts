import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** `git archive` writes the commit into this file, and so do GitHub's downloads. */
const ARCHIVE_COMMIT = "tools/packaging/archive-commit.txt";

/** The commit of a clone or a source archive. A plain copy of the files has none. */
export function sourceCommit(root: string): string | undefined {
  const archived = hashIn(readFileSync(join(root, ARCHIVE_COMMIT), "utf8"));
  // Without `.git`, git would answer for any repository that contains the directory.
  if (archived !== undefined || !existsSync(join(root, ".git"))) return archived;
  return hashIn(spawnSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" }).stdout);
}

/** @param text Null if git is not installed. */
function hashIn(text: string | null): string | undefined {
  return text?.match(/^[0-9a-f]{40,}/)?.[0];
}
