import { createEntry, Entries, type Entry } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Ballot } from "../src/index.ts";
import { Write } from "../src/core/persistence.ts";
import type { LogRecord } from "../src/log/core/log-record.ts";
import { LogWalStorage } from "../src/log/index.ts";
import type { RecoveredNode } from "../src/log/storage/paxos-log-storage.ts";

const NODE = {
  directory: "/data/n1",
  nodeId: "n1",
  voters: ["n1", "n2", "n3"],
  window: 8,
  bootstrap: true,
};
const LOW: Ballot = { round: 1, node: "n2", incarnation: 5 };
const HIGH: Ballot = { round: 2, node: "n1", incarnation: 9 };

interface Opened {
  readonly storage: LogWalStorage;
  readonly found: RecoveredNode;
  /** The accepted slots, as "slot:round:text". */
  readonly accepted: readonly string[];
}

async function opened(disk: MemoryFileSystem, options: object = {}): Promise<Opened> {
  const storage = new LogWalStorage({ ...NODE, ...options }, disk, seededRandom("wal"));
  const found = await storage.load();
  return { storage, found, accepted: shown(found) };
}

function shown({ log }: RecoveredNode): readonly string[] {
  return log
    .accepted(1)
    .map(({ slot, ballot, entry }) => `${slot}:${ballot.round}:${textOf(entry)}`);
}

function textOf({ record }: Entry): string {
  return new TextDecoder().decode(record.subarray(7));
}

function entries(...texts: string[]): Entry[] {
  return texts.map((text) => createEntry(1, "command", new TextEncoder().encode(text)));
}

let sequence = 0;

function write(...records: LogRecord[]): Write<LogRecord> {
  return new Write(++sequence, records);
}

function accepted(ballot: Ballot, first: number, texts: string[], decided = 0): LogRecord {
  return { kind: "accepted", ballot, first, entries: Entries.of(entries(...texts)), decided };
}

function promised(ballot: Ballot, decided = 0): LogRecord {
  return { kind: "state", promised: ballot, decided, configurations: [] };
}

async function* chunks(text: string): AsyncIterable<Uint8Array> {
  yield new TextEncoder().encode(text);
}

describe("LogWalStorage", () => {
  it("keeps persisted records across a crash", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk);
    await storage.persist(write(promised(LOW), accepted(LOW, 1, ["a", "b"])));
    await storage.persist(write(promised(HIGH)));
    disk.crash();
    const again = await opened(disk);
    expect(again.found.promised).toEqual(HIGH);
    expect(again.accepted).toEqual(["1:1:a", "2:1:b"]);
  });

  it("keeps learners and a contested round across restarts", async () => {
    const disk = new MemoryFileSystem();
    const configurations = [{ index: 1, voters: [{ node: "n1", storageId: 7 }], learners: ["n4"] }];
    const state = { promised: HIGH, decided: 0, configurations, contestedRound: HIGH.round };
    await (await opened(disk)).storage.persist(write({ kind: "state", ...state }));
    for (let restarts = 0; restarts < 2; restarts++) {
      disk.crash();
      expect((await opened(disk)).found).toMatchObject(state);
    }
  });

  it("treats an accepted ballot as promised", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk);
    await storage.persist(write(promised(LOW), accepted(HIGH, 1, ["a"])));
    disk.crash();
    expect((await opened(disk)).found.promised).toEqual(HIGH);
  });

  it("replaces earlier entries with later ones, and preserves gaps", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk);
    await storage.persist(write(accepted(LOW, 1, ["a", "b", "c"]), accepted(LOW, 5, ["e"])));
    await storage.persist(write(accepted(HIGH, 2, ["B"])));
    disk.crash();
    expect((await opened(disk)).accepted).toEqual(["1:1:a", "2:2:B", "3:1:c", "5:1:e"]);
  });

  it("keeps the storage ID and increments the incarnation at each start", async () => {
    const disk = new MemoryFileSystem();
    const first = (await opened(disk)).found.identity;
    disk.crash();
    const second = (await opened(disk)).found.identity;
    expect(second).toEqual({ ...first, incarnation: first.incarnation + 1 });
  });

  it("gives a wiped disk a new storage ID, and no vote without bootstrap", async () => {
    const first = (await opened(new MemoryFileSystem())).found.identity;
    const storage = new LogWalStorage(
      { ...NODE, bootstrap: false },
      new MemoryFileSystem(),
      seededRandom("another"),
    );
    const { identity } = await storage.load();
    expect(first.votes).toBe(true);
    expect(identity.votes).toBe(false);
    expect(identity.storageId).not.toBe(first.storageId);
  });

  it("keeps every acknowledged promise after a torn write", async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat({ max: 5 }), async (seed, acknowledged) => {
        const disk = new MemoryFileSystem();
        const { storage } = await opened(disk, { segmentBytes: 4_096 });
        const writes: Promise<unknown>[] = [];
        for (let round = 1; round <= 6; round++) {
          const ballot = { ...LOW, round };
          const done = storage.persist(write(promised(ballot), accepted(ballot, 1, [`v${round}`])));
          if (round <= acknowledged) await done;
          else writes.push(done.catch(() => {}));
        }
        disk.crash(seededRandom(seed));
        await Promise.all(writes);
        const { found, accepted: values } = await opened(disk, { segmentBytes: 4_096 });
        expect(found.promised.round).toBeGreaterThanOrEqual(acknowledged);
        if (acknowledged > 0) {
          expect(Number(values[0]!.split(":")[1])).toBeGreaterThanOrEqual(acknowledged);
          expect(values[0]).toMatch(/^1:(\d):v\1$/);
        }
      }),
      { numRuns: 50 },
    );
  });

  it("reports a corrupt record before the tail, and changes nothing", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk);
    await storage.persist(write(accepted(LOW, 1, ["first"])));
    await storage.persist(write(promised(HIGH)));
    await storage.persist(write(accepted(HIGH, 2, ["second"])));
    await storage.close();
    const [segment] = (await disk.list("/data/n1/log")).map((name) => `/data/n1/log/${name}`);
    const file = disk.file(segment!);
    const content = new Uint8Array(file.size);
    file.read(content, 0);
    const at = Buffer.from(content).indexOf("first");
    file.flipBit(at, 0);
    await expect(opened(disk)).rejects.toMatchObject({ code: "damaged" });
    file.flipBit(at, 0);
    expect((await opened(disk)).accepted).toEqual(["1:1:first", "2:2:second"]);
  });

  it("keeps the promise and later slots when it compacts", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, { segmentBytes: 512 });
    await storage.persist(write(promised(HIGH)));
    for (let slot = 1; slot <= 100; slot++) {
      await storage.persist(write(accepted(LOW, slot, [`value ${slot}`], slot - 1)));
    }
    await storage.snapshots.save({ index: 60, term: 1 }, chunks("state"));
    await storage.compact({ index: 50, term: 1 });
    const segments = await disk.list("/data/n1/log");
    disk.crash();
    const { found, accepted: values } = await opened(disk, { segmentBytes: 512 });
    expect(segments.length).toBeLessThan(60);
    expect(found.promised).toEqual(HIGH);
    expect(found.decided).toBe(99);
    expect(values[0]).toBe("61:1:value 61");
    expect(values).toHaveLength(40);
  });

  it("reads the last accepted entry of each slot until it is compacted", async () => {
    const disk = new MemoryFileSystem();
    const small = { segmentBytes: 512 };
    const { storage } = await opened(disk, small);
    await storage.persist(write(accepted(LOW, 1, ["a", "b", "c", "d"])));
    await storage.persist(write(promised(HIGH), accepted(HIGH, 2, ["B", "C"], 1)));
    await storage.persist(write(accepted(HIGH, 4, ["D", "E", "x".repeat(600)], 3)));
    await storage.persist(write(accepted(HIGH, 7, ["G"], 6)));
    const read = async (from: LogWalStorage, first: number, last: number): Promise<string> =>
      (await from.read(first, last)).map(textOf).join("");
    expect(await read(storage, 1, 5)).toBe("aBCDE");
    expect(await read(storage, 3, 4)).toBe("CD");
    await storage.close();
    const { storage: again } = await opened(disk, small);
    expect(await read(again, 1, 5)).toBe("aBCDE");
    await again.compact({ index: 6, term: 1 });
    expect(await read(again, 5, 7)).toBe("");
    expect(await read(again, 7, 7)).toBe("G");
  });

  it("reports missing decided slots as corruption", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk);
    await storage.persist(write(accepted(LOW, 10, ["j"], 9)));
    disk.crash();
    await expect(opened(disk)).rejects.toMatchObject({ code: "damaged" });
  });

  it("rejects a directory of another node, other voters or another window", async () => {
    const disk = new MemoryFileSystem();
    await opened(disk);
    for (const [options, message] of [
      [{ nodeId: "n2" }, "node n1, not of n2"],
      [{ voters: ["n1", "n4"] }, "n1, n2, n3"],
      [{ window: 9 }, "a window of 8"],
    ] as const) {
      await expect(opened(disk, options)).rejects.toMatchObject({
        code: "wrong-directory",
        message: expect.stringContaining(message),
      });
    }
  });
});
