import { printable } from "@quorate/runtime/command-line/internal";
import { freePort, startServer } from "@quorate/servers";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startTransport } from "../src/commands/network.ts";
import { bytes, connectMessageQueue } from "../src/index.ts";
import { until, valuesOf } from "./fixtures.ts";

const COMMAND = join(import.meta.dirname, "../bin/quorate-queue.js");

async function startQueue() {
  const server = await startServer("queue", (_, port) => ({
    command: [process.execPath, COMMAND, "serve", "--port", "0", "--nodes", `n1=127.0.0.1:${port}`],
    ready: { says: "clients connect" },
  }));
  onTestFinished(() => server.stop());
  const run = (args, input = "") =>
    spawnSync(
      process.execPath,
      [COMMAND, "--nodes", `n1=127.0.0.1:${server.port}`, ...args.split(" ")],
      { input, encoding: "utf8" },
    );
  return { server, run };
}

it("stores the lines of a Windows file through kill -9, and reports invalid input", async () => {
  const { server, run } = await startQueue();
  expect(run("produce t")).toMatchObject({
    status: 2,
    stderr: 'quorate-queue: the topic "t" does not exist\n',
  });
  run("topics create t");
  expect(run("produce t --key-separator :", "\ufeffa:Süß\r\n\r\nb:1:2").stdout).toBe("2 stored\n");
  expect(run("produce t", Buffer.from("\ufeffa", "utf16le")).stderr).toContain("UTF-16");
  expect(run("produce t", `\n${"x".repeat(1_100_000)}`).stderr).toContain(
    "line 2: it exceeds the topic's max-message-bytes",
  );
  await server.process.kill();
  await server.process.start();
  expect(run("consume t").stdout).toBe("Süß\n1:2\n");
  expect(JSON.parse(run("consume t --json").stdout.split("\n")[0])).toMatchObject({
    key: "a",
    offset: 0,
  });
  expect(JSON.parse(run("topics --json").stdout)).toEqual([
    { name: "t", partitions: 1, offsets: 2 },
  ]);
});

it.each([
  ["no separator", "b"],
  ["a message just above the limit", `b:${"x".repeat(170)}`],
])("stores no line after one with %s", async (_, line) => {
  const { run } = await startQueue();
  run("topics create t --max-message-bytes 200");
  expect(run("produce t --key-separator :", `a:1\n${line}\nc:3\n`).stderr).toContain("line 2:");
  expect(run("consume t").stdout).toBe("1\n");
});

it("changes only the given settings of a topic, and fails if there is nothing to do", async () => {
  const { run } = await startQueue();
  run("topics create t --partitions 2 --age-ms 5000 --bytes 100 --by-key");
  expect(run("topics change t --bytes none").stdout).toMatch(/^t +2 +1048588 +5000 +none +true$/m);
  expect(run("topics change t --no-by-key").stdout).toMatch(/ 5000 +none +false$/m);
  expect(run("topics change t").status).toBe(2);
  expect(run("topics descibe t").stderr).toContain('unexpected argument "descibe"');
  expect(run("groups delete misspelled").status).toBe(2);
});

it("lists, retries and discards dead letters, and escapes their contents", async () => {
  const { server, run } = await startQueue();
  const transport = await startTransport({
    nodes: { n1: { host: "127.0.0.1", port: server.port } },
  });
  onTestFinished(() => transport.stop());
  await using queue = connectMessageQueue({ nodes: ["n1"] }, { transport });
  await queue.createTopic("t");
  const topic = queue.topic("t", bytes());
  const values = [Buffer.from("\x1b[2J"), Buffer.of(0xff)];
  for (const value of values) await topic.publish({ value });
  const worker = topic.work({ group: "g", attempts: 1, onWarning: () => {} }, () => {
    throw new Error("first\nsecond\x9b");
  });
  await until(async () => expect(await valuesOf(topic.deadLetters().list())).toEqual(values));
  await worker.stop();

  const listed = run("dead-letters list t").stdout;
  expect(listed).toContain("  value:    \\u001b[2J\n");
  expect(listed).toContain("first\\u000asecond\\u009b\n");
  const lines = run("dead-letters list t --json").stdout.trimEnd().split("\n");
  const [first, second] = lines.map((line) => JSON.parse(line));
  expect(first).toMatchObject({ value: "\x1b[2J", group: "g", attempts: 1 });
  expect(second).toMatchObject({ valueBase64: "/w==", origin: { topic: "t", offset: 1 } });
  expect(run("dead-letters discard t").status).toBe(2);
  expect(run("dead-letters retry t --all --group misspelled").status).toBe(2);
  expect(run("dead-letters list t --dead-letters misspelled").status).toBe(2);
  expect(run(`dead-letters discard t ${first.id}`)).toMatchObject({
    status: 0,
    stdout: "1 discarded\n",
  });
  expect(run(`dead-letters retry t ${first.id}`)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining(first.id),
  });
  expect(run("dead-letters retry t --all --to-group misspelled").stderr).toContain("would not run");
  expect(run("dead-letters retry t --all --json").stdout).toBe('{"resolved":1,"skipped":[]}\n');
  expect(await valuesOf(topic.read())).toEqual([...values, values[1]]);
});

it("counts, shows and cancels jobs", async () => {
  const { run } = await startQueue();
  run("topics create t --groups g");
  run("produce t", "first\nsecond\n");
  expect(run("jobs cancel t --at 0/1 --group g")).toMatchObject({
    status: 0,
    stdout: "cancelled\n",
  });
  const job = JSON.parse(run("jobs get t --at 0/0 --group g").stdout);
  expect(job).toMatchObject({ state: "waiting", value: "first", attempts: 0 });
  expect(JSON.parse(run("jobs count t --group g --json").stdout)).toMatchObject({ waiting: 1 });
  for (const wrong of ["cancel t no-such-id --group g", "get t --group g", "count t --group h"])
    expect(run(`jobs ${wrong}`).status).toBe(2);
});

async function threeNames() {
  const root = mkdtempSync(join(tmpdir(), "quorate-queue-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const entries = [];
  for (const name of ["n1", "n2", "n3"]) entries.push(`${name}=127.0.0.1:${await freePort()}`);
  const argsOf = (count, args) => [COMMAND, "--nodes", entries.slice(0, count).join(), ...args];
  const serve = (name, count, ...flags) => {
    const args = ["serve", "--name", name, "--data", join(root, name), "--port", "0", ...flags];
    const child = spawn(process.execPath, argsOf(count, args));
    const exited = once(child, "close");
    const node = { output: "", exited, stop: () => (child.kill("SIGKILL"), exited) };
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text) => (node.output += text));
    onTestFinished(node.stop);
    return node;
  };
  const createTopic = (count) =>
    spawnSync(process.execPath, argsOf(count, ["topics", "create", "t"])).status;
  return { serve, createTopic };
}

it("names that are added to --nodes do not start a separate queue", async () => {
  const { serve, createTopic } = await threeNames();
  const alone = serve("n1", 1);
  await until(() => expect(createTopic(1)).toBe(0));
  await alone.stop();
  const [first, second] = ["n1", "n2", "n3"].map((name) => serve(name, 3));
  await first.exited;
  await until(() => expect(second.output).toContain("n1"));
  expect(first.output).toContain("original --nodes");
  expect(createTopic(3)).toBe(2);
});

it("a majority of --nodes creates the queue with --no-wait-for-all-peers", async () => {
  const { serve, createTopic } = await threeNames();
  for (const name of ["n2", "n3"]) serve(name, 3, "--no-wait-for-all-peers");
  await until(() => expect(createTopic(3)).toBe(0));
});

it("escapes the characters that control a terminal or reorder text", () => {
  expect(printable("a\x1b[2J\x9b\tb\u202e")).toBe("a\\u001b[2J\\u009b\tb\\u202e");
});
