import { put, scan, utf8, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { integerBetween, seededRandom, systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";
import { encodeRecord, recordKey } from "../src/records.ts";
import { replaced } from "./replaced.ts";

const keyAt = (at) => `order/${String(at).padStart(5, "0")}`;
const isPage = (options) => options?.limit > 1 && !options.keysOnly;

describe("a move", () => {
  let stores;
  let g1;
  let g2;
  let db;
  let admin;

  beforeEach(async () => {
    stores = await Promise.all([startLocalKv(), startLocalKv()]);
    [g1, g2] = await Promise.all(stores.map((store) => store.client()));
    db = createShardedKv({ groups: { g1, g2 } });
    admin = createShardAdmin({ groups: { g1, g2 } });
    await admin.initialize("g1");
    await db.get(keyAt(0)); // Writes are batched only once their range is cached.
  });

  afterEach(() => Promise.all(stores.map((store) => store[Symbol.asyncDispose]())));

  const fill = (from, count, value = "0") =>
    Promise.all(Array.from({ length: count }, (_, at) => db.put(keyAt(from + at), value)));

  async function heldBy(kv) {
    const held = new Map();
    for await (const { key, value } of scan(kv, withPrefix("order/"))) {
      held.set(utf8(key), utf8(value));
    }
    return held;
  }

  /** Moves all keys to g2, and calls `change` before and after each page is read. */
  function moveWhile(change, target = g2) {
    const range = async (keys, options) => {
      if (isPage(options)) await change();
      const page = await g1.range(keys, options);
      if (isPage(options)) await change();
      return page;
    };
    const groups = { g1: replaced(g1, { range }), g2: target };
    return createShardAdmin({ groups }).move(keyAt(0), { to: "g2" });
  }

  it.each([1, 2, 3])(
    "copies every put and delete before, within and after the current page (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      await fill(100, 800);
      const expected = await heldBy(g1);
      let changes = 0;
      const changeOne = () => {
        const key = keyAt(integerBetween(random, 0, 1_000));
        if (random.next() < 0.4) return (expected.delete(key), db.delete(key));
        expected.set(key, `${++changes}`);
        return db.put(key, `${changes}`);
      };
      await moveWhile(async () => {
        for (let count = 0; count < 15; count++) await changeOne();
      });
      expect(changes).toBeGreaterThan(20);
      expect(await heldBy(g2)).toEqual(expected);
      expect((await heldBy(g1)).size).toBe(0);
    },
  );

  it("does not make a scan skip or repeat a key between two pages", async () => {
    await fill(0, 1_200);
    const keys = [];
    for await (const { key } of db.scan(withPrefix("order/"))) {
      if (keys.push(utf8(key)) !== 1) continue;
      await admin.split(keyAt(900));
      await admin.move(keyAt(900), { to: "g2" });
      await fill(990, 20, "1");
    }
    expect(keys).toEqual(Array.from({ length: 1_200 }, (_, at) => keyAt(at)));
  });

  it("is found by a new client that looks up more ranges than one page lists", async () => {
    await fill(0, 110);
    for (let at = 1; at < 110; at++) await admin.split(keyAt(at));
    db = createShardedKv({ groups: { g1, g2 } });
    await Promise.all([admin.move(keyAt(5), { to: "g2" }), fill(0, 110, "1")]);
    const held = new Map([...(await heldBy(g1)), ...(await heldBy(g2))]);
    expect([...held.values()]).toEqual(Array(110).fill("1"));
  });

  it("finishes although ascending keys are inserted faster than they are copied", async () => {
    await fill(0, 300);
    let count = 300;
    const outcome = await moveWhile(async () => {
      if (count < 5_000) await fill(count, 150).then(() => (count += 150));
    });
    expect(outcome).toMatchObject({ kind: "moved", keys: 300 });
    expect(count).toBeLessThan(5_000);
    expect((await heldBy(g2)).size).toBe(count);
  });

  it("copies changes along with the pages instead of deferring them to the end", async () => {
    await fill(0, 6_000);
    let pages = 0;
    let pagesAtChange;
    const transaction = (request) => {
      const isChange = request.success.some(
        ({ value }) => value && utf8(Buffer.from(value)) === "1",
      );
      if (isChange) pagesAtChange ??= pages;
      return g2.transaction(request);
    };
    const change = async () => {
      pages += 0.5;
      if (pages === 2) await fill(0, 10, "1");
    };
    await moveWhile(change, replaced(g2, { transaction }));
    expect(pagesAtChange).toBeLessThan(pages);
  });

  it("reads larger pages if small ones cannot sustain the rate", async () => {
    await fill(0, 3_000);
    let pages = 0;
    // Each page takes 50 ms by this clock, in which 500 keys are due.
    const clock = { now: () => 50 * pages, setTimer: (ms, ring) => systemClock.setTimer(ms, ring) };
    const range = (keys, options) => (isPage(options) && pages++, g1.range(keys, options));
    const mover = createShardAdmin({ groups: { g1: replaced(g1, { range }), g2 } }, { clock });
    expect(await mover.move(keyAt(0), { to: "g2" })).toMatchObject({ keys: 3_000 });
    expect(pages).toBe(7);
  });

  it("copies a range whose pages exceed a store's result limit", async () => {
    const large = "x".repeat(500_000);
    for (let at = 0; at < 60; at++) await db.put(keyAt(at), large);
    await expect(g1.range(withPrefix("order/"))).rejects.toMatchObject({
      code: "result-too-large",
    });
    await admin.move(keyAt(0), { to: "g2", keysPerSecond: Infinity });
    const held = [...(await heldBy(g2)).values()];
    expect(held.map((value) => value === large)).toEqual(Array(60).fill(true));
  });

  it("causes one lookup for all concurrent writes that miss the range", async () => {
    let lookups = 0;
    const range = (keys, options) => (lookups++, g2.range(keys, options));
    const groups = { g1, g2: replaced(g2, { range }) };
    db = createShardedKv({ groups }, { clock: new VirtualClock() });
    await fill(0, 1);
    await admin.move(keyAt(0), { to: "g2" });
    lookups = 0;
    await fill(0, 50, "1");
    expect(lookups).toBe(1);
    expect([...(await heldBy(g2)).values()]).toEqual(Array(50).fill("1"));
  });

  it("is followed by clients while an unrelated store does not respond", async () => {
    await fill(0, 1);
    const silent = replaced(g2, { range: () => new Promise(() => {}) });
    const other = createShardedKv({ groups: { g0: silent, g1, g2 } });
    expect(utf8(await other.get(keyAt(0)))).toBe("0");
    await admin.move(keyAt(0), { to: "g2" });
    expect(await other.put(keyAt(0), "1")).toMatchObject({ kind: "committed" });
  });

  it("keeps its keys when tidy deletes a leftover that overlaps its range", async () => {
    await fill(0, 30);
    await admin.split(keyAt(10));
    await admin.split(keyAt(20));
    await admin.move(keyAt(10), { to: "g2" });
    const left = encodeRecord({
      group: "g2",
      start: keyAt(5),
      state: "dropped",
      end: keyAt(25),
      id: "of a dead process",
    });
    const success = [put(recordKey(keyAt(5)), left), put(keyAt(6), "x"), put(keyAt(24), "x")];
    await g2.transaction({ compares: [], success, failure: [] });
    await admin.tidy();
    expect([...(await heldBy(g2)).keys()]).toEqual(
      Array.from({ length: 10 }, (_, at) => keyAt(10 + at)),
    );
    expect((await admin.ranges()).map(({ keys }) => keys)).toEqual([10, 10, 10]);
  });
});
