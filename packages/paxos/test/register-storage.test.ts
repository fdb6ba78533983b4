import { setImmediate } from "node:timers/promises";
import { FileSystemError, integerBetween, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { subsetsOf } from "@quorate/test-kit/ledger";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { NO_BALLOT } from "../src/core/ballot.ts";
import { Write } from "../src/core/persistence.ts";
import type { RegisterRecord } from "../src/register/core/register-record.ts";
import type { KeyPage } from "../src/register/storage/register-storage.ts";
import { KeyHasher, type KeyHash } from "../src/register/storage/key-hash.ts";
import { LogRegisterStorage } from "../src/register/storage/log-register-storage.ts";
import { PlaceIndex } from "../src/register/storage/place-index.ts";

const BASE = { directory: "/data", nodeId: "n1", members: ["n1", "n2", "n3"] };

async function opened(disk: MemoryFileSystem, bootstrap = false, options = {}) {
  const all = { ...BASE, segmentBytes: 4_096, slackRecords: 20, bootstrap, ...options };
  const storage = new LogRegisterStorage(all, disk, seededRandom("storage"));
  return { storage, loaded: await storage.load() };
}

function record(key: string, round: number, value: string | undefined): RegisterRecord {
  const ballot = { round, node: "n2", incarnation: 5 };
  const marks = [{ incarnation: 5, sequence: round }];
  const bytes = value === undefined ? undefined : new TextEncoder().encode(value);
  const accepted = { ballot, value: { value: bytes, marks, forgotten: 0 } };
  return { kind: "key", key, state: { promised: ballot, accepted } };
}

async function valueOf(storage: LogRegisterStorage, key: string): Promise<string | undefined> {
  const value = (await storage.read(key))?.accepted?.value.value;
  return value && new TextDecoder().decode(value);
}

async function allKeys(storage: LogRegisterStorage): Promise<string[]> {
  const keys = new Set<string>();
  for (let cursor: number | undefined = 0; cursor !== undefined;) {
    const page: Awaited<ReturnType<typeof storage.keys>> = await storage.keys(cursor);
    for (const key of page.keys) keys.add(key);
    cursor = page.next;
  }
  return [...keys].toSorted();
}

/** One process's view of a disk. After `end`, that process can no longer access it. */
function mounted(disk: MemoryFileSystem): { fileSystem: MemoryFileSystem; end: () => void } {
  let hasEnded = false;
  const fileSystem = new Proxy(disk, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== "function") return value;
      return (...args: unknown[]): unknown =>
        hasEnded
          ? new Promise(() => {})
          : (value as (...all: unknown[]) => unknown).apply(target, args);
    },
  });
  return { fileSystem, end: () => (hasEnded = true) };
}

describe("LogRegisterStorage", () => {
  it("has every key, fails as damaged, or does not vote after losing any of its files", async () => {
    const keys = ["a", "b", "c"];
    const filled = async (): Promise<MemoryFileSystem> => {
      const disk = new MemoryFileSystem();
      const { storage } = await opened(disk, true);
      for (const [at, key] of keys.entries()) {
        await storage.persist(new Write(at + 1, [record(key, 1, key.repeat(3_000))]));
      }
      await storage.close();
      return disk;
    };
    const outcomeOf = async (disk: MemoryFileSystem): Promise<string> => {
      const { storage, loaded } = await opened(disk);
      const found = await allKeys(storage);
      await storage.close();
      if (found.length === keys.length) return "complete";
      return loaded.identity.votes ? "votes without its keys" : "no vote";
    };
    const outcomes = new Set<string>();
    for (const lost of subsetsOf(await (await filled()).list("/data"))) {
      const disk = await filled();
      for (const name of lost) await disk.remove(`/data/${name}`);
      outcomes.add(await outcomeOf(disk).catch(({ code }: { code: string }) => code));
    }
    expect([...outcomes].toSorted()).toEqual(["complete", "damaged", "no vote"]);
  });

  it("behaves like a map whose persisted writes survive any sequence of crashes", async () => {
    const step = fc.record({
      key: fc.integer({ min: 0, max: 12 }).map((number) => `k${number}`),
      value: fc.option(fc.string({ maxLength: 200 }), { nil: undefined }),
      isForgotten: fc.boolean(),
      crash: fc.integer({ min: 0, max: 40 }).map((dice) => dice === 0),
    });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 150 }), async (steps) => {
        const disk = new MemoryFileSystem();
        let mount = mounted(disk);
        let { storage } = await opened(mount.fileSystem, true);
        const naive = new Map<string, string | undefined>();
        let sequence = 0;
        for (const { key, value, isForgotten, crash } of steps) {
          const written: RegisterRecord = isForgotten
            ? { kind: "key", key, state: undefined }
            : record(key, ++sequence, value);
          await storage.persist(new Write(++sequence, [record(key, ++sequence, "x"), written]));
          if (isForgotten) naive.delete(key);
          else naive.set(key, value);
          if (crash) {
            mount.end();
            disk.crash();
            mount = mounted(disk);
            ({ storage } = await opened(mount.fileSystem));
          }
        }
        expect(await allKeys(storage)).toEqual([...naive.keys()].toSorted());
        for (const [key, value] of naive) expect(await valueOf(storage, key)).toBe(value);
        expect(storage.metrics().keys).toBe(naive.size);
        await storage.close();
      }),
      { numRuns: 20, endOnFailure: true },
    );
  });

  it("concurrent writes take effect in order while the log is being cleaned", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, true);
    const random = seededRandom("writes");
    const last = new Map<string, string>();
    const under: Promise<unknown>[] = [];
    for (let at = 1; at <= 2_000; at++) {
      const key = `k${integerBetween(random, 0, 9)}`;
      last.set(key, `${at}`);
      under.push(storage.persist(new Write(at, [record(key, at, `${at}`)])));
      if (at % 7 === 0) await Promise.all(under.splice(0));
    }
    await Promise.all(under);
    for (const [key, value] of last) expect(await valueOf(storage, key)).toBe(value);
    // Cleaning keeps up with sequential writes.
    for (let at = 2_001; at <= 2_200; at++) {
      await storage.persist(new Write(at, [record("k0", at, `${at}`)]));
    }
    last.set("k0", "2200");
    expect(storage.metrics().records).toBeLessThan(400);
    disk.crash();
    const again = await opened(disk);
    for (const [key, value] of last) expect(await valueOf(again.storage, key)).toBe(value);
    await again.storage.close();
  });

  it("a write of several batches is complete even if cleaning starts before it is durable", async () => {
    const { storage } = await opened(new MemoryFileSystem(), true);
    for (let round = 1; round <= 20; round++) {
      const large = Array.from({ length: 60 }, (_, at) =>
        record(`k${at}`, round, `${round}`.padEnd(200)),
      );
      // The small write becomes durable with the large one's first batch, and starts the cleaner.
      await Promise.all([
        storage.persist(new Write(round, [record("small", round, `${round}`)])),
        storage.persist(new Write(round, large)),
      ]);
      for (let at = 0; at < 60; at++) {
        expect(await valueOf(storage, `k${at}`)).toBe(`${round}`.padEnd(200));
      }
    }
    await storage.close();
  });

  it("the space of replaced and removed keys is reclaimed", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, true);
    for (let at = 1; at <= 500; at++) {
      await storage.persist(new Write(at, [record(`k${at}`, at, "x".repeat(100))]));
      await storage.persist(new Write(at, [{ kind: "key", key: `k${at}`, state: undefined }]));
    }
    await storage.close();
    const sizes = (await disk.list("/data")).map((name) => disk.file(`/data/${name}`).size);
    expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThan(40_000);
    const again = await opened(disk);
    expect(await allKeys(again.storage)).toEqual([]);
    await again.storage.close();
  });

  it("the identity, the configuration and the fence survive cleaning", async () => {
    const disk = new MemoryFileSystem();
    const first = await opened(disk, true);
    const members = [{ node: "n4", storageId: 7, joined: 2 }];
    const config = { epoch: 3, members, next: undefined, forgotten: NO_BALLOT };
    const ballot = { round: 9, node: "n2", incarnation: 5 };
    const write = new Write<RegisterRecord>(1, [
      { kind: "config", config },
      { kind: "forgotten", ballot },
    ]);
    await first.storage.persist(write);
    for (let at = 2; at <= 500; at++) {
      await first.storage.persist(new Write(at, [record("k", at, "x")]));
    }
    disk.crash();
    const { storage, loaded } = await opened(disk);
    expect(loaded).toMatchObject({ config, forgotten: ballot });
    expect(loaded.identity.storageId).toBe(first.loaded.identity.storageId);
    expect(loaded.identity.incarnation).toBe(first.loaded.identity.incarnation + 1);
    expect(loaded.identity.votes).toBe(true);
    await storage.close();
  });

  it("cleaning never brings back metadata that a concurrent write replaces", async () => {
    for (let writes = 15; writes < 35; writes++) {
      const disk = new MemoryFileSystem();
      const first = await opened(disk, true);
      for (let at = 1; at < writes; at++) {
        await first.storage.persist(new Write(at, [record("k", at, "x")]));
      }
      disk.onOperation = ({ operation }) =>
        operation === "writeDurably" ? setImmediate() : undefined;
      const config = { ...first.loaded.config, epoch: 1 };
      await first.storage.persist(new Write(writes, [{ kind: "config", config }]));
      await first.storage.close();
      const { storage, loaded } = await opened(disk);
      expect(loaded.config.epoch).toBe(1);
      await storage.close();
    }
  });

  it("a reset removes all earlier keys, also across cleaning and a crash", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, true);
    for (let at = 1; at <= 100; at++) {
      await storage.persist(new Write(at, [record(`k${at % 10}`, at, "old")]));
    }
    const reset: RegisterRecord[] = [
      record("k1", 1, "old"),
      { kind: "reset" },
      record("k2", 2, "new"),
    ];
    const under = [storage.persist(new Write(101, [record("k3", 3, "old")]))];
    under.push(storage.persist(new Write(102, reset)));
    await Promise.all(under);
    expect(await allKeys(storage)).toEqual(["k2"]);
    for (let at = 103; at <= 200; at++) {
      await storage.persist(new Write(at, [record("k2", at, "new")]));
    }
    disk.crash();
    const again = await opened(disk);
    expect(await allKeys(again.storage)).toEqual(["k2"]);
    await again.storage.close();
  });

  it("a scan ends and lists every key, whatever is written, cleaned or restarted between pages", async () => {
    const keys = Array.from({ length: 40 }, (_, at) => `k${at}`);
    const scenario = fc.record({
      maxBytes: fc.constantFrom(1, 300, 3_000),
      busy: fc.subarray(keys),
      interruptedAt: fc.nat(5),
      interruption: fc.constantFrom("none", "restart", "other scans"),
    });
    const property = fc.property(
      scenario,
      async ({ maxBytes, busy, interruptedAt, interruption }) => {
        const disk = new MemoryFileSystem();
        let { storage } = await opened(disk, true);
        const write = (some: string[]) =>
          storage.persist(
            new Write(
              1,
              some.map((key) => record(key, 1, "x")),
            ),
          );
        await write(keys);
        const listed: string[] = [];
        for (let cursor: number | undefined = 0, pages = 0; cursor !== undefined; pages++) {
          expect(pages).toBeLessThan(2 * keys.length);
          const writing = write([...busy, `new${pages}`]);
          const page: KeyPage = await storage.keys(cursor, maxBytes);
          await writing;
          listed.push(...page.keys);
          cursor = page.next;
          if (pages !== interruptedAt || interruption === "none") continue;
          if (interruption === "restart") {
            await storage.close();
            storage = new LogRegisterStorage(
              { ...BASE, segmentBytes: 4_096 },
              disk,
              seededRandom("other hashes"),
            );
            await storage.load();
          }
          for (let left = interruption === "restart" ? 1 : 10; left > 0; left--)
            await storage.keys(0, 1);
        }
        expect(listed).toEqual(expect.arrayContaining(keys));
        await storage.close();
      },
    );
    await fc.assert(property, { numRuns: 20 });
  });

  it("load reports keys without a value", async () => {
    const disk = new MemoryFileSystem();
    const first = await opened(disk, true);
    await first.storage.persist(new Write(1, [record("a", 1, undefined), record("b", 2, "x")]));
    await first.storage.persist(new Write(2, [record("c", 3, undefined), record("c", 4, "x")]));
    await first.storage.close();
    const { storage, loaded } = await opened(disk);
    expect(loaded.empty).toEqual(["a"]);
    await storage.close();
  });

  it("load reports 10,000 keys without a value, and the next load reports the rest", async () => {
    const disk = new MemoryFileSystem();
    const open = () => opened(disk, true, { segmentBytes: 2 ** 22, slackRecords: 50_000 });
    let { storage, loaded } = await open();
    let records = Array.from({ length: 10_005 }, (_, at) => record(`k${at}`, 1, undefined));
    for (const reported of [10_000, 5]) {
      await storage.persist(new Write(1, records));
      await storage.close();
      ({ storage, loaded } = await open());
      expect(loaded.empty.length).toBe(reported);
      records = loaded.empty.map((key) => ({ kind: "key", key, state: undefined }));
    }
    await storage.close();
  });

  it("an empty directory without bootstrap has no vote, and another node's is rejected", async () => {
    const disk = new MemoryFileSystem();
    const { storage, loaded } = await opened(disk);
    expect(loaded.identity.votes).toBe(false);
    await storage.close();
    await expect(opened(disk, true, { nodeId: "n2" })).rejects.toMatchObject({
      code: "wrong-directory",
    });
  });

  it("a flipped bit in a record is detected on read or at startup", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, true);
    const value = "noodles".repeat(50);
    await storage.persist(new Write(1, [record("k", 1, value)]));
    const [name] = (await disk.list("/data")).filter((each) => !each.endsWith(".part"));
    const file = disk.file(`/data/${name}`);
    const content = new Uint8Array(file.size);
    file.read(content, 0);
    const at = Buffer.from(content).indexOf(value) + 100;
    file.flipBit(at, 3);
    await expect(storage.read("k")).rejects.toMatchObject({ code: "damaged" });
    await storage.close();
    await expect(opened(disk)).rejects.toMatchObject({ code: "damaged" });
  });

  it("a failed write is reported, and all later writes fail", async () => {
    const disk = new MemoryFileSystem();
    const { storage } = await opened(disk, true);
    disk.onOperation = ({ operation }) => {
      if (operation === "sync") throw new FileSystemError("io-error", "/data", "gone");
    };
    await expect(storage.persist(new Write(1, [record("k", 1, "x")]))).rejects.toThrow(
      /write failed/,
    );
    disk.onOperation = () => {};
    await expect(storage.persist(new Write(2, [record("k", 2, "x")]))).rejects.toThrow(
      /write failed/,
    );
  });
});

describe("PlaceIndex", () => {
  it("behaves like a map, including collisions and deletions", async () => {
    // Few home slots, so that probe sequences are long and wrap around.
    const hash = fc.record({ high: fc.nat(3), low: fc.constantFrom(0, 1, 2, 1_022, 1_023, 2_047) });
    const step = fc.record({ hash, place: fc.option(fc.nat(), { nil: undefined }) });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
        const index = new PlaceIndex();
        const naive = new Map<string, number>();
        const name = ({ high, low }: KeyHash): string => `${high}/${low}`;
        for (const each of steps) {
          if (each.place === undefined) {
            index.delete(each.hash);
            naive.delete(name(each.hash));
          } else {
            index.set(each.hash, each.place, each.place % 1_000);
            naive.set(name(each.hash), each.place);
          }
          for (const { hash: asked } of steps)
            expect(index.get(asked)).toBe(naive.get(name(asked)));
        }
        expect(index.size).toBe(naive.size);
        expect(index.recordBytes).toBe(
          [...naive.values()].reduce((sum, at) => sum + (at % 1_000), 0),
        );
      }),
      { numRuns: 30 },
    );
  });

  it("takes 27 to 53 bytes per key for a million keys, without hash collisions", () => {
    const hasher = new KeyHasher({ high: 123, low: 456 });
    const index = new PlaceIndex();
    for (let key = 0; key < 1_000_000; key++) index.set(hasher.hash(`order/${key}`), key, 7);
    expect(index.size).toBe(1_000_000);
    index.delete(hasher.hash("order/1"));
    expect(index.recordBytes).toBe(7 * 999_999);
    expect(index.bytes / index.size).toBeLessThan(43);
    for (let key = 0; key < 1_000_000; key += 997) {
      expect(index.get(hasher.hash(`order/${key}`))).toBe(key);
    }
  });
});

it("the log's size follows the live bytes through overwrites, deletions and restarts", async () => {
  const change = fc.tuple(fc.nat(4), fc.constantFrom(0, 10, 20_000), fc.boolean());
  const property = fc.property(fc.array(change, { minLength: 20 }), async (changes) => {
    const disk = new MemoryFileSystem();
    const open = async () => (await opened(disk, false, { slackRecords: 50_000 })).storage;
    let storage = await open();
    const sizes = [0, 0, 0, 0, 0];
    for (const [at, size, restarts] of changes) {
      const key = `k${at}`;
      const next = size ? record(key, 1, "x".repeat(size)) : { kind: "key", key, state: undefined };
      await storage.persist(new Write(1, [next]));
      await setImmediate();
      sizes[at] = size;
      const stored = await Promise.all(sizes.map((_, each) => valueOf(storage, `k${each}`)));
      expect(stored.map((value) => value?.length ?? 0)).toEqual(sizes);
      const files = (await disk.list("/data")).map((name) => disk.file(`/data/${name}`).size);
      const [bytes, live] = [files, sizes].map((all) => all.reduce((sum, each) => sum + each));
      expect(bytes).toBeLessThan(2 * live + 50_000);
      if (restarts) storage = await storage.close().then(open);
    }
    await storage.close();
  });
  await fc.assert(property, { numRuns: 10, endOnFailure: true });
});
