import {
  createKey,
  EncryptedFileSystem,
  encryptedObjects,
  KeyDirectory,
} from "@quorate/encryption";
import { recoverRaft } from "@quorate/raft";
import { systemClock } from "@quorate/runtime";
import { freePort } from "@quorate/servers";
import * as fc from "fast-check";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { Archive } from "../src/archive/index.ts";
import { connectKv, KvStateMachine, startKvNode } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";
import { nextRevision } from "../src/next-revision.ts";
import { MemoryObjects } from "./archive/memory-objects.ts";
import { put, run } from "./machine.ts";

const NOW_MS = Date.UTC(2027, 0);

async function newStore(options = {}, wallTime = () => Date.now()) {
  const clock = Object.create(systemClock, { wallTime: { value: wallTime } });
  const store = await startLocalKv(options, { clock });
  onTestFinished(() => store.stop());
  return Object.assign(await store.client(), { machine: store.machine });
}

async function scratch(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "store-id-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

describe("a store", () => {
  it("has one ID, new histories and rising revisions after any restores, and its archive refuses all others", async () => {
    const step = fc.record({
      source: fc.constantFrom("archive", "first part", "first file", "nothing"),
      isCompacted: fc.boolean(),
      isBackedUp: fc.boolean(),
    });
    const property = fc.asyncProperty(fc.array(step, { maxLength: 5 }), async (steps) => {
      let nowMs = NOW_MS;
      const archive = new Archive({ objects: new MemoryObjects() });
      const original = await newStore();
      let { revision: highest } = (await original.put("order", "soup")).result;
      await archive.create(original);
      const first = await archive.locate();
      const file = await Array.fromAsync(await original.exportFrom(0));
      const histories = new Set([original.history]);
      for (const [at, { source, isCompacted, isBackedUp }] of steps.entries()) {
        nowMs++;
        const kv = await newStore({}, () => nowMs);
        if (source === "first file") await kv.importFrom([ReadableStream.from(file)]);
        else if (source !== "nothing") await archive.restore(kv, source === "archive" ? {} : first);
        const { revision } = (await kv.put("order", "soup")).result;
        if (isCompacted) await kv.advanceRevision(revision + 10);
        expect(histories.add(kv.history).size).toBe(at + 2);
        if (source === "nothing") {
          await expect(archive.create(kv)).rejects.toThrow(
            new RegExp(`${kv.storeId}.*${original.storeId}`),
          );
          continue;
        }
        expect([kv.storeId, revision > highest]).toEqual([original.storeId, true]);
        highest = kv.machine.revision;
        if (isBackedUp) await archive.create(kv);
      }
      expect((await archive.parts()).at(-1)!.storeId).toBe(original.storeId);
    });
    await fc.assert(property, { numRuns: 25, seed: 1 });
  });

  it("gets the ID that an archive has adopted, also from its earlier parts", async () => {
    const archive = new Archive({ objects: new MemoryObjects() });
    const [kv, restored] = [await newStore(), await newStore()];
    await kv.put("order", "soup");
    const { part } = await archive.create(kv.machine);
    await kv.put("order", "rice");
    expect(part!.storeId).toBeUndefined();
    expect(await archive.create(kv)).toMatchObject({
      fullSince: undefined,
      part: { storeId: kv.storeId },
    });
    await archive.restore(restored, { revision: 2 });
    expect(restored.storeId).toBe(kv.storeId);
  });

  it.each([
    { history: "restored and recovered", storeId: "shop", era: 7, revision: 50 },
    { history: "recovered", storeId: undefined, era: 7, revision: 50 },
    { history: "restored", storeId: "shop", era: 0, revision: 90 },
  ])(
    "that was $history keeps its ID and era in snapshots, and advances once per era",
    async ({ storeId, era, revision }) => {
      const [machine, copy] = [new KvStateMachine(), new KvStateMachine()];
      run(machine, { kind: "advance-revision", revision: 50, storeId, era });
      await copy.restore(machine.snapshot());
      run(copy, { kind: "advance-revision", revision: 90, era: 7 });
      expect([copy.restoredId, copy.era, copy.revision]).toEqual([storeId, 7, revision]);
    },
  );

  it("issues no revision again after it was recovered from a survivor that was behind", async () => {
    const directory = await scratch();
    const peers = [
      `127.0.0.1:${await freePort()}`,
      `127.0.0.1:${await freePort()}`,
      `127.0.0.1:${await freePort()}`,
    ];
    const start = (at: number) =>
      startKvNode({ directory: join(directory, `${at}`), listen: peers[at]!, peers });
    const nodes = await Promise.all([0, 1, 2].map(start));
    await using kv = await connectKv({ nodes: peers, timeoutMs: 60_000 });
    await kv.put("order", "soup");
    await nodes[0]!.log.read(() => {}, { timeoutMs: 60_000 });
    await nodes[0]!.stop();
    await kv.put("order", "lost");
    const { revision: lost } = (await kv.put("order", "lost")).result;
    const { storeId, history } = kv;
    await Promise.all(nodes.slice(1).map((node) => node.stop()));

    await recoverRaft({ directory: join(directory, "0"), nodeId: peers[0]! });
    const revisions = [];
    for (let starts = 0; starts < 2; starts++) {
      await using survivor = await start(0);
      await using client = await connectKv({ nodes: [survivor.address], timeoutMs: 60_000 });
      revisions.push((await client.put("order", "rice")).result.revision);
      expect([client.storeId, client.history === history]).toEqual([storeId, false]);
    }
    expect(revisions[0]).toBeGreaterThan(lost);
    expect(revisions[1]).toBe(revisions[0] + 1);
  });

  it("is not restored in part if the backup exceeds its quota", async () => {
    const backup = new KvStateMachine();
    for (const key of "abc") run(backup, put(key, "x".repeat(700_000)));
    const kv = await newStore({ quotaBytes: 2_000_000 });
    await expect(kv.importFrom([backup.exportFrom(0)])).rejects.toThrow(
      /needs 2100195 bytes.* 2000000/,
    );
    await kv.configure({ quotaBytes: 2_100_195 });
    await kv.importFrom([backup.exportFrom(0)]);
    expect(kv.machine.size).toBe(3);
  });

  it("that is encrypted is backed up only with keys, or with plaintext: true", async () => {
    const directory = await scratch();
    await createKey(join(directory, "keys"));
    const keys = await KeyDirectory.open(join(directory, "keys"));
    const options = { directory: join(directory, "data"), listen: "127.0.0.1:0" };
    await using node = await startKvNode(options, {
      fileSystem: new EncryptedFileSystem({ keys }),
    });
    await using kv = await connectKv({ nodes: [node.address], timeoutMs: 60_000 });
    const objects = new MemoryObjects();
    await expect(new Archive({ objects }).create(kv)).rejects.toThrow("its backup would not be");
    expect(objects.contents.size).toBe(0);
    await new Archive({ objects, store: "plain", plaintext: true }).create(kv);
    await new Archive({ objects: encryptedObjects(objects, { keys }) }).create(kv);
    expect(objects.contents.size).toBe(2);
  });
});

it("the next revision is higher and leaves room for writes, whatever the clock shows", async () => {
  const property = fc.property(
    fc.integer({ min: 0, max: 2 ** 47 }),
    fc.double({ min: -9e15, max: 9e15, noNaN: true }),
    (highest, nowMs) => {
      const next = nextRevision(highest, nowMs);
      expect([Number.isSafeInteger(next), next > highest, next < 3 * 2 ** 46]).toEqual([
        true,
        true,
        true,
      ]);
    },
  );
  await fc.assert(property, { seed: 1 });
});
