/**
 * `pnpm test:previous [PATH...]`: runs the quick and long tests of the previous release against the
 * current packages, in a copy of the workspace. Needs the history: in a shallow clone, run
 * `git fetch --unshallow`.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { WorkspaceCopy } from "../workspace-copy.ts";
import { affectedFiles } from "./affected-files.ts";
import { PREVIOUS_RELEASE } from "./changed-expectations.ts";

/** The tests, and the simulations and shared cases that they import. */
const TESTS = [
  "packages/*/test/**",
  "packages/*/sim/**",
  "e2e/interop/test/**",
  "tools/test-kit/src/**",
  "tools/sim/src/stepped-cores.ts",
].map((pattern) => `:(glob)${pattern}`);
const REPORTER = "./e2e/package-tests/src/previous-release/reporter.ts";

async function testPreviousRelease(scratch: string, paths: readonly string[]): Promise<boolean> {
  const copy = await WorkspaceCopy.create(join(scratch, "workspace"));
  await copy.run("pnpm", ["build"]);
  const archive = join(scratch, "tests.tar");
  execFileSync("git", ["archive", "--output", archive, PREVIOUS_RELEASE, ...TESTS], { cwd: ROOT });
  await copy.run("git", ["rm", "-r", "--quiet", "--", ...TESTS]);
  await copy.run("tar", ["xf", archive]);
  await removeUnchangedTests(copy, paths);

  const vitest = [
    "exec",
    "vitest",
    "run",
    "--passWithNoTests",
    "--reporter=minimal",
    `--reporter=${REPORTER}`,
  ];
  const runs = [["--mode=quick", "--maxWorkers=100%"], ["--mode=long"]].map((flags) =>
    spawnSync("pnpm", [...vitest, ...flags, ...paths], { cwd: copy.directory, stdio: "inherit" }),
  );
  return runs.every(({ status }) => status === 0);
}

/** A test that is identical to a current one, with all that it uses, would only repeat that one. */
async function removeUnchangedTests(copy: WorkspaceCopy, paths: readonly string[]): Promise<void> {
  const read = (path: string): string => readFileSync(join(copy.directory, path), "utf8");
  const list = async (...args: readonly string[]): Promise<string[]> =>
    (await copy.run("git", [...args, "-z", "--", ...TESTS])).split("\0").filter(Boolean);
  await copy.run("git", ["add", "--all"]);
  const files = await list("ls-files");
  const unknown = paths.find((path) => !files.some((file) => file.includes(path)));
  if (unknown) throw new Error(`no test of ${PREVIOUS_RELEASE} has ${unknown} in its path`);
  const kit = JSON.parse(read("tools/test-kit/package.json")) as {
    readonly name: string;
    readonly exports: Readonly<Record<string, string>>;
  };
  const affected = affectedFiles(
    new Map(files.map((path) => [path, read(path)])),
    await list("diff", "--cached", "--name-only", "--no-renames", "--diff-filter=d"),
    new Map(
      Object.entries(kit.exports).map(([subpath, file]) => [
        posix.join("tools/test-kit", file),
        posix.join(kit.name, subpath),
      ]),
    ),
  );
  const unchanged = files.filter((path) => path.endsWith(".test.ts") && !affected.has(path));
  for (const path of unchanged) rmSync(join(copy.directory, path));
  process.stdout.write(`Skipping ${unchanged.length} test files that have not changed\n`);
}

const scratch = mkdtempSync(join(tmpdir(), "quorate-previous-"));
try {
  const paths = process.argv.length > 2 ? process.argv.slice(2) : ["packages/", "e2e/interop/"];
  process.exitCode = (await testPreviousRelease(scratch, paths)) ? 0 : 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
