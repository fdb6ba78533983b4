import { execFileSync, spawnSync } from "node:child_process";

function git(...args: readonly string[]): string {
  return execFileSync("git", args, { encoding: "utf8" });
}

/** Returns `undefined` if git fails, as it does for an unknown commit. */
function gitIfKnown(...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", args, { encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

/** Lists the tracked and new files that match, relative to the repository root. */
export function filesMatching(...patterns: readonly string[]): readonly string[] {
  const list = (...flags: readonly string[]): string[] =>
    git("ls-files", "-z", ...flags, "--", ...patterns).split("\0");
  const deleted = list("--deleted");
  return list("--cached", "--others", "--exclude-standard")
    .filter((file) => file !== "" && !deleted.includes(file))
    .toSorted();
}

/** Returns the time of a commit in seconds, or `undefined` if the clone does not have it. */
export function timeOf(commit: string): number | undefined {
  const args = ["log", "-1", "--no-show-signature", "--format=%ct", `${commit}^{commit}`, "--"];
  const time = gitIfKnown(...args);
  if (time === undefined) return undefined;
  // A date in the future would keep a check out of the rotation until then.
  return Number(time) > Date.now() / 1_000 ? 0 : Number(time);
}

/** Whether the files, including uncommitted ones, are those of a known commit. */
export function isUnchangedSince(commit: string): boolean {
  return (
    git("diff", "--name-only", commit, "--") === "" &&
    git("ls-files", "--others", "--exclude-standard") === ""
  );
}

/**
 * The commit from which the change under test starts: the merge base with `origin/main`, or the
 * previous commit on that branch itself. Undefined if the clone has neither.
 */
export function baseOfChange(): string | undefined {
  const mergeBase = gitIfKnown("merge-base", "HEAD", "origin/main");
  if (mergeBase === undefined || !isUnchangedSince(mergeBase)) return mergeBase;
  return gitIfKnown("rev-parse", "--verify", `${mergeBase}^`);
}
