import { createEntry, Entries, type Entry, LOG_START } from "@quorate/replication/internal";
import { integerBetween, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { loseParts } from "@quorate/test-kit/ledger";
import { crashAtEachStep } from "@quorate/test-kit/log-cases";
import { openWal } from "@quorate/wal";
import { expect, it } from "vitest";
import { ZabDisk } from "../sim/zab-disk.ts";
import { Write } from "../src/core/history.ts";
import type { Zxid } from "../src/core/message.ts";
import { recoverZab } from "../src/index.ts";
import { ZabStorage, type ZabStorageOptions } from "../src/storage/zab-storage.ts";

const N1 = { directory: "/n1", nodeId: "n1", voters: ["n1", "n2", "n3"], segmentBytes: 1_024 };

function open(disk: MemoryFileSystem, options: Partial<ZabStorageOptions> = {}): ZabStorage {
  return new ZabStorage({ ...N1, ...options }, disk, seededRandom("wal"));
}

async function loaded(disk: MemoryFileSystem, options: Partial<ZabStorageOptions> = {}) {
  const storage = open(disk, options);
  try {
    return await storage.load();
  } finally {
    await storage.close();
  }
}

function entriesOf(epoch: number, ...texts: string[]): Entry[] {
  return texts.map((text) => createEntry(epoch, "command", Buffer.from(text)));
}

function write(epoch: number, after: Zxid, entries: Entry[], currentEpoch = epoch): Write {
  return new Write({
    sequence: 1,
    acceptedEpoch: epoch,
    after,
    isReplaced: false,
    entries: Entries.of(entries),
    currentEpoch,
  });
}

async function diskWith(...writes: Write[]): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  const storage = open(disk);
  await storage.load();
  for (const each of writes) await storage.persist(each);
  await storage.close();
  return disk;
}

async function* noState(): AsyncGenerator<Uint8Array> {}

it.each([1, 2, 3, 4, 5])(
  "matches a model through truncations, snapshots and restarts, seed %i",
  async (seed) => {
    const random = seededRandom(seed);
    const disk = new MemoryFileSystem();
    const model = new ZabDisk("n1", { nodes: 1, voters: 1, durableMachines: false });
    let storage = open(disk);
    await storage.load();
    const persist = (each: Write): Promise<unknown> => {
      model.complete(each);
      return storage.persist(each);
    };
    const snapshotAt = (zxid: Zxid): Promise<void> => {
      model.storeSnapshot(zxid, undefined);
      return storage.snapshots.save(zxid, noState());
    };
    for (let step = 0; step < 200; step++) {
      const { log, snapshot, acceptedEpoch, currentEpoch } = model;
      const index = integerBetween(random, snapshot.index, log.lastIndex);
      const zxid = { index, term: log.termAt(index)! };
      const choice = random.next();
      if (choice < 0.5) {
        const epoch = Math.max(1, acceptedEpoch);
        await persist(write(epoch, log.last, entriesOf(epoch, `${step}`, "x".repeat(step))));
      } else if (choice < 0.7) {
        await persist(write(acceptedEpoch + 1, zxid, [], currentEpoch));
      } else if (choice < 0.85 && index > snapshot.index) {
        await snapshotAt(zxid);
        await storage.compact(random.next() < 0.5 ? zxid : snapshot);
      } else if (choice < 0.9) {
        const received = { index: index + 1, term: acceptedEpoch + 1 };
        await persist(write(received.term, log.last, [], currentEpoch));
        await snapshotAt(received);
        await persist(write(received.term, received, [], currentEpoch));
      } else {
        await storage.close();
        storage = open(disk);
        const found = await storage.load();
        expect(found).toMatchObject({ acceptedEpoch, currentEpoch, snapshot });
        expect(found.log.last).toEqual(log.last);
        expect(Array.from(found.log.slice(snapshot.index + 1))).toEqual(
          log.slice(snapshot.index + 1),
        );
      }
      const first = model.snapshot.index + 1;
      if (first > log.lastIndex) continue;
      expect(await storage.read(first, log.lastIndex)).toEqual(log.slice(first));
    }
    await storage.close();
    expect((await disk.list("/n1/log")).length).toBeLessThan(15);
  },
);

it("a crash within a write never leaves the new current epoch without its whole history", async () => {
  const initial = [...entriesOf(1, "a"), ...entriesOf(2, "b", "c")];
  const disk = await diskWith(
    write(1, LOG_START, entriesOf(1, "a", "void")),
    write(3, { index: 1, term: 1 }, initial.slice(1)),
  );
  const states: string[] = [];
  for (let lost = 0; lost <= 4; lost++) {
    const { acceptedEpoch, currentEpoch, log } = await loaded(disk);
    states.unshift(
      `${acceptedEpoch} ${currentEpoch} ${Array.from(log.slice(1))
        .map(({ term }) => term)
        .join()}`,
    );
    await using wal = await openWal({ directory: "/n1/log" }, { fileSystem: disk });
    await wal.truncateAfter(wal.lastIndex - 1);
  }
  expect(states).toEqual(["1 1 1,1", "3 1 1", "3 1 1,2", "3 1 1,2,2", "3 3 1,2,2"]);
});

it("a snapshot that was stored just before a crash replaces a log that does not contain it", async () => {
  const disk = await diskWith(write(3, LOG_START, entriesOf(1, "a", "b", "c")));
  const storage = open(disk);
  await storage.load();
  await storage.snapshots.save({ index: 2, term: 2 }, noState());
  await storage.close();
  expect((await loaded(disk)).log.last).toEqual({ index: 2, term: 2 });
});

it("rejects the directory of another node or other voters, and a snapshot without its log", async () => {
  const disk = await diskWith(write(1, LOG_START, entriesOf(1, "a")));
  await expect(loaded(disk, { nodeId: "n2" })).rejects.toThrow(
    "has the data of node n1, not of n2",
  );
  await expect(loaded(disk, { voters: ["n1"] })).rejects.toMatchObject({ code: "wrong-directory" });
  const other = open(disk, { directory: "/other" });
  await other.snapshots.load();
  await other.snapshots.save({ index: 1, term: 1 }, noState());
  await expect(other.load()).rejects.toMatchObject({ code: "damaged" });
});

it.each([
  ["is missing", "damaged"],
  ["is another one", "wrong-directory"],
])("a node whose log %s does not start", async (fault, code) => {
  const disk = await diskWith(write(1, LOG_START, entriesOf(1, "a")));
  await loseParts(disk, "/n1", ["log"]);
  if (fault === "is another one")
    await (await openWal({ directory: "/n1/log" }, { fileSystem: disk })).close();
  await expect(loaded(disk)).rejects.toMatchObject({ code });
});

it("a received snapshot frees the entries that it replaces", async () => {
  const disk = new MemoryFileSystem();
  const storage = open(disk);
  await storage.load();
  let last = LOG_START;
  for (let round = 1; round <= 20; round++) {
    await storage.persist(write(1, last, entriesOf(1, "x".repeat(900))));
    last = { index: 10 * round, term: 1 };
    await storage.snapshots.save(last, noState());
    await storage.persist(
      new Write({
        sequence: 1,
        acceptedEpoch: 1,
        after: last,
        isReplaced: true,
        entries: Entries.NONE,
        currentEpoch: 1,
      }),
    );
  }
  await storage.close();
  expect((await disk.list("/n1/log")).length).toBeLessThan(5);
  expect((await loaded(disk)).log.last).toEqual(last);
});

it("recoverZab leaves the old state or the new one after a crash at any step", async () => {
  await crashAtEachStep(
    () => diskWith(write(2, LOG_START, entriesOf(2, "a", "b"))),
    (fileSystem) => recoverZab({ directory: "/n1", nodeId: "n1" }, { fileSystem }),
    async (disk) => {
      const { log, acceptedEpoch, currentEpoch } = await loaded(disk);
      expect(Array.from(log.slice(1, 2))).toEqual(entriesOf(2, "a", "b"));
      expect([acceptedEpoch, currentEpoch]).toEqual([log.last.term, log.last.term]);
      return log.configured?.configuration.ids.join() === "n1";
    },
  );
});

it("a snapshot that overtakes the write of its epoch is not taken for a recovery", async () => {
  const disk = await diskWith(write(1, LOG_START, entriesOf(1, "a")));
  const storage = open(disk);
  await storage.load();
  await storage.storageIds.note("n2", 7);
  await storage.snapshots.save({ index: 5, term: 2 }, noState());
  await storage.close();
  const restarted = open(disk);
  expect(await restarted.load()).toMatchObject({ acceptedEpoch: 1, currentEpoch: 1 });
  expect(restarted.storageIds.known.get("n2")).toBe(7);
  await restarted.close();
});
