import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ServiceView } from "../src/core/service-view.ts";
import type { Instance } from "../src/instance.ts";

const PROTECTION = { maxMs: 600_000 };
const HOLD_MS = 1_000;

function instance(id: string): Instance {
  return { service: "orders", id, host: "h", port: 1, health: "passing", checks: {} };
}

function viewOf(...ids: readonly string[]): ServiceView {
  const view = new ServiceView(PROTECTION);
  view.reset(ids.map(instance), 0);
  return view;
}

/** Returns the listed IDs, with expired ones in parentheses. */
function listed(view: ServiceView, nowMs: number): string[] {
  return view.instances(nowMs).map(({ id, isExpired }) => (isExpired ? `(${id})` : id));
}

describe("a watch's view of a service", () => {
  it("an instance that deregisters is removed immediately", () => {
    const view = viewOf("a", "b");
    view.leave("a");
    view.expire("a", 0); // its key is deleted, too
    expect(listed(view, 0)).toEqual(["b"]);
    expect(view.nextChangeMs(0)).toBeUndefined();
  });

  it("an expired instance is marked, and removed after a second", () => {
    const view = viewOf("a", "b", "c");
    view.expire("a", 100);
    expect(listed(view, 100)).toEqual(["(a)", "b", "c"]);
    expect(view.nextChangeMs(100)).toBe(1_100);
    expect(listed(view, 1_100)).toEqual(["b", "c"]);
    expect(view.isProtected).toBe(false);
  });

  it("protection retains all instances when more than half expire together", () => {
    const view = viewOf("a", "b", "c", "d");
    for (const [at, id] of ["a", "b", "c"].entries()) view.expire(id, at);
    expect(listed(view, 5_000)).toEqual(["(a)", "(b)", "(c)", "d"]);
    expect(view.isProtected).toBe(true);
  });

  it("a recently removed instance is listed again when protection starts", () => {
    const view = viewOf("a", "b", "c");
    view.expire("a", 0);
    expect(listed(view, 2_000)).toEqual(["b", "c"]);
    view.expire("b", 3_000);
    expect(listed(view, 3_000)).toEqual(["(a)", "(b)", "c"]);
  });

  it("expiries that are more than 30 s apart do not start protection", () => {
    const view = viewOf("a", "b", "c");
    view.expire("a", 0);
    listed(view, 0);
    view.expire("b", 31_000);
    expect(listed(view, 32_000)).toEqual(["c"]);
    expect(view.isProtected).toBe(false);
  });

  it("a single expiry does not start protection", () => {
    const one = viewOf("a");
    one.expire("a", 0);
    expect(listed(one, 1_000)).toEqual([]);
    const two = viewOf("a", "b");
    two.expire("b", 0);
    expect(listed(two, 1_000)).toEqual(["a"]);
  });

  it("protection ends when enough instances return, and the rest are removed", () => {
    const view = viewOf("a", "b", "c", "d");
    for (const id of ["a", "b", "c"]) view.expire(id, 0);
    expect(listed(view, 9_000)).toEqual(["(a)", "(b)", "(c)", "d"]);
    view.put(instance("a"));
    expect(listed(view, 10_000)).toEqual(["a", "d"]);
    expect(view.isProtected).toBe(false);
  });

  it("protection ends after `maxMs`", () => {
    const view = viewOf("a", "b");
    view.expire("a", 0);
    view.expire("b", 0);
    expect(listed(view, 0)).toEqual(["(a)", "(b)"]);
    expect(view.nextChangeMs(0)).toBe(600_000);
    expect(listed(view, 600_000)).toEqual([]);
  });

  it("instances that are missing from a new read count as expired", () => {
    const view = viewOf("a", "b", "c", "d");
    view.reset([instance("d"), instance("e")], 0);
    expect(listed(view, 5_000)).toEqual(["(a)", "(b)", "(c)", "d", "e"]);
  });

  it("without protection, expired instances are removed immediately", () => {
    const view = new ServiceView(undefined);
    view.reset(["a", "b", "c"].map(instance), 0);
    for (const id of ["a", "b", "c"]) view.expire(id, 0);
    expect(listed(view, 0)).toEqual([]);
    expect(view.nextChangeMs(0)).toBeUndefined();
  });

  it("always lists the live instances, and expired ones only while held or protected", async () => {
    const event = fc.record({
      id: fc.constantFrom("a", "b", "c", "d", "e"),
      kind: fc.constantFrom("put", "leave", "expire", "read"),
      afterMs: fc.constantFrom(0, 1, 999, 1_000, 29_000, 40_000, 600_000),
    });
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 60 }), (events) => {
        const view = new ServiceView(PROTECTION);
        const live = new Set<string>();
        const expired = new Map<string, number>();
        let nowMs = 0;
        for (const { id, kind, afterMs } of events) {
          nowMs += afterMs;
          if (kind === "put") view.put(instance(id));
          if (kind === "leave") view.leave(id);
          if (kind === "expire") view.expire(id, nowMs);
          if (kind === "expire" && live.has(id)) expired.set(id, nowMs);
          if (kind === "put") live.add(id);
          else if (kind !== "read") live.delete(id);
          if (kind === "put" || kind === "leave") expired.delete(id);

          const instances = view.instances(nowMs);
          const ofKind = (isExpired: boolean) =>
            instances.filter((each) => each.isExpired === isExpired).map((each) => each.id);
          expect(ofKind(false)).toEqual([...live].sort());
          const missing = ofKind(true);
          for (const gone of missing) {
            const sinceMs = expired.get(gone);
            expect(sinceMs).toBeDefined();
            expect(view.isProtected || nowMs < sinceMs! + HOLD_MS).toBe(true);
          }
          if (view.isProtected) expect(missing.length).toBeGreaterThan(live.size);
          const isSudden = [...expired.values()].filter((atMs) => atMs === nowMs).length;
          if (isSudden >= 2 && isSudden > live.size) expect(missing.length).toBeGreaterThan(0);
          const nextMs = view.nextChangeMs(nowMs);
          if (nextMs !== undefined) expect(nextMs).toBeGreaterThan(nowMs);
          else expect(missing).toEqual([]);
        }
      }),
    );
  });
});
