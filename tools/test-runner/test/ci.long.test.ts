import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { beforeEach, describe, expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const ABSENT_COMMIT = "0123456789ab";

let root: string;
let commits: number;

function write(path: string, content = "") {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content, { mode: 0o755 });
}

const linesOf = (path) => readFileSync(join(root, path), "utf8").split("\n").filter(Boolean);
const readRecord = () =>
  Object.fromEntries(
    linesOf("cache/passed.tsv")
      .slice(1)
      .map((line) => line.split("\t")),
  );
const writeRecord = (rows) =>
  write(
    "cache/passed.tsv",
    rows.map(([check, at, seconds = 1]) => `${check}\t${at}\t1\t${seconds}\n`).join(""),
  );

function git(...args: string[]) {
  const env = { ...process.env, GIT_COMMITTER_DATE: `${1_700_000_000 + commits} +0000` };
  const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  return execFileSync("git", [...author, ...args], { cwd: root, env, encoding: "utf8" }).trim();
}

function commit(...changed: string[]) {
  commits++;
  for (const path of changed) write(path, String(commits));
  git("add", "--all");
  git("commit", "--quiet", "--message=Change");
  return git("rev-parse", "--short=12", "HEAD");
}

/** Runs the script with a mock of pnpm, which logs its arguments and executes a matching `case`. */
async function run(args: string[], cases = "") {
  write("cache/commands");
  write(
    "cache/bin/npx",
    `#!/bin/sh\nshift 2\necho "$*" >>cache/commands\ncase "$*" in ${cases} esac`,
  );
  const cache = join(root, "cache");
  const env = { ...process.env, QUORATE_CACHE: cache, PATH: `${cache}/bin:${process.env.PATH}` };
  const child = spawn("bash", ["-c", 'RUN_PID=$$ exec bash .ci/run "$@" 2>&1', "run", ...args], {
    cwd: root,
    env,
  });
  const [output, [status]] = await Promise.all([text(child.stdout), once(child, "close")]);
  const started = Array.from(output.matchAll(/^== (?!install)(\S+) starts$/gm), ([, name]) => name);
  return { status, output, started, commands: linesOf("cache/commands") };
}

/** Rows for all checks except the given ones. */
async function othersPassedAt(at: string, ...except: string[]) {
  const checks = (await run(["--list"])).output.trim().split("\n");
  return checks.filter((check) => !except.includes(check)).map((check) => [check, at]);
}

describe(".ci/run", () => {
  let first: string;

  beforeEach(({ skip }) => {
    skip(process.platform !== "linux", "not applicable: the script runs on Linux");
    root = mkdtempSync(join(tmpdir(), "quorate ci (test)-"));
    commits = 0;
    for (const path of [".ci/run", "tools/test-runner/src/ci", "tools/test-runner/package.json"]) {
      cpSync(join(ROOT, path), join(root, path), { recursive: true });
    }
    write(".ci/install");
    write(".gitignore", "cache\n*.log\n");
    write("cache/bin/micromamba", '#!/bin/sh\nmkdir -p "$5"');
    for (const name of ["actionlint", "shellcheck", "vitest"]) write(`cache/bin/${name}`);
    for (const name of ["sharding", "zab"]) {
      write(`packages/${name}/test/a.long.test.ts`);
      write(`packages/${name}/sim/${name}.mutants.ts`);
    }
    git("init", "--quiet", "--initial-branch=main");
    first = commit();
    return () => rmSync(root, { recursive: true });
  });

  it("the gate runs all long tests, whatever the record says", async () => {
    writeRecord(await othersPassedAt(first));
    const { status, started } = await run([]);
    expect(status).toBe(0);
    expect(started.toSorted((a, b) => a.localeCompare(b))).toEqual([
      "changed-mutants",
      "e2e",
      "long:packages/sharding",
      "long:packages/zab",
      "simulation",
      "static",
      "test",
    ]);
  });

  it("the gate's simulations install nothing while the long tests run", async () => {
    const { commands } = await run([]);
    expect(commands.filter((command) => /^sim\S* (all|explore)/.test(command))).toEqual([
      "sim:installed all",
      "sim:installed explore",
    ]);
  });

  it("the gate plants the bugs of what has changed since the merge base, or all without one", async () => {
    const planted = async () => (await run(["changed-mutants"])).commands.join();
    const since = (at) => `sim mutants --minutes 5 sharding@${at} zab@${at}`;
    expect(await planted()).toBe("sim mutants --minutes 5 sharding zab");
    git("update-ref", "refs/remotes/origin/main", commit("a"));
    expect(await planted()).toBe(since(git("rev-parse", first)));
    commit("b");
    commit("c");
    expect(await planted()).toBe(since(git("rev-parse", "origin/main")));
  });

  it("a check fails with any of its commands and loses its row, and the others run", async () => {
    writeRecord([["simulation", first]]);
    const { status, output } = await run(["simulation", "mutants"], '"sim all") exit 1;;');
    expect(status).toBe(1);
    expect(output).toMatch(/\n3 passed, 1 failed\n$/);
    expect(readRecord()).toEqual({ "mutants:sharding": first, "mutants:zab": first });
  });

  it.each([
    ["at its start", () => write("new.ts"), "test) rm new.ts;;"],
    ["at its end", () => {}, "test) echo >>.gitignore;;"],
  ])("a pass is not recorded if the files differ from the commit %s", async (_, change, cases) => {
    writeRecord([]);
    change();
    expect(await run(["test"], cases)).toMatchObject({
      status: 0,
      output: expect.stringContaining("test is not recorded"),
    });
    expect(readRecord()).toEqual({});
  });

  it("--due runs fresh seeds, the oldest check however long it is, and then those that fit", async () => {
    const [second, third, head] = [commit("a"), commit("a"), commit("a")];
    const old = [
      ["mutants:sharding", third],
      ["site", second],
      ["explore", first, 7_200],
      ["chaos", ABSENT_COMMIT, 7_200],
      ["test", first],
    ];
    writeRecord([...(await othersPassedAt(head, ...old.map(([check]) => check))), ...old]);
    expect((await run(["--due", "30"])).started).toEqual([
      "fresh-seeds",
      "chaos",
      "site",
      "mutants:sharding",
    ]);
    expect((await run(["--due", "30"])).started).toEqual(["fresh-seeds", "explore"]);
  });

  it("--full resumes after an interruption, and starts again when a source changes", async () => {
    const interruptAt = (command) => `"${command}") kill $RUN_PID; exec tail -f /dev/null;;`;
    writeRecord(await othersPassedAt(first, "test", "mutants:sharding", "site"));
    expect(await run(["--full"], interruptAt("sim mutants sharding"))).toMatchObject({
      status: 130,
      started: ["test", "mutants:sharding"],
    });
    expect(await run(["--full"])).toMatchObject({
      status: 0,
      started: ["mutants:sharding", "site"],
    });
    commit("README.md");
    expect((await run(["--full"], interruptAt("test"))).started).toEqual(["static", "test"]);
  });

  it("lists a check for every part that the script defines, and no others", async () => {
    commit("e2e/a/test/a.drill.test.ts", "e2e/a/test/a.rehearsal.test.ts");
    const listed = (await othersPassedAt(first)).map(([check]) => check.split(":")[0]);
    const defined = linesOf(".ci/run").flatMap((line) => /^part_(\S+)\(/.exec(line)?.[1] ?? []);
    expect(new Set([...listed, "install", "changed-mutants"])).toEqual(new Set(defined));
  });

  it("prints its help without any tool, and names each tool that is missing", () => {
    const bin = join(root, "cache/tools");
    mkdirSync(bin);
    const runWith = (tools: string[], ...args: string[]) => {
      const link = 'for tool; do ln -s "$(command -v "$tool")" .; done';
      execFileSync("sh", ["-c", link, "sh", ...tools], { cwd: bin });
      const env = { PATH: bin, QUORATE_CACHE: join(root, "cache/empty") };
      return spawnSync("bash", [".ci/run", ...args], { cwd: root, env, encoding: "utf8" });
    };
    const help = runWith(["bash", "dirname", "sed", "mktemp", "touch", "rm"], "--help");
    expect(help).toMatchObject({ status: 0, stdout: expect.stringContaining("--due MINUTES") });
    expect(runWith([]).stderr).toContain("needs git");
    expect(runWith(["git"]).stderr).toContain("needs flock");
    expect(runWith(["flock"]).stderr).toContain("needs node");
  });

  it.each(["--due", "--due soon", "--full test", "test long:packages/s"])(
    "rejects `%s` before it runs anything",
    async (args) => {
      expect(await run(args.split(" "))).toMatchObject({ status: 2, commands: [] });
    },
  );
});
