import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { forkChild } from "../src/supervisor/child-process.ts";

const POST = 'process.getBuiltinModule("node:worker_threads").parentPort.postMessage(360)';
const MODULES = {
  "main.mjs": `
    import { fork } from "node:child_process";
    import { once } from "node:events";
    import { Worker } from "node:worker_threads";
    import "./imported.json" with { type: "json" };
    import "./common.cjs";
    import "./custom.txt";
    const url = (name) => new URL(import.meta.resolve("./" + name));
    url("only-resolved.json");
    for (const name of ["lazy", "broken", "missing"]) await import("./" + name + ".mjs").catch(() => {});
    const senders = [
      new Worker(url("thread.mjs")),
      new Worker(url("thread.cjs")),
      new Worker(url("own-flags.mjs"), { execArgv: [] }),
      new Worker(url("own-env.mjs"), { env: {} }),
      fork(url("forked.mjs")),
    ];
    console.log(String(await Promise.all(senders.map(async (each) => (await once(each, "message"))[0]))));`,
  "common.cjs": `
    Object.keys(require.cache);
    require("./required.json");
    require("./required.mjs");
    try { require("./broken.cjs"); } catch {}`,
  "preloaded.mjs": `
    import Module from "node:module";
    import { load } from "./loader.mjs";
    if (Module.registerHooks) Module.registerHooks({ load });
    else Module.register("./loader.mjs", import.meta.url);`,
  "loader.mjs": `export const load = (url, context, next) =>
    url.endsWith(".txt") ? { format: "module", source: "", shortCircuit: true } : next(url, context);`,
  "preloaded.cjs": "",
  "custom.txt": "",
  "imported.json": "1",
  "required.json": "1",
  "required.mjs": 'import "./of-required.mjs"',
  "of-required.mjs": "",
  "lazy.mjs": "",
  "broken.mjs": ")",
  "broken.cjs": ")",
  "thread.mjs": 'import "./of-thread.mjs"',
  "of-thread.mjs": POST,
  "thread.cjs": POST,
  "own-flags.mjs": POST,
  "own-env.mjs": POST,
};
const OTHERS = { "forked.mjs": "process.send(360)", "only-resolved.json": "1" };

it("a child reports every kind of module, and its threads and forks send only their own messages", async () => {
  const directory = mkdtempSync(join(tmpdir(), "modules (1) "));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = (name: string) => join(directory, name);
  for (const [name, text] of Object.entries({ ...MODULES, ...OTHERS }))
    writeFileSync(path(name), text);
  const reported = new Set<string>();
  const output: string[] = [];
  const { exited } = forkChild({
    program: path("main.mjs"),
    args: [],
    nodeFlags: [
      "--no-warnings",
      `--require=${path("preloaded.cjs")}`,
      `--import=${pathToFileURL(path("preloaded.mjs")).href}`,
    ],
    env: {},
    onOutput: (line) => output.push(line),
    onModule: (name) => reported.add(basename(name)),
  });
  await exited;
  expect(output).toEqual(["360,360,360,360,360"]);
  await expect.poll(() => reported).toEqual(new Set([...Object.keys(MODULES), "missing.mjs"]));
});
