/** @module-tag long */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import type { JobResult } from "../../src/index.ts";

const PACKAGE = join(import.meta.dirname, "../..");
const NODE = [
  "--conditions=@quorate/source",
  "--import",
  "@oxc-node/core/register",
  "bin/quorate-mapreduce.js",
];
const WORDS = join(import.meta.dirname, "words-job.ts");
const SLOW = join(import.meta.dirname, "slow-job.ts");
const TEXT = "to be or not to be\nthat is the question\n";
const COUNTS = "be\t2\nis\t1\nnot\t1\nor\t1\nquestion\t1\nthat\t1\nthe\t1\nto\t2\n";

interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A folder with a file `text`, which goes with the test. */
function workplace(contents = TEXT): { readonly folder: string; readonly run: string[] } {
  const folder = mkdtempSync(join(tmpdir(), "mapreduce-cli-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "text"), contents);
  const paths = ["--input", join(folder, "text"), "--output", join(folder, "result")];
  return { folder, run: ["run", WORDS, "--partitions", "1", "--workers", "2", ...paths] };
}

function start(args: readonly string[], env: Record<string, string> = {}): ChildProcess {
  const child = spawn(process.execPath, [...NODE, ...args], {
    cwd: PACKAGE,
    env: { ...process.env, ...env },
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

async function ending(child: ChildProcess): Promise<Ran> {
  const said = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name]!.setEncoding("utf8").on("data", (piece: string) => (said[name] += piece));
  }
  const [code] = (await once(child, "close")) as [number];
  return { code, ...said };
}

/** Without `fetch`, which would set the process's dispatcher for the tests after this one. */
async function got(url: string): Promise<string> {
  const [response] = (await once(get(url), "response")) as [IncomingMessage];
  return text(response);
}

function run(args: readonly string[], stdin = ""): Promise<Ran> {
  const child = start(args);
  child.stdin!.end(stdin);
  return ending(child);
}

describe("quorate-mapreduce run", () => {
  it("of a chain says what each step did, as progress, in words and as JSON", async () => {
    const { run: args } = workplace();
    const chain = join(import.meta.dirname, "../executors/jobs/three-steps.ts");
    const ofChain = args.map((arg) => (arg === WORDS ? chain : arg));
    const told = await run(ofChain);
    expect(told.stderr).toMatch(/^map: .*^map 2: .*^reduce 3: /ms);
    expect(told.stdout).toMatch(
      /step 1 of 3, word count: 2 records in, 8 out, .*\n  step 2 of 3, /,
    );
    const plan = await run([...ofChain, "--dry-run"]);
    expect(plan.stdout).toContain("then 2 jobs that read what it writes");
    const { stdout } = await run([...ofChain, "--overwrite", "--json"]);
    const { job, previous = [] } = JSON.parse(stdout) as JobResult;
    expect([...previous.map((each) => each.job), job]).toEqual([
      "word count",
      "words of each count",
      "by number of words",
    ]);
  });

  it("writes the result, and says what was done", async () => {
    const { folder, run: args } = workplace();
    const ran = await run(args);
    expect(ran.code, ran.stderr).toBe(0);
    expect(readFileSync(join(folder, "result/part-00000"), "utf8")).toBe(COUNTS);
    expect(readdirSync(folder).toSorted()).toEqual(["result", "text"]);
    expect(ran.stdout).toMatch(
      /^reading 1 file, 40 B: .*text\n  text, UTF-8\n  first record: to be or not to be\ndone/,
    );
    expect(ran.stdout).toContain("2 records");
    expect(ran.stdout).toContain("words seen: 10");
    expect(ran.stderr).toMatch(/^map: 1 of 1 task,.*\nreduce: 1 of 1 task,/);
  });

  it("with --json prints one object, and no progress", async () => {
    const { run: args } = workplace();
    const ran = await run([...args, "--json"]);
    expect(ran.stderr).toBe("");
    const result = JSON.parse(ran.stdout) as JobResult;
    expect(result).toMatchObject({ recordsIn: 2, recordsOut: 8, counters: { "words seen": 10 } });
  });

  it("is no failure when nobody reads the report to its end", async () => {
    const child = start([...workplace().run, "--json"]);
    child.stdout!.destroy();
    expect(await ending(child)).toMatchObject({ code: 0, stderr: "" });
  });

  it("with --dry-run shows the plan, and runs nothing", async () => {
    const { folder, run: args } = workplace();
    const ran = await run([...args, "--split", "10b", "--dry-run"]);
    expect(ran.stdout).toContain("4 map tasks of 40 B, 1 reduce task, 2 threads");
    expect(ran.stdout).toContain("reading 1 file, 40 B: ");
    expect(ran.stdout).toContain("text, bytes 10 to 20");
    expect(readdirSync(folder)).toEqual(["text"]);
  });

  it("reads standard input", async () => {
    const { folder } = workplace();
    const output = join(folder, "result");
    const args = ["run", WORDS, "--partitions", "1", "--input", "-", "--output", output];
    expect(await run(args, TEXT)).toMatchObject({ code: 0 });
    expect(readFileSync(join(output, "part-00000"), "utf8")).toBe(COUNTS);
  });

  it("does not touch a result that is there, unless it is told to overwrite it", async () => {
    const { run: args } = workplace();
    expect((await run(args)).code).toBe(0);
    const again = await run(args);
    expect(again.code).toBe(2);
    expect(again.stderr).toContain("already exists");
    expect((await run([...args, "--overwrite"])).code).toBe(0);
  });

  it("names the record on which the job's own code throws, and leaves nothing behind", async () => {
    const { folder, run: args } = workplace("fine\npoison\n");
    const ran = await run(args);
    expect(ran.code).toBe(1);
    expect(ran.stderr).toContain("a bug of the job");
    expect(ran.stderr).toContain(`${join(folder, "text")}, line 2, byte 5`);
    expect(ran.stderr).toContain("words-job.ts"); // where in the job
    expect(ran.stderr).not.toContain("node:");
    expect(ran.stderr).toContain("--skip-bad");
    expect(readdirSync(folder)).toEqual(["text"]);
  });

  it("with --skip-bad sets such records aside, and warns", async () => {
    const { folder, run: args } = workplace("fine\npoison\n");
    const ran = await run([...args, "--skip-bad", "1"]);
    expect(ran.code, ran.stderr).toBe(0);
    expect(ran.stdout).toContain("1 bad record set aside in");
    const [bad] = readFileSync(join(folder, "result/_bad-records.jsonl"), "utf8").split("\n");
    expect(JSON.parse(bad!)).toMatchObject({ offset: 5 });
  });

  it("turns down what is wrong on the command line, with exit code 2 and what to do", async () => {
    const { folder, run: args } = workplace();
    const broken = join(folder, "broken.mjs");
    writeFileSync(broken, 'throw new SyntaxError("Unexpected token")'); // as Node does
    const wrong: [args: string[], says: string][] = [
      [["run", broken, "-o", join(folder, "x")], `node "${broken}" shows where`],
      [[...args, "--memory", "lots"], "It must be an amount such as 512mb"],
      [[...args, "--workers", "0"], "It must be a whole number from 1"],
      [["run", WORDS], "--output"],
      [["run", join(folder, "none.ts"), "-o", join(folder, "x")], "none.ts: there is no such file"],
      [[...args, "--memory", "12"], "at least 144 MiB (64 and 40 for each worker)"],
      [[...args, "--status-port", "99999"], "from 0 to 65535"],
      [[...args, "--scratch", join(folder, "text")], "text cannot be used"],
      [["run", join(PACKAGE, "package.json"), "-o", join(folder, "x")], "job"],
      [["dance"], "unknown command"],
    ];
    for (const [given, says] of wrong) {
      const ran = await run(given);
      expect(ran.code, ran.stderr).toBe(2);
      expect(ran.stderr).toContain(says);
    }
  });

  it("Ctrl-C ends it, with exit code 130 and nothing left behind", async () => {
    const { folder } = workplace();
    const paths = ["--input", join(folder, "text"), "--output", join(folder, "result")];
    const status = ["--status-port", "0", "--scratch", folder];
    const child = start(["run", SLOW, ...paths, ...status]);
    const ended = ending(child);
    await once(createInterface({ input: child.stderr! }), "line"); // it runs
    child.kill("SIGINT");
    expect(await ended).toMatchObject({ code: 130 });
    expect(readdirSync(folder)).toEqual(["text"]);
  });

  it("what a killed run has left is removed by the next one", async () => {
    const { folder, run: args } = workplace();
    const paths = ["--input", join(folder, "text"), "--output", join(folder, "result")];
    const killed = start(["run", SLOW, ...paths, "--status-port", "0", "--scratch", folder]);
    await expect.poll(() => readdirSync(folder).length, { timeout: 120_000 }).toBe(3);
    killed.kill("SIGKILL");
    await once(killed, "close");
    expect(readdirSync(folder).length).toBe(3);
    expect(await run([...args, "--scratch", folder])).toMatchObject({ code: 0 });
    expect(readdirSync(folder).toSorted()).toEqual(["result", "text"]);
  });

  it("--status-port shows how far it is, on this machine only", async () => {
    const { folder } = workplace();
    const paths = ["--input", join(folder, "text"), "--output", join(folder, "result")];
    const child = start(["run", SLOW, ...paths, "--status-port", "0", "--scratch", folder]);
    const ended = ending(child);
    const [line] = (await once(createInterface({ input: child.stderr! }), "line")) as [string];
    const url = /^status: (http:\/\/127\.0\.0\.1:\d+\/)$/.exec(line)?.[1];
    expect(url).toBeDefined();
    const page = await got(url!);
    expect(page).toContain("<h1>slow</h1>");
    expect(JSON.parse(await got(`${url}status`))).toMatchObject({ job: "slow" });
    child.kill("SIGINT");
    await ended;
  });
});

describe("quorate-mapreduce streaming", () => {
  it("map | sort | reduce is the job", async () => {
    const mapped = await run(["streaming", "map", WORDS], TEXT);
    const sorted = mapped.stdout.split("\n").slice(0, -1).toSorted();
    const combined = await run(["streaming", "combine", WORDS], `${sorted.join("\n")}\n`);
    const reduced = await run(["streaming", "reduce", WORDS], combined.stdout);
    expect(mapped.stderr).toContain("reporter:counter:");
    expect([mapped.code, combined.code, reduced.code]).toEqual([0, 0, 0]);
    expect(reduced.stdout).toBe(COUNTS);
  });

  it("columns of CSV and partitions are told by flags where Hadoop is not there", async () => {
    const job = join(import.meta.dirname, "../streaming/jobs/cents-by-merchant.ts");
    const flags = ["--columns", "merchant,cents", "--partitions", "2"];
    const mapped = await run(["streaming", "map", job, ...flags], "z-shop,5\na-shop,7\n");
    const lines = mapped.stdout.split("\n").slice(0, -1);
    expect(lines.map((line) => line.slice(4))).toEqual(["z-shop\t5", "a-shop\t7"]);
    const sorted = lines.toSorted();
    const reduced = await run(["streaming", "reduce", job], `${sorted.join("\n")}\n`);
    expect(reduced.stdout).toBe("a-shop\t7\nz-shop\t5\n");
  });

  it("a part that fails exits with another code than 0, and says why", async () => {
    const ran = await run(["streaming", "map", WORDS], "poison\n");
    expect(ran.code).not.toBe(0);
    expect(ran.stderr).toContain("a bug of the job");
  });

  it("another role than those is turned down", async () => {
    const ran = await run(["streaming", "shuffle", WORDS]);
    expect(ran).toMatchObject({ code: 2 });
    expect(ran.stderr).toContain("Allowed choices are map, combine, reduce");
  });
});
