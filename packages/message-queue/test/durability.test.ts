import { FileSystemError, seededRandom, systemFileSystem } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";
import { createMessageQueue } from "../src/index.ts";
import { started, upTo, valuesOf } from "./fixtures.ts";

const OPTIONS = { directory: "/q", checkpointBytes: 1_024 };

/** Cuts the power: no operation of the running queue succeeds afterwards. */
function cutPower(fileSystem, random?) {
  fileSystem.crash(random);
  fileSystem.onOperation = ({ path }) => {
    throw new FileSystemError("io-error", path, "the power is off");
  };
}

async function readAfterRestart(queue, fileSystem) {
  await queue.close().catch(() => {});
  fileSystem.onOperation = () => {};
  return valuesOf((await started(OPTIONS, { fileSystem })).topic("t").read());
}

async function startWithTopic(fileSystem) {
  const queue = await createMessageQueue(OPTIONS, { fileSystem });
  queue.onFailure(() => {});
  await queue.createTopic("t");
  return queue;
}

it("messages that the log no longer has survive a power loss", async () => {
  const fileSystem = new MemoryFileSystem();
  const queue = await startWithTopic(fileSystem);
  const values = upTo(3).map((at) => `${at}`.repeat(20_000));
  for (const value of values) {
    await queue.topic("t").publish({ value });
    await queue.raft.takeSnapshot();
  }
  await queue.topic("t").publish({ value: "last" });
  cutPower(fileSystem);
  expect(await readAfterRestart(queue, fileSystem)).toEqual([...values, "last"]);
});

it("a power loss during a checkpoint never leaves it without its new segments", async () => {
  for (const seed of upTo(12)) {
    const fileSystem = new MemoryFileSystem();
    const queue = await startWithTopic(fileSystem);
    await queue.topic("t").publish({ value: seed });
    let isRenamed = false;
    fileSystem.onOperation = ({ operation, path }) => {
      if (isRenamed) cutPower(fileSystem, seededRandom(seed));
      isRenamed = operation === "rename" && path.endsWith("checkpoint.new");
    };
    await expect(queue.raft.takeSnapshot()).rejects.toBeInstanceOf(Error);
    expect(await readAfterRestart(queue, fileSystem)).toEqual([seed]);
  }
});

it("a leader that has lost its majority responds to no query from its own state", async () => {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const voters = ["n1", "n2", "n3"];
  const transports = voters.map((name) => network.transport(name));
  await Promise.all(transports.map((transport) => transport.start()));
  const starting = transports.map((transport, at) =>
    createMessageQueue(
      { directory: "/q", voters, timeoutMs: 10_000 },
      { transport, clock, random: seededRandom(at), fileSystem: new MemoryFileSystem() },
    ),
  );
  const queues = await clock.until(Promise.all(starting));
  onTestFinished(() => clock.until(Promise.all(queues.map((queue) => queue.close()))));
  await clock.until(queues[0].createTopic("t"));
  const leader = queues.find(({ raft }) => raft.status().role === "leader");
  for (const queue of queues) if (queue !== leader) await clock.until(queue.close());
  expect(leader.raft.status().role).toBe("leader");
  await expect(clock.until(leader.topics())).rejects.toMatchObject({ code: "unavailable" });
});

it("close() releases the directory even if the last write fails", async () => {
  const directory = mkdtempSync(`${tmpdir()}/queue-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  let isBroken = false;
  const open = async (path, options) => {
    const file = await systemFileSystem.open(path, options);
    const writeDurably = file.writeDurably.bind(file);
    file.writeDurably = (bytes, position) =>
      isBroken
        ? Promise.reject(new FileSystemError("io-error", path, "the disk failed"))
        : writeDurably(bytes, position);
    return file;
  };
  const fileSystem = { ...systemFileSystem, open, underlying: systemFileSystem };
  const queue = await createMessageQueue({ directory }, { fileSystem });
  await queue.createTopic("t");
  isBroken = true;
  await expect(queue.close()).rejects.toBeInstanceOf(Error);
  await using again = await createMessageQueue({ directory });
  expect(await again.topics()).toMatchObject([{ name: "t" }]);
});

it.each([
  ["data", undefined, "takes an options object"],
  [{ dir: "data" }, undefined, "unknown option"],
  [{ path: "data" }, undefined, "unknown option"],
  [{ direcotry: "data" }, undefined, "unknown option"],
  [{ directory: "" }, undefined, "directory must be"],
  [{ nodes: ["n1", "n2"] }, undefined, "unknown option"],
  [{ fileSystem: {} }, undefined, "second argument"],
  [{}, { directory: "data" }, "first argument"],
  [{ cleanEveryMs: "100" }, undefined, "cleanEveryMs must be"],
])("rejects the arguments %o, %o instead of running in memory", async (options, second, text) => {
  await expect(createMessageQueue(options, second)).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining(text),
  });
});
