import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Registration, ServiceSnapshot } from "../src/index.ts";
import { orders, TestBed } from "./test-bed.ts";

const TTL_SECONDS = 2;
const HOSTS = 3;

/** One event on a host, which affects either its instance or its connection to the store. */
const STEP = fc.record({
  host: fc.nat({ max: HOSTS - 1 }),
  action: fc.constantFrom("register", "deregister", "cut", "heal", "report"),
  afterMs: fc.constantFrom(0, 50, 1_000, 5_000),
});

describe("registrations and watches under network partitions", () => {
  it("every watch converges on the registered instances and their health", async () => {
    await fc.assert(
      fc.property(fc.array(STEP, { maxLength: 25 }), async (steps) => {
        const bed = await TestBed.open();
        const hosts = await Promise.all(Array.from({ length: HOSTS }, () => bed.process()));
        const instances = new Map<number, Registration>();
        const seen = new Map<number, ServiceSnapshot>();
        const watches = hosts.map(({ registry }, at) => {
          const watch = registry.watch("orders", { protection: { maxMs: 20_000 } });
          void (async () => {
            for await (const snapshot of watch) seen.set(at, snapshot);
          })();
          return watch;
        });
        const ending: Promise<unknown>[] = [];
        for (const [number, { host, action, afterMs }] of steps.entries()) {
          const { registry, link } = hosts[host]!;
          const registered = instances.get(host);
          if (action === "cut") link.cut();
          if (action === "heal") link.heal();
          if (action === "report") registered?.report("warning", `step ${number}`);
          if (action === "deregister" && registered) {
            instances.delete(host);
            ending.push(registered.deregister());
          }
          if (action === "register" && !registered) {
            const instance = orders(`host-${host}-${number}`);
            ending.push(
              registry
                .register(instance, { ttlSeconds: TTL_SECONDS })
                .then((registration) => instances.set(host, registration)),
            );
            await bed.clock.advance(1_000);
            for (const each of hosts) each.link.heal();
            await bed.until(Promise.all(ending));
          }
          await bed.clock.advance(afterMs);
        }
        for (const { link } of hosts) link.heal();
        await bed.clock.advance(60_000);
        await bed.until(Promise.all(ending));
        const expected = [...instances.values()].map(({ instance, health }) => ({
          ...instance,
          health,
          isExpired: false,
        }));
        expected.sort((a, b) => (a.id < b.id ? -1 : 1));
        for (const registration of instances.values())
          expect(registration.state).toBe("registered");
        for (const at of watches.keys()) {
          expect(seen.get(at)).toMatchObject({ isStale: false, isProtected: false });
          expect(seen.get(at)?.instances).toMatchObject(expected);
          expect(seen.get(at)?.instances).toHaveLength(expected.length);
        }
        await bed.until(Promise.all(watches.map(async (watch) => watch.return?.())));
      }),
      { numRuns: 40 },
    );
  });
});
