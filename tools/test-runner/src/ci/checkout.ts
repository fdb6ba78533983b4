import { execFileSync, spawnSync } from "node:child_process";

/** The record of passed checks. It is not part of the sources that they check. */
export const RECORD_FILE = ".ci/passed.tsv";

function git(...args: readonly string[]): string {
  return execFileSync("git", args, { encoding: "utf8" });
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
  const { status, stdout } = spawnSync("git", args, { encoding: "utf8" });
  if (status !== 0) return undefined;
  // A date in the future would keep a check out of the rotation until then.
  return Number(stdout) > Date.now() / 1_000 ? 0 : Number(stdout);
}

/** Whether the files in a directory, including uncommitted ones, are those of a known commit. */
export function isUnchangedSince(commit: string, directory = "."): boolean {
  const paths = ["--", directory, `:!${RECORD_FILE}*`];
  return (
    git("diff", "--name-only", commit, ...paths) === "" &&
    git("ls-files", "--others", "--exclude-standard", ...paths) === ""
  );
}
