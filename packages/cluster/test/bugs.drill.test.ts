import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { adminHeaders, fetchAsAdmin, flagsFor, operate } from "@quorate/test-kit/operator";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ShownStatus } from "../src/gateway/commands/status-tables.ts";
import { generateToken } from "../src/nodes/machines/access.ts";
import { freePorts } from "../src/supervisor/free-ports.ts";

const PROGRAM = fileURLToPath(new URL("shop-program.ts", import.meta.url));
const SOON = { timeout: 120_000, interval: 200 };
const DRILL = { timeout: 600_000 };

/** Runs `shop-program.ts` in real processes until the test ends. */
async function openShop(env: Readonly<Record<string, string>> = {}) {
  const directory = await mkdtemp(join(tmpdir(), "shop-"));
  const ports = await freePorts(5);
  const deploy = (release: string) => writeFile(join(directory, "release"), release);
  await deploy("v1");
  const running = new Map<ChildProcess, Promise<unknown>>();
  let log = "";
  const nodeFlags: string[] = [];
  const stop = async () => {
    for (const [child, closed] of [...running].toReversed()) {
      child.kill("SIGTERM");
      await closed;
    }
    log = "";
  };
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.log(log);
    await stop();
    await rm(directory, { recursive: true });
  });
  const run = async (args: readonly string[], more: object = {}) => {
    const child = spawn(process.execPath, [...nodeFlags, PROGRAM, ...args], {
      env: { ...process.env, ...env, ...more, RELEASE: join(directory, "release"), GATEWAY: url },
    });
    const closed = once(child, "close");
    running.set(child, closed);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (text) => ((output += text), (log += text)));
    }
    const [code] = (await closed) as [number | null];
    return { code, output };
  };
  const url = `http://127.0.0.1:${ports[0]}`;
  const dataDirectory = join(directory, "data");
  operate({ url, dataDirectory });
  const ask = (...args: string[]) => run([...args, ...flagsFor(url)]);
  const up = async (...flags: string[]) => {
    const exited = ask("up", "--nodes", "1", ...flags);
    await expect.poll(() => log, SOON).toContain("shop is up at");
    return { exited };
  };
  const status = async (headers = adminHeaders(dataDirectory)) =>
    (await (await fetch(`${url}/_cluster/status`, { headers })).json()) as Required<ShownStatus>;
  /** Sends requests until the result is called, which returns the distinct responses. */
  const load = (method: string, path: string, headers = {}) => {
    const seen = new Set<string>();
    const stopping = new AbortController();
    const sending = (async () => {
      while (!stopping.signal.aborted) {
        const response = await fetch(url + path, { method, headers });
        seen.add(`${response.status} ${await response.text()}`);
        await sleep(20);
      }
    })().catch((error: unknown) => seen.add(String(error)));
    return async () => {
      stopping.abort();
      await sending;
      return [...seen];
    };
  };
  return {
    directory,
    ports,
    url,
    nodeFlags,
    deploy,
    run,
    ask,
    up,
    stop,
    status,
    load,
    log: () => log,
  };
}

it("up serves while background processes hang and throw, and names them", DRILL, async () => {
  const shop = await openShop({ HAS_BAD_WORKERS: "1" });
  await shop.up();
  expect((await fetch(shop.url)).status).toBe(200);
  await expect.poll(shop.log, SOON).toContain("throws-1 could not start: no mail server");
  await expect.poll(shop.log, SOON).toContain("hangs-1 is still starting");
  const alerts = async () => (await fetchAsAdmin(`${shop.url}/_cluster/alerts`)).text();
  await expect.poll(alerts, SOON).toContain("hangs-1 is down: its process is starting");
  await expect.poll(alerts, SOON).toMatch(/throws-1 is down: [^"]*no mail server/);
});

it(
  "under up, restart loads new code and fails no request, even if it is broken",
  DRILL,
  async () => {
    const shop = await openShop();
    await shop.up();
    await expect
      .poll(async () => (await fetch(`${shop.url}/_cluster/healthz`)).text(), SOON)
      .toContain('"ok"');
    const [api, solo] = [shop.load("POST", "/"), shop.load("POST", "/solo")];
    await shop.deploy("v2");
    const results = await Promise.all(
      ["api", "solo", "mailer"].map((name) => shop.ask("restart", name)),
    );
    expect(results.map(({ output }) => output)).toEqual([
      "restarted api-1, api-2\n",
      "restarted solo-1\n",
      "restarted mailer-1\n",
    ]);
    await shop.deploy("broken");
    for (const name of ["solo", "api", "api"]) {
      const { code, output } = await shop.ask("restart", name);
      expect([code, output]).toEqual([2, expect.stringContaining("this release is broken")]);
    }
    expect(await api()).toEqual(["200 v1", "200 v2"]);
    expect(await solo()).toEqual(['200 "v1"', '200 "v2"']);
    expect((await shop.ask("restart", "nobody")).output).toContain("declared: api, solo, mailer");
  },
);

it(
  "on machines, restart needs the admin role, and exits so that it is restarted",
  DRILL,
  async () => {
    const shop = await openShop();
    const [admin, writer] = [generateToken("admin", "admin"), generateToken("writer", "write")];
    const at = (index: number) => `"127.0.0.1:${shop.ports[index]}"`;
    const tokens = [admin, writer].map(
      ({ known: { name, role, sha256 } }) =>
        `{ name = "${name}", role = "${role}", sha256 = "${sha256}" }`,
    );
    const config = ["--config", join(shop.directory, "cluster.toml")];
    const file = `
    cluster = "shop"
    quota_bytes = 5_000_000
    tokens = [${tokens.join(", ")}]
    gateways = { g1 = ${at(0)} }
    nodes = { n1 = ${at(1)} }
    api = { a1 = ${at(2)}, a2 = ${at(3)} }
    solo = { s1 = ${at(4)} }
    mailer = { m1 = "127.0.0.1" }`;
    await writeFile(config[1]!, file);
    const keepRunning = async (command: string, id: string) => {
      while ((await shop.run([command, "--id", id, ...config])).code === 75);
    };
    const processes = { n1: "node", g1: "gateway", a1: "api", a2: "api", s1: "solo", m1: "mailer" };
    for (const [id, command] of Object.entries(processes)) void keepRunning(command, id);
    const headers = { authorization: `Bearer ${writer.token}` };
    const states = async () => (await shop.status(headers)).services.map(({ state }) => state);
    await expect.poll(states, SOON).toEqual(["healthy", "healthy", "healthy"]);
    const ask = async ({ token }: typeof admin, ...args: string[]) =>
      (await shop.run([...args, ...config], { QUORATE_TOKEN: token })).output;

    expect(await ask(writer, "restart", "api")).toContain("requires admin");
    expect(await ask(writer, "store", "get", "items", "a")).toContain("requires admin");
    expect((await shop.status(headers)).shards[0]?.size?.quotaBytes).toBe(5_000_000);
    const api = shop.load("POST", "/", headers);
    await shop.deploy("v2");
    expect(await ask(admin, "restart", "api")).toBe("restarted a1, a2\n");
    expect(await api()).toEqual(["200 v1", "200 v2"]);
    expect(await ask(admin, "restart", "mailer")).toBe("restarted m1\n");
    expect(await ask(admin, "restart", "solo")).toContain("s1 is the only healthy instance");
    expect(await ask(admin, "restart", "solo", "--allow-downtime")).toBe("restarted s1\n");
    await shop.deploy("broken");
    expect(await ask(admin, "restart", "api", "--wait", "5")).toContain(
      "a1 did not come back in 5 s",
    );
    expect((await fetch(shop.url, { headers })).status).toBe(200);
  },
);

describe("stopTimeoutMs", () => {
  const FINISHED = /finished: 200 committed/g;
  const cut = (ms: number) => `did not stop within ${ms} ms; raise its stopTimeoutMs`;

  it("lets work finish under up, and each limit that cuts work says so", DRILL, async () => {
    const shop = await openShop({ HAS_SLOW_STOPS: "1" });
    const { exited } = await shop.up();
    const [slow, stuck, plain] = await Promise.all([
      shop.ask("restart", "slow", "--wait", "10"), // Less than the stop takes.
      shop.ask("restart", "stuck"),
      shop.ask("restart", "plain"),
    ]);
    expect(slow).toEqual({ code: 0, output: "restarted slow-1\n" });
    expect(stuck).toEqual({ code: 2, output: expect.stringContaining(cut(1_000)) });
    expect(stuck.output).toContain("restarted stuck-1, stuck-2, but");
    expect(plain.output).toContain(`plain-1 ${cut(9_500)}`);
    expect(shop.log()).toContain(`[plain-1] exiting: plain-1 ${cut(9_500)}`);
    const { backgroundProcesses } = await shop.status();
    expect(backgroundProcesses).toEqual([
      { id: "mailer-1", state: "up", restarts: 0 },
      { id: "slow-1", state: "up", restarts: 1, requestedRestarts: 1 },
      ...["stuck-1", "stuck-2", "plain-1"].map((id) => ({ id, state: "up", restarts: 1 })),
    ]);
    await shop.stop();
    const { code, output } = await exited;
    expect([code, output.match(FINISHED)?.length]).toEqual([0, 2]);
    expect(output).toContain(`killing stuck-1: it ${cut(1_000)}`);
    expect(output).toContain(`killing plain-1: it ${cut(5_000)}`);
  });

  it("lets work finish before a reload", DRILL, async () => {
    const shop = await openShop({ HAS_SLOW_STOPS: "1" });
    const file = join(shop.directory, "env");
    await writeFile(file, "A=1");
    shop.nodeFlags.push(`--env-file=${file}`);
    await shop.up("--watch");
    await writeFile(file, "A=22");
    await expect.poll(shop.log, SOON).toContain("reloaded");
    expect(shop.log()).toMatch(FINISHED);
  });

  it("applies to restart and SIGTERM on machines", DRILL, async () => {
    const { token, known } = generateToken("admin", "admin");
    const shop = await openShop({ HAS_SLOW_STOPS: "1", QUORATE_TOKEN: token });
    const at = (index: number) => `"127.0.0.1:${shop.ports[index]}"`;
    const config = ["--config", join(shop.directory, "cluster.toml")];
    const file = `
    cluster = "shop"
    tokens = [{ name = "admin", role = "admin", sha256 = "${known.sha256}" }]
    gateways = { g1 = ${at(0)} }
    nodes = { n1 = ${at(1)} }
    api = { a1 = ${at(2)} }
    solo = { s1 = ${at(3)} }
    slow = { w1 = "127.0.0.1" }
    stuck = { w2 = "127.0.0.1" }`;
    await writeFile(config[1]!, file);
    const keepRunning = async (command: string): ReturnType<typeof shop.run> => {
      const result = await shop.run([command, ...config]);
      return result.code === 75 ? keepRunning(command) : result;
    };
    const exits = ["node", "gateway", "api", "slow", "stuck"].map(keepRunning);
    const headers = { authorization: `Bearer ${token}` };
    const states = async () =>
      (await shop.status(headers)).backgroundProcesses.map(({ state }) => state);
    await expect.poll(states, SOON).toEqual(["up", "up"]);
    const restart = (name: string) => shop.run(["restart", name, ...config]);
    expect(await Promise.all(["slow", "stuck"].map(restart))).toEqual([
      { code: 0, output: "restarted w1\n" },
      { code: 2, output: expect.stringContaining(`restarted w2, but w2 ${cut(1_000)}`) },
    ]);
    expect(shop.log()).toMatch(FINISHED);
    await shop.stop();
    expect((await Promise.all(exits)).slice(-2)).toEqual([
      { code: 0, output: expect.stringMatching(FINISHED) },
      { code: 1, output: expect.stringContaining(cut(1_000)) },
    ]);
  });
});

it("one bad request leaves an instance serving, and a kill fails no read", DRILL, async () => {
  const shop = await openShop();
  await shop.up();
  const instances = async () =>
    (await shop.status()).services.filter(({ service }) => service === "api");
  const untilRestarts = (count: number) =>
    expect
      .poll(async () => {
        const healthy = (await instances()).filter(
          ({ state, reason }) => state === "healthy" && !reason,
        );
        return [healthy.length, healthy.reduce((sum, { restarts }) => sum + restarts, 0)];
      }, SOON)
      .toEqual([2, count]);
  await untilRestarts(0);
  const reads = shop.load("GET", "/");
  await fetch(`${shop.url}/throw`);
  await untilRestarts(1);
  expect(shop.log()).toContain("after an uncaught exception: ENOENT");
  process.kill((await instances())[0]!.pid!, "SIGKILL");
  await untilRestarts(2);
  expect(await reads()).toEqual(["200 v1"]);

  expect((await fetch(`${shop.url}/freeze`)).status).toBe(504);
  expect((await fetch(shop.url)).status).toBe(200);
  await untilRestarts(3);
  expect(shop.log()).toMatch(/blocked for 15 s \(at Atomics.wait.*shop-program/);

  expect((await fetch(`${shop.url}/exit`)).status).toBe(502);
  await untilRestarts(5);
});

it("an operator reads and writes keys, and recovers a full store", DRILL, async () => {
  const env = { QUOTA: String(2 ** 20) };
  const shop = await openShop(env);
  await shop.up();
  const store = async (...args: string[]) => (await shop.ask("store", ...args)).output;
  expect(await store("put", "items", "a/b &c", "x\u001b[2J")).toBe("written at revision 2\n");
  expect(await store("get", "items", "a/b &c")).toBe("x\\u001b[2J\n");
  const body = JSON.stringify({ value: "x".repeat(450_000) });
  const put = (key: string) =>
    fetchAsAdmin(`${shop.url}/_cluster/stores/items/key?key=${key}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body,
    });
  for (const key of ["1", "2"]) expect((await put(key)).status).toBe(200);
  const read = async (path: string) => (await fetchAsAdmin(`${shop.url}/_cluster/${path}`)).text();
  await expect.poll(() => read("alerts"), SOON).toContain("items uses 85.9 % of its quota");
  expect(await read("metrics")).toMatch(/quorate_kv_bytes\{node="n1",shard="items"\} 900\d{3}/);
  expect((await put("3")).status).toBe(503);
  expect((await shop.ask("status")).output).toMatch(/items\W+900.2 kB\W+1.0 MB\W+full/);
  expect(await store("delete", "items", "1")).toBe("deleted\n");
  expect(await store("reclaim", "items")).toContain("discarded the history");
  expect((await put("4")).status).toBe(200);

  await shop.stop();
  env.QUOTA = String(2 ** 30);
  await shop.up();
  expect(shop.log()).toContain("the quota of items is 1048576 bytes");
  expect(await store("get", "items", "3")).toContain("the key does not exist");
});
