// Real processes, because only `node:vm` can interrupt a loop, and only a real one freezes a node.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../src/index.ts";

const PROGRAM = `
  import { writeSync } from "node:fs";
  import { replicate } from "@quorate/raft";
  const wait = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const say = (line) => writeSync(1, line + "\\n");
  function hang() {
    for (let n = 0; ; n++, wait(100)) if (n === 20) say("blocked");
  }
  let hasPaused = false;
  const node = await replicate({
    ...JSON.parse(process.argv[1]),
    serveClients: true,
    state: { list: [] },
    queries: { hang, list: (state) => state.list, slow: () => (wait(3_000), "done") },
    actions: {
      hang,
      add: (state, item) => state.list.push(item),
      slow: (state) => (wait(3_000), state.list.push("slow")),
      later(state, action, ...args) {
        this.schedule(action, this.now, action, ...args);
      },
      twoEndless() {
        for (const name of ["a", "b"]) this.schedule(name, this.now, "spin");
        this.schedule("c", this.now + 1, "add", "timer");
      },
      spin(state) {
        for (state.list.push(0); ; ) state.list.reverse();
      },
      crash() {
        wait(1_500);
        process.kill(process.pid, "SIGKILL");
      },
      pause(state) {
        if (!hasPaused) {
          hasPaused = true;
          say("pausing");
          process.kill(process.pid, "SIGSTOP");
          wait(50);
        }
        return state.list.push("paused");
      },
    },
  });
  setInterval(async () => {
    for (const { failure } of await node.timers.list({ failed: true }).catch(() => []))
      say("failed: " + failure.error);
  }, 200);
`;

async function startCluster(size, options = {}) {
  const root = mkdtempSync(join(tmpdir(), "quorate-endless-"));
  const peers = [];
  while (peers.length < size) peers.push(`127.0.0.1:${await freePort()}`);
  const children = [];
  const lines = peers.map(() => []);
  const start = (at) => {
    const given = { ...options, directory: join(root, `${at}`), listen: peers[at], peers };
    const args = ["--input-type=module", "-e", PROGRAM, JSON.stringify(given)];
    const stdio = ["ignore", "pipe", "ignore"];
    children[at] = spawn(process.execPath, args, { cwd: import.meta.dirname, stdio });
    createInterface(children[at].stdout).on("line", (line) => lines[at].push(line));
  };
  for (const at of peers.keys()) start(at);
  onTestFinished(async () => {
    const running = children.filter((child) => child.kill("SIGKILL"));
    await Promise.all(running.map((child) => once(child, "exit")));
    rmSync(root, { recursive: true, force: true });
  });
  const open = async (timeoutMs) => {
    const client = await connect({ nodes: peers, timeoutMs });
    onTestFinished(() => client.stop());
    return client;
  };
  const client = await open(90_000);
  await client.actions.add("first");
  const nodesWith = (text) => lines.filter((own) => own.some((line) => line.includes(text))).length;
  return { client, open, children, start, nodesWith };
}

test.each(["actions", "queries"])(
  "one of the %s that never returns blocks one node of three, and its error names it",
  async (kind) => {
    const { client, open, nodesWith } = await startCluster(3);
    const impatient = await open(10_000);
    await expect(impatient[kind].hang()).rejects.toThrow('"hang"');
    expect(await client.actions.add("next")).toBe(2);
    expect(nodesWith("blocked")).toBe(1);
  },
);

test("a slow action, timer and query succeed, although each outlasts an election", async () => {
  const { client } = await startCluster(3);
  expect(await client.actions.slow()).toBe(2);
  expect(await client.queries.slow()).toBe("done");
  await client.actions.later("slow");
  await expect.poll(() => client.queries.list()).toEqual(["first", "slow", "slow"]);
});

test("an endless timer fails, later timers run, and every node is free again", async () => {
  const { client, nodesWith } = await startCluster(3, { actionTimeoutMs: 2_000 });
  await Promise.all([client.actions.later("spin"), client.actions.later("add", "timer")]);
  await expect.poll(() => nodesWith('the action "spin" did not return within 2000 ms')).toBe(3);
  await expect.poll(() => client.queries.list()).toEqual(["first", "timer"]);
});

test("two endless timers that are due together both fail, and a later timer runs", async () => {
  const { client } = await startCluster(3, { actionTimeoutMs: 2_000 });
  await client.actions.twoEndless();
  await expect.poll(() => client.queries.list()).toEqual(["first", "timer"]);
});

test("a timer that kills its process fails after three restarts", async () => {
  const { client, children, start, nodesWith } = await startCluster(1);
  let exit = once(children[0], "exit");
  void client.actions.later("crash").catch(() => {});
  for (let count = 0; count < 3; count++) {
    await exit;
    start(0);
    exit = once(children[0], "exit");
  }
  await expect.poll(() => nodesWith('failed: ReplicationError: the action "crash"')).toBe(1);
  expect(await client.actions.add("next")).toBe(2);
});

test("a process that is paused in an action for longer than the limit completes the call", async () => {
  const { client, children, open, nodesWith } = await startCluster(1, { actionTimeoutMs: 1_000 });
  const other = await open(3_000);
  await client.queries.list();
  const call = client.actions.pause();
  await expect.poll(() => nodesWith("pausing")).toBe(1);
  await expect(other.queries.list()).rejects.toMatchObject({ code: "unavailable" });
  children[0].kill("SIGCONT");
  expect(await call).toBe(2);
});
