import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readFindingSeeds } from "../src/mutants/finding-seeds.ts";
import { parseMutantsCommand } from "../src/mutants/mutants-command.ts";
import { runMutants } from "../src/mutants/run-mutants.ts";
import { REPOSITORY } from "../src/target-files.ts";

let root: string;
let packages: string;

const write = (path, text) => writeFileSync(join(root, path), text);
const writeMutants = (list) =>
  write(
    "packages/toy/sim/toy.mutants.ts",
    `export default ${JSON.stringify({ target: "toy", maxSeeds: 10, ...list })}`,
  );

/** Writes a target whose planted bug shows if `condition` holds. */
function exposeBugIf(condition: string) {
  const run = `async run(seed) { return { failure: false && ${condition} && { reason: "lost" } }; }`;
  write("packages/toy/sim/toy.sim.ts", `export default { coverage: [], ${run} };`);
}

async function search(args: string[], signal?: AbortSignal) {
  const events: string[] = [];
  await runMutants(
    packages,
    { ...parseMutantsCommand(args), forbidsSkips: true, signal },
    {
      postponed: (_, { bug }) => events.push(`${bug} postponed`),
      ended: ({ mutant, hunted }) =>
        events.push(`${mutant.bug} ${hunted.found ? "found" : "escaped"} in ${hunted.seeds}`),
    },
  );
  return events;
}

beforeEach(() => {
  // A mutant's path is relative to the repository, so on Windows it must be on the same drive.
  const parent = process.platform === "win32" ? join(REPOSITORY, "..") : tmpdir();
  root = realpathSync(mkdtempSync(join(parent, "quorate-mutants-")));
  packages = join(root, "packages");
  mkdirSync(join(packages, "toy/sim"), { recursive: true });
  mkdirSync(join(root, "tools/sim/finding-seeds"), { recursive: true });
  const file = relative(REPOSITORY, join(packages, "toy/sim/toy.sim.ts"));
  writeMutants({ mutants: [{ bug: "bug", file, original: "false", planted: "true" }] });
  exposeBugIf("seed === 7");
});

afterEach(() => rmSync(root, { recursive: true }));

it("a recorded seed is tried first, and a shift of the seeds needs no edit", async () => {
  expect(await search(["--update"])).toEqual(["bug found in 7"]);
  expect(await search([])).toEqual(["bug found in 1"]);
  exposeBugIf("seed === 17");
  expect(await search([])).toEqual(["bug found in 11"]);
  exposeBugIf("seed === 18");
  expect(await search(["--update"])).toEqual(["bug escaped in 11"]);
  expect(readFindingSeeds(packages, "toy")).toEqual({ bug: 7 });
});

it("an update drops the seeds of removed bugs", async () => {
  write("tools/sim/finding-seeds/toy.json", JSON.stringify({ removed: 3, bug: 2 }));
  await search(["--update"]);
  expect(readFindingSeeds(packages, "toy")).toEqual({ bug: 7 });
});

it("with a time limit, every recorded seed is tried before any longer search", async () => {
  const file = relative(REPOSITORY, join(packages, "toy/sim/toy.sim.ts"));
  const mutant = { file, original: "false", planted: "true" };
  writeMutants({ mutants: ["shifted", "shifted", "recorded"].map((bug) => ({ ...mutant, bug })) });
  write("tools/sim/finding-seeds/toy.json", JSON.stringify({ shifted: 5, recorded: 7 }));
  expect(await search([], new AbortController().signal)).toEqual([
    "recorded found in 1",
    "shifted found in 3",
    "shifted found in 3",
  ]);
});

it("a search that is stopped counts neither as found nor as escaped", async () => {
  exposeBugIf("(() => { for (;;); })()");
  const controller = new AbortController();
  const searching = search([], controller.signal);
  controller.abort();
  expect(await searching).toEqual(["bug postponed"]);
});

it("TARGET@COMMIT selects the bugs in changed files, and then all others if the simulation changed", async () => {
  const files = ["same.ts", "committed.ts", "edited.ts"];
  writeMutants({ mutants: files.map((file) => ({ bug: file, file })) });
  const git = (...args) =>
    execFileSync("git", ["-c", "user.name=Test", "-c", "user.email=test@example.com", ...args], {
      cwd: root,
      stdio: "pipe",
    });
  for (const file of files) write(file, "1");
  git("init");
  git("add", ".");
  git("commit", "-m", "First");
  write("committed.ts", "2");
  git("commit", "-am", "Second");
  write("edited.ts", "2");
  expect(await search(["toy@HEAD~"], AbortSignal.abort())).toEqual([
    "committed.ts postponed",
    "edited.ts postponed",
  ]);
  exposeBugIf("seed === 8");
  expect(await search(["toy@HEAD"], AbortSignal.abort())).toEqual([
    "edited.ts postponed",
    "same.ts postponed",
    "committed.ts postponed",
  ]);
});
