import { once } from "node:events";
import { describe, expect, it } from "vitest";
import type { Check, Health } from "../src/index.ts";
import { orders, TestBed } from "./test-bed.ts";

/** Creates a check whose result the test controls through `result.now`. */
function controlled(result: { now: Health | "hangs" }, options: Partial<Check> = {}): Check {
  return {
    intervalMs: 1_000,
    unhealthyThreshold: 1,
    check: async (signal) => {
      if (result.now === "critical") throw new Error("no database");
      if (result.now === "warning") return { warning: "slow database" };
      if (result.now === "hangs") await once(signal, "abort");
      return undefined;
    },
    ...options,
  };
}

describe("the health of an instance", () => {
  it("includes the first result of every check when the instance is registered", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const checks = { db: controlled({ now: "critical" }), queue: controlled({ now: "warning" }) };
    await bed.until(registry.register(orders("a"), { checks }));
    expect(await bed.until(registry.instances("orders"))).toMatchObject([
      {
        health: "critical",
        checks: {
          db: { health: "critical", note: "no database" },
          queue: { health: "warning", note: "slow database" },
          self: { health: "passing" },
        },
      },
    ]);
  });

  it("follows its checks, and writes only what has changed", async () => {
    const bed = await TestBed.open();
    const { registry, link } = await bed.process();
    const db = { now: "passing" as Health };
    const registration = await bed.until(
      registry.register(orders("a"), { checks: { db: controlled(db) } }),
    );
    const before = link.transactions;
    await bed.clock.advance(30_000);
    expect(link.transactions).toBe(before);
    for (const health of ["warning", "critical", "passing"] as const) {
      db.now = health;
      await bed.clock.advance(2_000);
      expect(registration.health).toBe(health);
      expect(await bed.until(registry.instances("orders"))).toMatchObject([{ health }]);
    }
  });

  it("is critical if a check times out", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const checks = { db: controlled({ now: "hangs" }, { timeoutMs: 300 }) };
    await bed.until(registry.register(orders("a"), { checks }));
    const [found] = await bed.until(registry.instances("orders"));
    expect(found?.checks["db"]?.note).toContain("300 ms");
  });

  it("includes the health that the process reports", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    registration.report("warning", "about to restart");
    await bed.clock.advance(100);
    expect(await bed.until(registry.instances("orders"))).toMatchObject([
      { health: "warning", checks: { self: { note: "about to restart" } } },
    ]);
  });

  it("withdraws an instance that is critical for too long, until it recovers", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const db = { now: "passing" as Health };
    const registration = await bed.until(
      registry.register(orders("a"), {
        checks: { db: controlled(db) },
        deregisterAfterCriticalMs: 20_000,
      }),
    );
    const find = () => bed.until(registry.instances("orders"));
    db.now = "critical";
    await bed.clock.advance(15_000);
    expect(await find()).toMatchObject([{ health: "critical" }]);
    await bed.clock.advance(10_000);
    expect(await find()).toEqual([]);
    expect(registration.state).toBe("withdrawn");
    db.now = "passing";
    await bed.clock.advance(2_000);
    expect(await find()).toMatchObject([{ health: "passing" }]);
    expect(registration.state).toBe("registered");
  });

  it("is no longer checked after deregistration", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    let runs = 0;
    const checks = { db: { intervalMs: 100, check: async () => void runs++ } };
    const registration = await bed.until(registry.register(orders("a"), { checks }));
    await bed.clock.advance(1_000);
    await bed.until(registration.deregister());
    const before = runs;
    await bed.clock.advance(1_000);
    expect(runs).toBe(before);
  });
});
