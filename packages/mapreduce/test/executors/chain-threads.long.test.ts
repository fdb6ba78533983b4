import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

const COUNTER = "let calls = 0; export const count = () => ++calls;";
const FILES = {
  input: "start\n",
  "counter.mjs": COUNTER,
  "package.json": '{ "type": "module" }',
  "typed.ts": `export type Count = number; ${COUNTER}`,
  // Counts its evaluations in all threads.
  "noisy.ts": `import { appendFileSync, statSync } from "node:fs";
    appendFileSync("runs", "x"); export const count = (): number => statSync("runs").size;`,
  "enum.ts": "export enum Step { One = 1 }",
  "script.ts": 'export class Db {} export const url = ""; throw new Error("it ran");',
  "paths.ts": "export const here = () => __dirname;",
  "node_modules/counter/compiled.js": "exports.__esModule = true; exports.default = () => 1;",
  "preload.mjs": 'import { count } from "./counter.mjs"; count();',
  "counter.cjs": "let calls = 0; exports.count = () => ++calls;",
  "node_modules/counter/index.mjs": COUNTER,
  "main.mjs": `import { runJob } from "@quorate/mapreduce";
    const { job, ...options } = JSON.parse(process.argv[2]);
    await runJob(job, { output: "out", workers: 1, maxAttempts: 1, ...options })
      .catch((error) => console.log(error.message));`,
};
const CHAIN = `
  import { threadId } from "node:worker_threads";
  import { defineChain, defineMapJob, textFiles, textLines } from "@quorate/mapreduce";
  const step = (path) => defineMapJob({
    name: "append",
    input: textLines(path),
    map: (line, write) => write(line.text() + " thread=" + threadId + " count=" + count(line)),
    output: textFiles(),
  });
  export default defineChain("three steps", step("input"), step, step);`;

/** Runs a chain that calls `count` once per step, in a process that must exit on its own. */
async function runChain(
  definesCount: string,
  flags: string[] = [],
  nodeOptions = "",
  run: { job: string; reuseThreads?: boolean } = { job: "job.mjs" },
): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), "mapreduce chain-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, "node_modules/counter"), { recursive: true });
  mkdirSync(join(cwd, "node_modules/@quorate"));
  const thisPackage = fileURLToPath(new URL("../..", import.meta.url));
  symlinkSync(thisPackage, join(cwd, "node_modules/@quorate/mapreduce"));
  for (const [name, text] of Object.entries({ ...FILES, [run.job]: definesCount + CHAIN })) {
    writeFileSync(join(cwd, name), text);
  }
  const options = { cwd, env: { ...process.env, NODE_OPTIONS: nodeOptions } };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...flags, "main.mjs", JSON.stringify(run)],
    options,
  );
  return stdout || readFileSync(join(cwd, "out/part-00000"), "utf8");
}

it.each([
  ["a variable", 1, COUNTER],
  ["an imported file", 1, 'import { count } from "./counter.mjs";'],
  ["a CommonJS file", 3, 'import { count } from "./counter.cjs";'],
  ["a library", 3, 'import { count } from "counter/index.mjs";'],
  ["a global", 3, "const count = () => (globalThis.calls = (globalThis.calls ?? 0) + 1);"],
  ["a timer", 3, "const count = () => (setInterval(() => {}, 1e6), 1);"],
  ["a background timer", 3, `setInterval(() => {}, 1e6).unref(); ${COUNTER}`],
  ["a listener", 3, `process.on("unhandledRejection", () => {}); ${COUNTER}`],
  ["a file read", 1, `import fs from "node:fs/promises"; await fs.readFile("input"); ${COUNTER}`],
  ["a large table", 3, "const table = []; const count = () => table.push(Buffer.alloc(1e8));"],
  [
    "a module that loads only once",
    3,
    `Object.defineProperty(Math, "x", { value: {} }); ${COUNTER}`,
  ],
])("every step of a chain starts afresh with %s (threads: %i)", async (_, threads, code) => {
  const line = await runChain(code);
  expect(line.match(/count=\d+/g)).toEqual(["count=1", "count=1", "count=1"]);
  expect(new Set(line.match(/thread=\d+/g)).size).toBe(threads);
});

it.each([
  ["a flag", ["--import", "./preload.mjs"], ""],
  ["NODE_OPTIONS", [], "--import=./preload.mjs"],
])("every step finds a module as a preload from %s left it", async (_, flags, nodeOptions) => {
  const line = await runChain('import { count } from "./counter.mjs";', flags, nodeOptions);
  expect(line.match(/count=\d+/g)).toEqual(["count=2", "count=2", "count=2"]);
});

it.each([
  ["nothing else", ""],
  ["an enum", 'import { Step } from "./enum.js"; Step.One;'],
  ["an unmarked type import", 'import { Count } from "./typed.js";'],
  ["an inline type import", 'import { type Db } from "./script.js";'],
  ["values as types", 'import { Db, url } from "./script.js"; let all: [Db, typeof url];'],
  ["a name in a comment", 'import { Db as DB, url } from "./script.js"; let db: DB; /* url */'],
  ["__dirname", 'import { here } from "./paths.js"; here();'],
  ["import()", 'await import("./enum.js");'],
  ["import.meta", 'if (!import.meta.dirname || !import.meta.filename) throw Error("no path");'],
  ["using", "{ using _ = null; await using __ = null; }"],
  ["a compiled default export", 'import one from "counter/compiled.js"; one();'],
])("TypeScript can import ./x.ts as ./x.js and use %s", async (_, code) => {
  const line = await runChain(`import { count } from "./typed.js"; ${code}`, [], "", {
    job: "job.ts",
  });
  expect(line.match(/count=\d+/g)).toEqual(["count=1", "count=1", "count=1"]);
});

it.each([
  ["./noisy.ts", 1],
  ["./noisy.js", 3],
])(
  "TypeScript that imports %s runs once to plan and once per step (threads: %i)",
  async (path, threads) => {
    const line = await runChain(`import { count } from "${path}";`, [], "", { job: "job.ts" });
    expect(line.match(/count=\d+/g)).toEqual(["count=2", "count=3", "count=4"]);
    expect(new Set(line.match(/thread=\d+/g)).size).toBe(threads);
  },
);

it("a changed built-in does not reach the next step if reuseThreads is false", async () => {
  const code = "const count = () => (Math.calls = (Math.calls ?? 0) + 1);";
  const line = await runChain(code, [], "", { job: "job.mjs", reuseThreads: false });
  expect(line.match(/count=\d+/g)).toEqual(["count=1", "count=1", "count=1"]);
});

it("reports the error of a later step, and lets the process exit", async () => {
  const code = 'const count = (line) => { if (line.text() !== "start") throw Error("step two"); };';
  expect(await runChain(code)).toContain("step two");
});
