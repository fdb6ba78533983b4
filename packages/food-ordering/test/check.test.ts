import type { HealthEvent } from "@quorate/load-balancer";
import { describe, expect, it } from "vitest";
import {
  type BookEntry,
  check,
  checkCounts,
  differencesOf,
  expectedSales,
  type Holdings,
} from "../src/acceptance/check.ts";
import { failoverMs, killService } from "../src/acceptance/faults.ts";
import { asTable, isPassed } from "../src/acceptance/result.ts";
import type { ServiceStatus } from "@quorate/cluster/app";
import type { CallOutcome } from "../src/load/workload.ts";
import { firstOrders } from "../src/load/order-generator.ts";
import { addedSales } from "../src/live/pipeline.ts";
import { newOrder } from "../src/orders.ts";

/**
 * Two acknowledged orders and one unknown order are stored. One unknown and one rejected order are
 * not.
 */
function honest(): {
  book: BookEntry[];
  orders: Holdings["orders"][number][];
  listed: Set<string>;
} {
  const outcomes: CallOutcome[] = [
    { kind: "acknowledged", id: "id0" },
    { kind: "acknowledged", id: "id1" },
    { kind: "unknown", reason: "504" },
    { kind: "unknown", reason: "504" },
    { kind: "rejected", reason: "503" },
  ];
  const requests = firstOrders("check", outcomes.length);
  const book = requests.map((request, at) => ({
    request: { ...request, reference: `run/${at}` },
    isIdempotent: at % 2 === 0,
    outcome: outcomes[at]!,
  }));
  const present = book.slice(0, 3);
  const orders = present.map(({ request }, at) => ({
    order: newOrder(`id${at}`, 0, request),
    writes: 1,
  }));
  const listed = present.map(({ request }, at) => `${request.merchantId}/orders/id${at}`);
  return { book, orders, listed: new Set(listed) };
}

const NOTHING_WRONG = { lost: 0, duplicated: 0, rejectedPresent: 0, examples: [] };

describe("the acceptance check", () => {
  it("finds no violation in a correct run", () => {
    const { book, ...holdings } = honest();
    expect(check(book, holdings)).toEqual(NOTHING_WRONG);
  });

  it("ignores orders that are not in the book", () => {
    const { book, orders, listed } = honest();
    const others = firstOrders("others", 2).map((request) => newOrder("x", 0, request));
    orders.push(...others.map((order) => ({ order, writes: 3 })));
    expect(check(book, { orders, listed })).toEqual(NOTHING_WRONG);
  });

  it("counts an acknowledged order that is missing as lost", () => {
    const { book, orders, listed } = honest();
    orders.shift();
    expect(check(book, { orders, listed })).toMatchObject({ lost: 1, duplicated: 0 });
  });

  it("counts an order that is missing from its merchant's list as lost", () => {
    const { book, orders, listed } = honest();
    listed.delete([...listed][1]!);
    expect(check(book, { orders, listed })).toMatchObject({ lost: 1, duplicated: 0 });
  });

  it("counts an order with a different ID or content as lost", () => {
    const { book, orders, listed } = honest();
    orders[0] = { ...orders[0]!, order: { ...orders[0]!.order, id: "other" } };
    orders[1] = { ...orders[1]!, order: { ...orders[1]!.order, customerId: "someone" } };
    expect(check(book, { orders, listed })).toMatchObject({ lost: 2, duplicated: 0 });
  });

  it.each([
    ["acknowledged", 0],
    ["unknown", 2],
  ])("counts an order that is stored twice as duplicated: %s", (_, at) => {
    const { book, orders, listed } = honest();
    orders.push({ ...orders[at]!, order: { ...orders[at]!.order, id: "again" } });
    const findings = check(book, { orders, listed });
    expect(findings).toMatchObject({ lost: 0, duplicated: 1, rejectedPresent: 0 });
    expect(findings.examples[0]).toContain(`run/${at}`);
  });

  it("counts an order whose key was written twice as duplicated", () => {
    const { book, orders, listed } = honest();
    orders[0] = { ...orders[0]!, writes: 2 };
    expect(check(book, { orders, listed })).toMatchObject({ lost: 0, duplicated: 1 });
  });

  it("finds a rejected order that is stored", () => {
    const { book, orders, listed } = honest();
    orders.push({ order: newOrder("id4", 0, book[4]!.request), writes: 1 });
    expect(check(book, { orders, listed })).toMatchObject({ rejectedPresent: 1, lost: 0 });
  });
});

describe("the check of the live counts", () => {
  /** Counts that match the book, in which three of five orders are stored. */
  function counts() {
    const { book, orders } = honest();
    const expected = expectedSales(book, orders);
    const districts = [...expected].map(([district, sales]) => {
      return { district, ...sales, late: { orders: 0, revenueCents: 0 } };
    });
    const start = "2026-11-22T12:00:00.000Z";
    const minutes = [...expected].map(([district, sales]) => ({ start, district, ...sales }));
    return { book, orders, expected, districts, minutes };
  }

  it("accepts counts of the acknowledged orders and the stored unknown ones", () => {
    const { expected, orders, districts, minutes } = counts();
    const all = [...expected.values()].reduce(addedSales);
    const revenueCents = orders.reduce((sum, { order }) => sum + order.totalCents, 0);
    expect(all).toEqual({ orders: 3, revenueCents });
    expect(differencesOf(expected, { districts, minutes }, true)).toEqual([]);
  });

  it("expects the acknowledged orders, even if the stored ones differ", () => {
    const { book, orders, expected } = counts();
    expect(expectedSales(book, orders.slice(1))).toEqual(expected); // lost
    expect(expectedSales(book, [...orders, orders[0]!])).toEqual(expected); // duplicated
    const others = firstOrders("others", 1).map((request) => newOrder("x", 0, request));
    const more = expectedSales(book, [...orders, { order: others[0]!, writes: 1 }]);
    expect([...more.values()].reduce(addedSales).orders).toBe(4);
  });

  it("finds a duplicated, missing or mispriced order in a total or a minute", () => {
    const { expected, districts, minutes } = counts();
    const [first, ...rest] = districts;
    const twice = { ...first!, orders: first!.orders + 1 };
    const found = differencesOf(expected, { districts: [twice, ...rest], minutes }, true);
    expect(found).toEqual([expect.stringContaining(`${first!.district}: ${twice.orders} orders`)]);
    expect(differencesOf(expected, { districts: rest, minutes }, true)).toHaveLength(1);
    expect(differencesOf(expected, { districts, minutes: minutes.slice(1) }, true)).toHaveLength(1);
    expect(differencesOf(expected, { districts, minutes: minutes.slice(1) }, false)).toEqual([]);
    const cheap = { ...first!, revenueCents: first!.revenueCents - 1 };
    expect(differencesOf(expected, { districts: [cheap, ...rest], minutes }, false)).toHaveLength(
      1,
    );
    const other = { ...first!, district: "Atlantis" };
    expect(differencesOf(expected, { districts: [...districts, other], minutes }, false)).toEqual([
      expect.stringContaining("Atlantis"),
    ]);
  });

  it("waits for lagging counts, and rereads the orders if an unknown one was stored later", async () => {
    const { book, orders, districts, minutes } = counts();
    const all = [...districts].reduce((sum, each) => sum + each.orders, 0);
    const late = { orders: all, revenueCents: 1, late: 0, districts, minutes };
    const seen = [{ ...late, orders: all - 1, districts: [] }, late];
    const read: unknown[] = [];
    const cluster = {
      live: async () => ({ ...(seen.shift() ?? late), process: { state: "up", restarts: 2 } }),
      orders: {
        all: async function* () {
          read.push("again");
          yield* orders;
        },
      },
    } as unknown as Parameters<typeof checkCounts>[0];
    const verdict = await checkCounts(cluster, book, 1, orders.slice(0, -1)); // without the unknown one
    expect(verdict).toMatchObject({ isSame: true, orders: all, restarts: 2, differences: [] });
    expect(read).toEqual(["again"]);
  });

  it("accepts an order that is counted as late instead of in its minute", () => {
    const { expected, districts, minutes } = counts();
    const [{ district, start, ...late }] = minutes as [(typeof minutes)[number]];
    const told = districts.map((one) => (one.district === district ? { ...one, late } : one));
    expect(start).toContain("12:00");
    const without = minutes.slice(1);
    expect(differencesOf(expected, { districts: told, minutes: without }, true)).toEqual([]);
    expect(differencesOf(expected, { districts: told, minutes }, true)).toHaveLength(1);
  });
});

describe("the verdict", () => {
  const good = {
    orders: 1,
    acknowledged: 1,
    rejected: 0,
    unknown: 0,
    errors: 0,
    putsPerSecond: 1,
    p50Ms: 1,
    p99Ms: 1,
    failoverMs: [300, 400],
    serviceKills: 1,
    serviceFailoverMs: [9],
    serviceFailoverPicks: [2],
    idempotent: 1,
    idempotentErrors: 0,
    retries: 2,
    ejections: 1,
    ...NOTHING_WRONG,
    purchases: { purchases: 40, isBalanced: true },
    merchants: { changes: 90, moves: 9, frozenMs: 20, isSame: true },
    drainedNode: null,
    killedRanker: { reviews: 90, merchants: 9, tookMs: 2_000, isSame: true },
    live: {
      killed: 1,
      restarts: 1,
      orders: 1,
      revenueCents: 1,
      late: 0,
      isSame: true,
      differences: [],
    },
    pausedDispatcher: { takeoverMs: 3_000, lateWrite: "stale-token", isFenced: true },
    undelivered: 0,
    replicasAgree: true,
  };

  it("passes without a step that the system cannot run, and says why", () => {
    const result = { ...good, pausedDispatcher: null, skipped: { pausedDispatcher: "no SIGSTOP" } };
    expect(isPassed(result)).toBe(true);
    expect(asTable(result)).toContain("skipped: no SIGSTOP");
  });

  it("passes only if every check passes", () => {
    expect(isPassed(good)).toBe(true);
    for (const fault of [
      "lost",
      "duplicated",
      "rejectedPresent",
      "errors",
      "idempotentErrors",
      "undelivered",
    ]) {
      expect(isPassed({ ...good, [fault]: 1 }), fault).toBe(false);
    }
    expect(isPassed({ ...good, replicasAgree: false })).toBe(false);
    expect(isPassed({ ...good, failoverMs: [300, null] })).toBe(false);
    const slept = good.pausedDispatcher;
    const written = { ...slept, lateWrite: "dispatched" };
    expect(isPassed({ ...good, pausedDispatcher: written })).toBe(false);
    expect(isPassed({ ...good, pausedDispatcher: { ...slept, isFenced: false } })).toBe(false);
    expect(isPassed({ ...good, pausedDispatcher: null })).toBe(true);
    const unbalanced = { ...good.purchases, isBalanced: false };
    expect(isPassed({ ...good, purchases: unbalanced })).toBe(false);
    const wrong = { ...good.killedRanker, isSame: false };
    expect(isPassed({ ...good, killedRanker: wrong })).toBe(false);
    expect(isPassed({ ...good, live: { ...good.live, isSame: false } })).toBe(false);
    const changed = { ...good.merchants, isSame: false };
    expect(isPassed({ ...good, merchants: changed })).toBe(false);
    expect(isPassed({ ...good, live: null, merchants: null })).toBe(true);
  });
});

describe("service failover time", () => {
  /** One service. `tell` emits a load balancer event for it. */
  function clusterOf() {
    const listeners = new Set<(event: HealthEvent) => void>();
    const state = { picks: 10, killed: [] as string[] };
    const endpoint = { id: "s1", host: "", port: 0 };
    const cluster = {
      services: () => [{ id: "s1", picks: state.picks }] as unknown as ServiceStatus[],
      onServiceChange: (listener: (event: HealthEvent) => void) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      kill: (id: string) => void state.killed.push(id),
    };
    const tell = (type: HealthEvent["type"], id = "s1"): void => {
      for (const listener of listeners) {
        listener({ type, endpoint: { ...endpoint, id }, atMs: 0, reason: "" });
      }
    };
    return { cluster, state, tell, listeners };
  }

  it("lasts from the kill until the service is ejected or unhealthy", () => {
    const { cluster, state, tell, listeners } = clusterOf();
    const killed = killService(cluster, "s1");
    expect(state.killed).toEqual(["s1"]);
    tell("unhealthy", "s2");
    expect(killed).toEqual({ tookMs: null, picks: 0 });
    state.picks = 17;
    tell("ejected");
    state.picks = 19;
    tell("unhealthy");
    expect(killed).toEqual({ tookMs: expect.any(Number), picks: 7 });
    expect(listeners.size).toBe(0);
  });
});

describe("failover time", () => {
  const served = (shard: string, sentAtMs: number, endedAtMs: number) => {
    return { shard, sentAtMs, endedAtMs };
  };

  it("ends with the first served request that was sent after the kill", () => {
    const all = [served("a", 99, 101), served("a", 160, 460), served("a", 150, 450)];
    expect(failoverMs({ atMs: 100, shards: ["a"] }, all)).toBe(350);
    expect(failoverMs({ atMs: 1_000, shards: ["a"] }, all)).toBeNull();
  });

  it("ends when every shard that the killed node led serves again; others do not count", () => {
    const kill = { atMs: 100, shards: ["a", "b"] };
    const some = [served("c", 110, 120), served("b", 110, 300)];
    expect(failoverMs(kill, some)).toBeNull();
    expect(failoverMs(kill, [...some, served("a", 110, 900), served("b", 110, 950)])).toBe(800);
  });
});
