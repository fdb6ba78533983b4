import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { adminHeaders } from "@quorate/test-kit/operator";
import { expect, it, onTestFinished } from "vitest";
import { freePorts } from "../src/supervisor/free-ports.ts";

const SOON = { timeout: 40_000, interval: 100 };
const DRILL = { timeout: 300_000 };

const program = (stores: readonly string[]) => `
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { defineCluster } from "@quorate/cluster/app";
import text from "./text.mjs";
import "./node_modules/library.mjs";

async function fetch({ url }, { nodes }) {
  if (url.endsWith("/env")) return Response.json(["CHANGED", "REMOVED", "REAL"].map((name) => process.env[name]));
  if (url.endsWith("/freeze")) nodes.transport.request("n1", "freeze", new Uint8Array()).catch(() => {});
  if (url.endsWith("/break")) debugger;
  writeFileSync("written.mjs", "// " + Math.random());
  return new Response(text);
}
async function run({ signal, directory }) {
  await once(signal, "abort");
  mkdirSync(directory, { recursive: true });
}
const app = await defineCluster({
  name: "shop",
  program: import.meta.url,
  stores: ${JSON.stringify(stores)},
  locks: false,
  requestTimeoutMs: process.env.TIMEOUT_MS * 1,
  maxNodeBlockedMs: 3000,
  node: () => import("./node.mjs"),
  gateway: async (context) => (await import("./gateway.mjs"), context.createGateway()),
  services: { api: { fetch, maxBlockedMs: 3000 } },
  processes: { mailer: { run } },
});
await app.run();`;

const NODE = `
export const configure = (start) => ({
  ...start,
  shards: ["items"],
  createLog({ name, host, options, machine, transport }) {
    if (name === "items") transport.onRequest("freeze", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
    return host.createNode(options.hosted, machine);
  },
});`;

/** Runs `up --watch` in a new project. */
async function develop(envFlags: readonly string[], flags: readonly string[] = []) {
  const cwd = mkdtempSync(join(tmpdir(), "dev (1) "));
  const save = (name: string, text: string) => {
    const path = join(cwd, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}~`, text);
    renameSync(`${path}~`, path);
  };
  save("app.mjs", program(["items"]));
  save("text.mjs", 'export default "v1"');
  save("node.mjs", NODE);
  save(".env", "CHANGED=old\nREMOVED=old\nREAL=old");
  for (const name of ["gateway.mjs", "node_modules/library.mjs"]) save(name, "");
  mkdirSync(join(cwd, "node_modules/@quorate"));
  symlinkSync(dirname(import.meta.dirname), join(cwd, "node_modules/@quorate/cluster"), "junction");
  const args = [...envFlags, "app.mjs", "up", "--watch", "--nodes=1", "--port=0", ...flags];
  const child = spawn(process.execPath, args, {
    cwd,
    env: { ...process.env, REAL: "real", TIMEOUT_MS: flags.length > 0 ? "1000" : "40000" },
  });
  const closed = once(child, "close");
  let log = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (log += text));
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log(log);
    child.kill();
    await closed;
    rmSync(cwd, { recursive: true });
  });
  const count = (text: string) => log.split(text).length - 1;
  const logs = (text: string, times = 1) => expect.poll(() => count(text), SOON).toBe(times);
  await logs("is up at");
  const url = /is up at (\S+)/.exec(log)![1]!;
  const headers = adminHeaders(join(cwd, ".shop"));
  const get = async (path = "") => (await fetch(url + path, { headers })).text();
  const serves = (text: string, path = "") => expect.poll(() => get(path), SOON).toContain(text);
  return { data: join(cwd, ".shop"), save, count, logs, get, serves, closed };
}

it("up --watch applies each save or names it, and stops when it is deleted", DRILL, async () => {
  const { data, save, count, logs, get, serves, closed } = await develop(["--env-file", ".env"]);
  await serves("v1");
  save("node_modules/library.mjs", "// edited");
  save("node.mjs", `${NODE} // edited`);
  await logs("node.mjs changed, which affects the nodes");
  save("gateway.mjs", "// edited");
  await logs("gateway.mjs changed, which affects the nodes");
  expect(count("reloading")).toBe(0);

  save("text.mjs", 'export default "held"');
  await logs("reloading");
  expect(await get()).toBe("held");
  await logs("reloaded");

  for (const times of [1, 2]) {
    save("text.mjs", `export default ${times} )`);
    // The mailer can load a save before the supervisor has seen it, and then prints no known line.
    await logs("] SyntaxError", times);
    await logs("is down", times);
  }
  save("text.mjs", 'export { default } from "./new/text.mjs"');
  await logs("is down", 3);
  expect(count("] SyntaxError")).toBe(2);
  save("new/text.mjs", 'export default "v2"');
  await serves("v2");

  const reloads = count("reloading");
  save("app.mjs", program(["items", "users"]));
  await logs("reloading", reloads + 1);
  save("new/text.mjs", 'export default "v3"');
  save(".env", "CHANGED=new\nREAL=new");
  await serves("v3");
  await serves('["new",null,"real"]', "env");
  expect(count("stores changed, which affects the nodes")).toBeGreaterThan(0);
  expect(count("services.api") + count("n1 is down")).toBe(0);

  rmSync(data, { recursive: true, maxRetries: 3 });
  await closed;
  expect(count("run up again")).toBe(1);
  expect(existsSync(data) ? readdirSync(data) : []).toEqual([]);
});

it("a breakpoint kills nothing, unlike a blocked node, and survives reloads", DRILL, async () => {
  const [port] = await freePorts(1);
  const flags = ["--inspect=api", `--inspect-port=${port}`];
  const { data, save, count, logs, get, serves } = await develop(
    ["--env-file-if-exists=.env"],
    flags,
  );
  const pause = async () => {
    const targets = await (await fetch(`http://127.0.0.1:${port}/json`)).json();
    const socket = new WebSocket(
      (targets as [{ webSocketDebuggerUrl: string }])[0].webSocketDebuggerUrl,
    );
    let received = "";
    socket.addEventListener("message", (event) => (received += String(event.data).slice(0, 30)));
    await once(socket, "open");
    const post = (method: string) => socket.send(JSON.stringify({ id: 1, method }));
    post("Debugger.enable");
    await expect.poll(() => received, SOON).toContain('"id":1');
    const response = get("break").catch(() => {});
    await expect.poll(() => received, SOON).toContain("Debugger.paused");
    return () => (post("Debugger.disable"), response);
  };
  await serves("v1");
  const resume = await pause();
  // The registration outlasts `maxBlockedMs` and `requestTimeoutMs`.
  await serves('"draining"', "_cluster/status");
  const during = get();
  await get("_cluster/status");
  expect([await resume(), await get(), await during]).toEqual(["v1", "v1", "v1"]);

  save(".env", "CHANGED=new");
  await serves('["new",null,"real"]', "env");
  await pause();
  save("text.mjs", 'export default "v2"');
  await serves("v2");
  expect(count("is down") + count("Waiting for the debugger")).toBe(0);
  expect(count(`listening on ws://127.0.0.1:${port}`)).toBe(3);

  // The cluster keeps running, because the node still has its data.
  rmSync(join(data, "cluster.json"));
  await get("freeze");
  await logs("n1 is up again");
  expect(readdirSync(join(data, "n1"))).toContain("raft");
});
