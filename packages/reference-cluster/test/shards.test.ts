import { fromJSON, type LocatorState } from "@quorate/consistent-hashing";
import { systemClock } from "@quorate/runtime";
import * as fc from "fast-check";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { shardsOf } from "@quorate/cluster/nodes/internal";
import { mergePages, shardStatuses } from "@quorate/food-ordering/internal";
import { type NodeReport, OrderStore, type OrderSummary } from "@quorate/food-ordering";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import { temporaryDirectory } from "./child.ts";
import { MemoryShards } from "./memory-shards.ts";
import { openOrderDirectory } from "./data-directory.ts";
import { createShardRing, shardNames } from "../src/routing.ts";

const [ORDER] = firstOrders("shards", 1);

/** Golden values. Stored data depends on them, so they must never change. */
const GOLDEN: Readonly<Record<string, readonly [of3: number, of8: number, of16: number]>> = {
  "01a1fdf9-2f10-7163-b412-c8428a3e2123": [3, 6, 6],
  "01a1fde5-7601-7506-95fa-2f55a4bfd037": [2, 6, 10],
  "01a1fdf9-2f10-7163-b412-c8428a3e2124": [2, 8, 14],
  "00000000-0000-7000-8000-000000000000": [1, 6, 6],
  "ffffffff-ffff-7fff-bfff-ffffffffffff": [2, 6, 13],
  example: [2, 2, 2],
  k1: [3, 7, 9],
  "order.2026_11-21": [1, 7, 7],
};
const GOLDEN_STATE: LocatorState = {
  format: "quorate-consistent-hashing",
  version: 1,
  algorithm: "ring",
  hash: "murmur3",
  seed: 0,
  options: { pointsPerWeight: 1_024 },
  nodes: [1, 2, 3].map((number) => ({ name: `shard-${number}`, weight: 1 })),
};

describe("the shard of an order", () => {
  it.each(Object.entries(GOLDEN))("never changes for %s", (id, numbers) => {
    const found = [3, 8, 16].map((shards) => createShardRing(shards).locate(id));
    expect(found).toEqual(numbers.map((number) => `shard-${number}`));
    expect(fromJSON(GOLDEN_STATE).locate(id)).toBe(found[0]);
  });

  it("comes from a ring whose shares are within 15% of the mean, for every number of shards", () => {
    for (let shards = 1; shards <= 16; shards++) {
      for (const share of createShardRing(shards).shares().values()) {
        expect(Math.abs(share * shards - 1)).toBeLessThan(0.15);
      }
    }
  });

  it("has a name that sorts by its number", () => {
    const names = shardNames(createShardRing(11));
    expect(names).toEqual(Array.from({ length: 11 }, (_, at) => `shard-${at + 1}`));
  });
});

describe("orders over several shards", () => {
  it.each([1, 3, 16])("are each in the shard of their id, and found there: %i", async (count) => {
    const shards = new MemoryShards(count);
    for (let at = 0; at < 60; at++) {
      const placement = await shards.orders.place(ORDER!, at % 2 === 0 ? undefined : `key-${at}`);
      if (placement.kind !== "placed") throw new Error(placement.kind);
      const { id } = placement.order;
      expect(await shards.orders.find(id)).toEqual(placement.order);
      for (const [name, store] of shards.stores) {
        const isHere = (await store.get(`orders/${id}`)) !== undefined;
        expect(isHere).toBe(name === shards.ring.locate(id));
      }
    }
    const found = [];
    for await (const { order } of shards.orders.all()) found.push(order.id);
    expect(new Set(found).size).toBe(60);
  });

  it("an order is in the shard of its idempotency key, so one transaction writes both", async () => {
    const shards = new MemoryShards(16);
    for (let at = 0; at < 50; at++) {
      const key = `k${at}`;
      const first = await shards.orders.place(ORDER!, key);
      const again = await shards.orders.place(ORDER!, key);
      if (first.kind !== "placed" || again.kind !== "repeated") throw new Error(again.kind);
      expect(again.order).toEqual(first.order);
      expect(shards.orders.shardOf(first.order.id)).toBe(shards.ring.locate(key));
    }
  });

  it("an unavailable shard blocks only its own orders", async () => {
    const shards = new MemoryShards(3);
    shards.stores.get("shard-2")!.trouble = "no-leader";
    const kinds = new Map<string, string>();
    for (let at = 0; kinds.size < 3; at++) {
      const key = `key-${at}`;
      kinds.set(shards.ring.locate(key), (await shards.orders.place(ORDER!, key)).kind);
    }
    expect(Object.fromEntries(kinds)).toEqual({
      "shard-1": "placed",
      "shard-2": "rejected",
      "shard-3": "placed",
    });
    await expect(shards.orders.ofMerchant("m1", 10)).rejects.toMatchObject({
      code: "unavailable",
    });
  });

  it("an order in the wrong shard is treated as missing", async () => {
    const shards = new MemoryShards(2);
    const [one, two] = [...shards.stores.values()];
    const swapped = new Map([
      ["shard-1", two!],
      ["shard-2", one!],
    ]);
    await new OrderStore(shards.ring, swapped, systemClock).place(ORDER!);
    const found = [];
    for await (const stored of shards.orders.all()) found.push(stored);
    expect(found).toEqual([]);
  });
});

describe("a merchant's list over several shards", () => {
  const summary = (id: string): OrderSummary => ({ id, placedAt: "", totalCents: 0 });
  const ids = fc.uniqueArray(fc.uuid({ version: 7 }), { maxLength: 40 });

  /** The order in which a single store would list them. */
  function listed(all: readonly string[], limit: number, before?: string) {
    const older = all
      .toSorted()
      .toReversed()
      .filter((id) => before === undefined || id < before);
    const orders = older.slice(0, limit).map(summary);
    return older.length > limit ? { orders, next: orders.at(-1)!.id } : { orders };
  }

  it("has the same pages as a single store: by ID, newest first, with `next` while there are more", async () => {
    await fc.assert(
      fc.property(
        ids,
        fc.integer({ min: 1, max: 9 }),
        fc.iterator(fc.nat(4), { minLength: Infinity }),
        (all, limit, to) => {
          const shards = new Map(all.map((id) => [id, to.next().value]));
          const own = (shard: number) => all.filter((id) => shards.get(id) === shard);
          let before: string | undefined;
          do {
            const pages = [0, 1, 2, 3, 4].map((shard) => {
              const { orders, next } = listed(own(shard), limit, before);
              return { orders, more: next !== undefined };
            });
            const page = mergePages(pages, limit);
            expect(page).toEqual(listed(all, limit, before));
            before = page.next;
          } while (before !== undefined);
        },
      ),
    );
  });

  it("has all orders in the order in which they were placed, read page by page", async () => {
    const { orders } = new MemoryShards(3);
    const placed = [];
    for (let at = 0; at < 25; at++) {
      const placement = await orders.place(ORDER!);
      if (placement.kind === "placed") placed.push(placement.order.id);
    }
    const seen = [];
    let before: string | undefined;
    do {
      const page = await orders.ofMerchant(ORDER!.merchantId, 4, before);
      seen.push(...page.orders.map(({ id }) => id));
      before = page.next;
    } while (before !== undefined);
    expect(seen).toEqual(placed.toReversed());
  });
});

describe("the status of shards", () => {
  function report(...shards: [name: string, role: string, term: number, applied: number][]) {
    const said = {
      shards: shards.map(([name, role, term, applied]) => ({
        name,
        log: { nodeId: `${name}/${term}`, role, term, commitIndex: applied },
        state: { appliedIndex: applied, orders: applied * 10, keys: applied * 30 },
      })),
    };
    return { report: said as unknown as NodeReport };
  }
  function statuses(shards: number, nodes: ReturnType<typeof report>[]) {
    const ring = createShardRing(shards);
    return shardStatuses(ring, shardsOf(nodes, shardNames(ring)));
  }

  it("has the leader of the highest term, and the counts of the most advanced replica", () => {
    const [one, two] = statuses(2, [
      report(["shard-1", "leader", 4, 2], ["shard-2", "follower", 1, 7]),
      report(["shard-1", "leader", 5, 3], ["shard-2", "candidate", 2, 0]),
    ]);
    expect(one).toMatchObject({ leader: "shard-1/5", term: 5, commitIndex: 3, orders: 30 });
    expect(two).toMatchObject({ term: 2, commitIndex: 7, orders: 70, keys: 210 });
    expect(two).not.toHaveProperty("leader");
    expect([one!.shareOfOrders, two!.shareOfOrders]).toEqual([0.3, 0.7]);
    expect(one!.shareOfRing + two!.shareOfRing).toBeCloseTo(1);
  });

  it("has shares of 0 without orders, or if no node responds", () => {
    for (const shard of statuses(3, [])) {
      expect(shard).toMatchObject({ orders: 0, shareOfOrders: 0, term: 0 });
    }
  });
});

describe("a cluster's data directory", () => {
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  beforeEach(async () => {
    directory = await temporaryDirectory();
  });
  afterEach(() => directory.remove());

  it("retains its ring, whatever the default number of shards", async () => {
    const founded = await openOrderDirectory(directory.path, { shards: 5 });
    const opened = await openOrderDirectory(directory.path);
    expect(opened.ring.toJSON()).toEqual(founded.ring.toJSON());
    expect(opened.ring.size).toBe(5);
  });

  it("rejects a different number of shards, and names the stored one", async () => {
    await openOrderDirectory(directory.path);
    await expect(openOrderDirectory(directory.path, { shards: 4 })).rejects.toMatchObject({
      code: "wrong-folder",
      message: expect.stringContaining("--shards 3, not 4: start it with --shards 3") as string,
    });
  });

  it.each([
    ["an earlier version", (text: string) => text.replace('"version": 2', '"version": 1')],
    ["a ring of a later format", (text: string) => text.replace('"version": 1', '"version": 9')],
    ["no ring", (text: string) => text.replace('"ring"', '"rung"')],
  ])("rejects %s instead of looking for orders in the wrong shard", async (_, change) => {
    await openOrderDirectory(directory.path);
    const manifest = join(directory.path, "cluster.json");
    await writeFile(manifest, change(await readFile(manifest, "utf8")));
    await expect(openOrderDirectory(directory.path)).rejects.toMatchObject({
      code: "wrong-folder",
    });
  });
});
