import { withPrefix } from "@quorate/kv";
import { describe, expect, it } from "vitest";
import type { RegistrationState } from "../src/index.ts";
import { orders, TestBed } from "./test-bed.ts";

describe("a registration", () => {
  it("is in the store with all its fields once `register` has resolved", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const instance = orders("orders-1", {
      url: "http://127.0.0.1:8080",
      weight: 2,
      zone: "a",
      version: "1.2.3",
      priority: 1,
      metadata: { über: "alles" },
    });
    const registration = await bed.until(registry.register(instance));
    expect(registration.state).toBe("registered");
    const other = (await bed.process()).registry;
    const self = { health: "passing", note: "" };
    expect(await bed.until(other.instances("orders"))).toEqual([
      { ...instance, health: "passing", checks: { self } },
    ]);
    expect(await bed.until(other.services())).toEqual(["orders"]);
    expect(await bed.until(other.instances("order"))).toEqual([]);
  });

  it("expires with its lease when its process dies", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    await bed.until(registry.register(orders("a"), { ttlSeconds: 5 }));
    await bed.clock.advance(60_000);
    const other = (await bed.process()).registry;
    expect(await bed.until(other.instances("orders"))).toHaveLength(1);
    await bed.until(client.stop());
    await bed.clock.advance(5_000);
    expect(await bed.until(other.instances("orders"))).toEqual([]);
  });

  it("registers again after its lease is lost", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    const states: RegistrationState[] = [];
    registration.onState((state) => states.push(state));
    const other = await bed.process();
    const [lease] = await bed.until(other.client.leases());
    await bed.until(other.client.revokeLease(lease!.id));
    expect(await bed.until(other.registry.instances("orders"))).toEqual([]);
    await bed.clock.advance(10_000);
    expect(await bed.until(other.registry.instances("orders"))).toHaveLength(1);
    expect(states).toEqual(["registering", "registered"]);
  });

  it("is not reported as `registered` under a lease that has already expired", async () => {
    const bed = await TestBed.open();
    const { registry, link } = await bed.process();
    link.isNextLeaseLate = true;
    const registration = await bed.until(registry.register(orders("a"), { ttlSeconds: 2 }));
    const other = (await bed.process()).registry;
    for (let second = 0; second < 20; second++) {
      expect(await bed.until(other.instances("orders"))).toHaveLength(1);
      expect(registration.state).toBe("registered");
      await bed.clock.advance(1_000);
    }
  });

  it("is rewritten within one TTL if the store loses its record but not its lease", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const registration = await bed.until(registry.register(orders("a"), { ttlSeconds: 5 }));
    const other = await bed.process();
    await bed.until(other.client.delete(withPrefix("registry/")));
    expect(await bed.until(other.registry.instances("orders"))).toEqual([]);
    await bed.clock.advance(5_100);
    expect(await bed.until(other.registry.instances("orders"))).toHaveLength(1);
    expect(registration.state).toBe("registered");
  });

  it.each([undefined, "", "my host"])("is rejected with the unreachable host %j", async (host) => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const instance = { ...orders("a"), host: host as string };
    await expect(registry.register(instance)).rejects.toThrow("host must be a name or address");
  });

  it("waits for the store until its signal aborts, and is then not registered", async () => {
    const bed = await TestBed.open();
    const { registry, link } = await bed.process();
    link.cut();
    const given = new AbortController();
    const registering = registry.register(orders("a"), { signal: given.signal });
    await bed.clock.advance(60_000);
    given.abort(new Error("enough"));
    await expect(bed.until(registering)).rejects.toThrow("enough");
    link.heal();
    await bed.clock.advance(60_000);
    expect(await bed.until(registry.instances("orders"))).toEqual([]);

    link.cut();
    const patient = registry.register(orders("b"));
    await bed.clock.advance(60_000);
    link.heal();
    expect((await bed.until(patient)).state).toBe("registered");
  });

  it("supersedes a registration with the same ID, which then stops writing", async () => {
    const bed = await TestBed.open();
    const old = await bed.process();
    const young = await bed.process();
    const before = await bed.until(old.registry.register(orders("a", { version: "1" })));
    await bed.until(young.registry.register(orders("a", { version: "2" })));
    before.update({ version: "1.1" });
    await bed.clock.advance(1_000);
    expect(before.state).toBe("superseded");
    expect(before.cause).toMatchObject({ code: "superseded" });
    const found = await bed.until(old.registry.instances("orders"));
    expect(found).toMatchObject([{ id: "a", version: "2" }]);
    expect(await bed.until(before.deregister())).toBe("deregistered");
    expect(await bed.until(old.registry.instances("orders"))).toHaveLength(1);
  });

  it("does not take its key back from a successor after losing its lease", async () => {
    const bed = await TestBed.open();
    const paused = await bed.process();
    const before = await bed.until(paused.registry.register(orders("a", { version: "1" })));
    const other = await bed.process();
    const [lease] = await bed.until(other.client.leases());
    await bed.until(other.registry.register(orders("a", { version: "2" })));
    await bed.until(other.client.revokeLease(lease!.id));
    await bed.clock.advance(30_000);
    expect(before.state).toBe("superseded");
    const found = await bed.until(other.registry.instances("orders"));
    expect(found).toMatchObject([{ version: "2" }]);
  });

  it("combines updates into one write, and removes a field that is set to undefined", async () => {
    const bed = await TestBed.open();
    const { registry, link } = await bed.process();
    const registration = await bed.until(registry.register(orders("a", { zone: "a" })));
    const before = link.transactions;
    registration.update({ weight: 3 });
    registration.update({ weight: 4, zone: undefined });
    await bed.clock.advance(1_000);
    expect(link.transactions - before).toBeLessThanOrEqual(2);
    const [found] = await bed.until(registry.instances("orders"));
    expect(found).toMatchObject({ weight: 4 });
    expect(found).not.toHaveProperty("zone");
  });

  it("deregisters immediately, and a second call returns the same result", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    expect(await bed.until(registration.deregister())).toBe("deregistered");
    expect(await bed.until(registration.deregister())).toBe("deregistered");
    expect(registration.state).toBe("ended");
    expect(await bed.until(client.range(withPrefix("registry/")))).toMatchObject({ count: 0 });
    expect(await bed.until(client.leases())).toEqual([]);
  });

  it("ends with the cause `stopped` when the store's client stops", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    await bed.until(client.stop());
    await bed.clock.advance(1_000);
    expect(registration.state).toBe("ended");
    expect(registration.cause).toMatchObject({ code: "stopped" });
    await expect(bed.until(registry.register(orders("b")))).rejects.toMatchObject({
      code: "stopped",
    });
  });

  it.each([
    [{ service: "a/b" }, "service must be"],
    [{ service: "" }, "service must be"],
    [{ id: "a b" }, "id must be"],
    [{ port: 0 }, "port must be"],
    [{ weight: -1 }, "weight must be"],
    [{ weight: Infinity }, "weight must be"],
    [{ priority: 1.5 }, "priority must be"],
    [{ id: undefined }, "id must be"],
    [{ weight: "2" }, "weight must be"],
    [{ metadata: { replicas: 3 } }, "metadata must be"],
    [{ metadata: { large: "x".repeat(70_000) } }, "at most 65536 bytes"],
  ])("rejects invalid instance %#", async (changes, message) => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const registering = registry.register(orders("a", changes as never));
    await expect(registering).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(message) as string,
    });
  });

  it.each([
    [{ ttlSeconds: 0 }, "ttlSeconds must be"],
    [{ ttl: 5 }, "unknown option"],
    [{ checks: { db: async () => {} } }, "checks.db must be an object"],
    [{ deregisterAfterCriticalMs: 0 }, "deregisterAfterCriticalMs must be"],
    [{ checks: { self: { check: async () => {} } } }, "is reserved"],
    [{ checks: { db: { check: async () => {}, timeoutMs: 0 } } }, "timeoutMs must be"],
    [{ checks: { db: { check: async () => {}, unhealthyThreshold: 0 } } }, "unhealthyThreshold"],
  ])("rejects the invalid options: %j", async (options, message) => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    await expect(registry.register(orders("a"), options as never)).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(message) as string,
    });
  });
});
