import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { FileSystemError, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { keyOf } from "../src/core/state.ts";
import { createMessageQueue } from "../src/index.ts";
import { upTo, valuesOf } from "./fixtures.ts";
import { SmallDisk } from "./small-disk.ts";

const KIB = 1_024;
const MIB = KIB * KIB;
const VALUE = "x".repeat(40 * KIB);
const KEYS = secretKey("test", Buffer.alloc(32, 1));

/** Nodes on small disks, in virtual time. */
async function cluster(capacities, { isEncrypted = false, ...options } = {}) {
  const clock = new VirtualClock();
  const network = createMemoryNetwork({}, { clock });
  const voters = capacities.map((_, at) => `n${at + 1}`);
  const disks = capacities.map((bytes) => new SmallDisk(bytes));
  const transports = voters.map((name) => network.transport(name));
  const random = seededRandom(1);
  const failures = [];
  const queues = [];
  const run = (promise) => clock.until(promise);
  const start = async (at) => {
    const disk = disks[at];
    const fileSystem = isEncrypted
      ? new EncryptedFileSystem({ keys: KEYS, fileSystem: disk })
      : disk;
    queues[at] = await createMessageQueue(
      { directory: "/q", voters, checkpointBytes: 256 * KIB, timeoutMs: 4_000, ...options },
      { transport: transports[at], fileSystem, clock, random },
    );
    queues[at].onFailure((error) => failures.push(error));
  };
  const startAll = () => run(Promise.all(voters.map((_, at) => start(at))));
  const closeAll = () => run(Promise.allSettled(queues.map((queue) => queue.close())));
  const restart = async () => {
    await closeAll();
    for (const disk of disks) disk.crash();
    await startAll();
  };
  const publish = (topic, value = VALUE) => run(queues[0].topic(topic).publish({ value }));
  /** Publishes until a message is not committed. */
  const fill = async (topic) => {
    for (let committed = 0; ; committed++) {
      const outcome = await publish(topic);
      if (outcome.kind !== "committed") return { committed, outcome };
    }
  };
  const read = (topic) => run(valuesOf(queues[0].topic(topic).read()));
  await Promise.all(transports.map((transport) => transport.start()));
  onTestFinished(closeAll);
  await startAll();
  await run(queues[0].createTopic("logs"));
  await run(queues[0].createTopic("orders"));
  return { queues, disks, failures, clock, run, restart, publish, fill, read };
}

const FREE = {
  "deleting a topic": (queue) => queue.deleteTopic("logs"),
  "lowering retention.bytes": (queue) => queue.changeTopic("logs", { retention: { bytes: 1 } }),
  "lowering retention.ageMs": (queue) => queue.changeTopic("logs", { retention: { ageMs: 1 } }),
};

async function fillAndFree({ capacities, way, isRestarted = false, ...options }) {
  const { queues, failures, run, restart, publish, fill, read } = await cluster(
    capacities,
    options,
  );
  await publish("orders", "before");
  const { committed, outcome } = await fill("logs");
  expect(outcome).toMatchObject({ kind: "rejected", message: expect.stringMatching(/disk.*full/) });
  // These fill several batches, and the later ones expire without an attempt.
  const burst = upTo(8).map(() => queues[0].topic("logs").publish({ value: VALUE }));
  for (const { message } of await run(Promise.all(burst))) expect(message).toMatch(/disk.*full/);
  expect(queues[0].explain()).toContainEqual(expect.stringMatching(/disk of node n\d is full/));
  if (isRestarted) await restart();
  expect(await read("logs")).toHaveLength(committed);

  await run(FREE[way](queues[0]));
  for (const _ of upTo(10)) expect(await publish("orders")).toMatchObject({ kind: "committed" });
  expect(queues.flatMap((queue) => queue.explain())).toEqual([]);
  await restart();
  expect(await read("orders")).toEqual(["before", ...upTo(10).map(() => VALUE)]);
  expect(failures).toEqual([]);
}

describe("a full disk rejects publishing, loses nothing, and is freed", () => {
  it.each(Object.keys(FREE))("by %s", (way) => fillAndFree({ capacities: [4 * MIB], way }));

  it("after a restart, with an encrypted file system", () =>
    fillAndFree({
      capacities: [3 * MIB],
      way: "deleting a topic",
      isRestarted: true,
      isEncrypted: true,
    }));

  it("when only one of three nodes is full", () =>
    fillAndFree({ capacities: [9 * MIB, 9 * MIB, 4 * MIB], way: "deleting a topic" }));

  const combinations = Object.keys(FREE).flatMap((way, index) =>
    (index === 0 ? upTo(8) : [index - 1, 4 - index, 6 - index, 5 + index]).map((bits) => ({
      way,
      isRestarted: (bits & 1) > 0,
      isEncrypted: (bits & 2) > 0,
      // The sizes vary, so that different writes are the first to find no space.
      capacities: upTo(bits & 4 ? 3 : 1).map(() => 6 * MIB + (index * 8 + bits) * 28 * KIB),
    })),
  );
  it.each(combinations)(
    "by $way, restarted: $isRestarted, encrypted: $isEncrypted, disks: $capacities",
    fillAndFree,
  );
});

it("frees a deleted topic although another topic's new messages do not fit yet", async () => {
  const { queues, disks, run, publish, read } = await cluster([99 * MIB], {
    checkpointBytes: 8 * MIB,
  });
  for (const _ of upTo(40)) await publish("logs");
  await run(queues[0].raft.machine.checkpoint());
  for (const _ of upTo(20)) await publish("orders");
  disks[0].capacityBytes = disks[0].usedBytes;
  expect(await run(queues[0].raft.machine.checkpoint())).toBe(false);
  await run(queues[0].deleteTopic("logs"));
  expect(await publish("orders")).toMatchObject({ kind: "committed" });
  expect(await read("orders")).toHaveLength(21);
});

it("restarts after segments were removed ahead of the checkpoint, and skips none silently", async () => {
  const { queues, disks, run, restart, publish, read } = await cluster([99 * MIB], {
    checkpointBytes: 8 * MIB,
  });
  const { machine } = queues[0].raft;
  const key = keyOf((await run(queues[0].describeTopic("logs"))).id, 0);
  await publish("logs");
  await run(machine.checkpoint());
  for (const _ of upTo(20)) await publish("orders");
  disks[0].capacityBytes = disks[0].usedBytes;
  await run(machine.checkpoint());
  await run(queues[0].deleteTopic("logs"));
  expect(await run(machine.checkpoint())).toBe(false);
  await restart();
  await expect(queues[0].raft.machine.logOf(key).read(0, 1).next()).rejects.toMatchObject({
    code: "unavailable",
  });
  expect(await read("orders")).toHaveLength(20);
  expect(await run(queues[0].topics())).toMatchObject([{ name: "orders" }]);
});

it("accepts only deletions once other commands have used up the working reserve", async () => {
  const { queues, failures, run, publish, fill } = await cluster([3 * MIB]);
  await fill("logs");
  const create = (at) => queues[0].createTopic(`${at}`.padEnd(249, "x"));
  const createAll = async () => {
    for (let at = 0; ; at++) await create(at);
  };
  await expect(run(createAll())).rejects.toThrow(/disk.*full/);
  await run(queues[0].deleteTopic("logs"));
  expect(await publish("orders")).toMatchObject({ kind: "committed" });
  expect(failures).toEqual([]);
});

it("resumes publishing when space is freed outside the queue", async () => {
  const { disks, publish, fill } = await cluster([2 * MIB]);
  await fill("logs");
  disks[0].capacityBytes += MIB;
  expect(await publish("logs")).toMatchObject({ kind: "committed" });
});

it("resumes publishing on a majority when the full node is stopped", async () => {
  const { queues, run, publish, fill } = await cluster([99 * MIB, 99 * MIB, 2 * MIB], {
    timeoutMs: 8_000,
  });
  await fill("logs");
  await run(queues[2].close());
  expect(await publish("logs")).toMatchObject({ kind: "committed" });
});

it("stops the node when a checkpoint fails for another reason than space", async () => {
  const { disks, failures, clock, publish } = await cluster([99 * MIB], { cleanEveryMs: 100 });
  disks[0].onOperation = ({ operation, path }) => {
    if (operation === "sync" && path.endsWith(".segment"))
      throw new FileSystemError("io-error", path, "the disk failed");
  };
  await publish("logs");
  await clock.advance(200);
  expect(failures).toMatchObject([{ code: "io-error" }]);
});

it("takes half a MiB of reserve for a small queue", async () => {
  const { disks } = await cluster([99 * MIB]);
  expect(disks[0].usedBytes).toBeLessThan(600 * KIB);
});
