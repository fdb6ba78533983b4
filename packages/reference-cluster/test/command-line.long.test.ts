import { once } from "node:events";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { lockDirectory } from "@quorate/cluster/internal";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory } from "./child.ts";
import { openOrderDirectory } from "./data-directory.ts";

const TIMEOUT_MS = 600_000;

describe("the command line", { timeout: TIMEOUT_MS }, () => {
  const quorate = new BuiltCommand(COMMAND);
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;

  afterAll(() => quorate.killAll());

  beforeEach(async () => {
    directory = await temporaryDirectory();
  });

  afterEach(() => directory.remove());

  it("shows examples in its help", async () => {
    const { process, stdout } = await quorate.run("up", "--help");
    expect(process.exitCode).toBe(0);
    expect(stdout).toContain("quorate up --nodes 5 --no-workload");
  });

  it("rejects a port that is in use, names it and suggests a fix", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    await once(other, "listening");
    const port = String((other.address() as AddressInfo).port);
    const { process, stderr } = await quorate.run("up", "--port", port, "--data", directory.path);
    other.close();
    expect(process.exitCode).toBe(2);
    expect(stderr).toBe(
      `quorate: port ${port} is in use by another program: choose another with --port\n`,
    );
    expect(await readdir(directory.path)).toEqual([]);
  });

  it("rejects a file as the data directory, in one line", async () => {
    const file = join(directory.path, "file");
    await writeFile(file, "");
    const { process, stderr } = await quorate.run("up", "--port", "0", "--data", file);
    expect(process.exitCode).toBe(2);
    expect(stderr).toMatch(/^quorate: .*file cannot be the data directory: .*\n$/);
  });

  it("rejects a directory that another cluster uses, and names its process", async () => {
    const lock = await lockDirectory(directory.path);
    const result = await quorate.run("up", "--port", "0", "--data", directory.path);
    await lock[Symbol.asyncDispose]();
    expect(result.process.exitCode).toBe(2);
    expect(result.stderr).toBe(`quorate: ${directory.path} is in use by process ${process.pid}\n`);
  });

  it.each([
    ["nodes", { nodes: 3 }, "3", "5"],
    ["shards", { shards: 2 }, "2", "3"],
    ["consensus", { consensus: "paxos" }, "paxos", "raft"],
    ["consensus", {}, "raft", "paxos"],
  ] as const)(
    "rejects a directory whose cluster has a different value of %s",
    async (name, wanted, has, other) => {
      await openOrderDirectory(directory.path, wanted);
      const result = await quorate.run(
        "up",
        `--${name}`,
        other,
        "--port",
        "0",
        "--data",
        directory.path,
      );
      expect(result.process.exitCode).toBe(2);
      expect(result.stderr).toContain(
        `holds a cluster with --${name} ${has}, not ${other}: start it with --${name} ${has}`,
      );
    },
  );

  it.each([["status"], ["live"], ["live", "--once", "--json"]])(
    "says where no cluster runs, for %s",
    async (...args) => {
      const { process, stdout, stderr } = await quorate.run(...args, "--port", "1");
      expect([process.exitCode, stdout]).toEqual([2, ""]);
      expect(stderr).toContain(`no cluster gateway at http://127.0.0.1:1/${args[0]}`);
    },
  );

  it("rejects a directory that contains unrelated files", async () => {
    await mkdir(join(directory.path, "photos"));
    const result = await quorate.run("up", "--port", "0", "--data", directory.path);
    expect(result.process.exitCode).toBe(2);
    expect(result.stderr).toContain("has other files in it (photos)");
  });

  it("rejects an invalid line of --input with its number, before anything starts", async () => {
    const file = join(directory.path, "orders.jsonl");
    await writeFile(file, "\n{}\n");
    const data = join(directory.path, "data");
    const result = await quorate.run("up", "--once", "--input", file, "--data", data);
    expect(result.process.exitCode).toBe(2);
    expect(result.stderr).toContain(`${file}:2: the order must have required property`);
    await expect(lockDirectory(data)).rejects.toThrow("ENOENT");
  });

  it.each([
    [["up", "--node", "3"], "Did you mean --nodes?"],
    [["up", "--nodes", "4"], "Allowed choices are 3, 5, 7"],
    [["up", "--port", "x"], "It must be an integer"],
    [["up", "--port", "70000"], "port must be an integer from 0 to 65535"],
    [["up", "--shards", "0"], "It must be 1 or more"],
    [["up", "--shards", "17"], "shards must be an integer from 1 to 16"],
    [["up", "--consensus", "zab"], "Allowed choices are raft, paxos"],
    [["up", "--services", "0"], "It must be 1 or more"],
    [["up", "--services", "x"], "It must be an integer"],
    [["up", "--services", "17"], "services must be an integer from 1 to 16"],
    [["up", "--once", "--orders", "3"], "--once needs at least 10 orders"],
    [["nodes", "remove"], "missing required argument 'node'"],
    [["upp"], "Did you mean up?"],
  ])("rejects %j with exit code 2 and a hint", async (args, hint) => {
    const { process, stderr } = await quorate.run(...args);
    expect(process.exitCode).toBe(2);
    expect(stderr).toContain(hint);
  });
});
