import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

/**
 * A comment names a package or `all`, and the number after it is generated:
 * `at least <!-- bugs raft -->200`. The comment must not start a line, where it would end the
 * paragraph.
 */
const COUNT = /(<!-- bugs (\S+) -->)\d[\d,]*\b|<!-- bugs /g;

/**
 * Counts the planted bugs that the simulations of a package, or of `all`, have found. A bug that is
 * planted in several simulations under the same description counts once.
 */
export function foundBugs(packageName: string): number {
  const bugs = publicPackages()
    .filter(({ name }) => packageName === "all" || name === packageName)
    .map(({ folder }) => join(folder, "sim"))
    .flatMap((directory) => (existsSync(directory) ? readdirSync(directory) : []))
    .filter((file) => file.endsWith(".sim.ts"))
    .map((file) => join(ROOT, "tools/sim/finding-seeds", `${basename(file, ".sim.ts")}.json`))
    .flatMap((path) => Object.keys(JSON.parse(readFileSync(path, "utf8")) as object));
  return new Set(bugs).size;
}

/**
 * Returns a document with its counts of planted bugs filled in. They are rounded down, so that few
 * new bugs make a document stale.
 *
 * @throws {Error} if no number follows a comment, or its package has too few bugs to round.
 */
export function withBugCounts(document: string, count: typeof foundBugs): string {
  return document.replaceAll(COUNT, (_, comment: string | undefined, packageName: string) => {
    if (!comment) throw new Error("a bugs comment needs a package, and a number directly after it");
    const exact = count(packageName);
    const step = exact < 100 ? 10 : 50;
    if (exact < step) throw new Error(`${packageName} has only ${exact} planted bugs`);
    return `${comment}${(exact - (exact % step)).toLocaleString("en-US")}`;
  });
}
