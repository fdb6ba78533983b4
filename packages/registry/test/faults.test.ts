import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createRegistry, type ServiceSnapshot } from "../src/index.ts";
import { MAX_RECORD_BYTES } from "../src/record.ts";
import { orders, TestBed } from "./test-bed.ts";

const KEY = "registry/orders/a";
const RECORD = { host: "h", port: 80, health: "passing", checks: {} };

function throwing(value: unknown): () => never {
  return () => {
    throw value;
  };
}

describe("callbacks that misbehave", () => {
  it("a state listener that throws stops neither re-registration nor deregistration", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    registration.onState(throwing(Object.create(null)));
    const [lease] = await bed.until(client.leases());
    await bed.until((await bed.client()).revokeLease(lease!.id));
    await bed.clock.advance(10_000);
    expect(await bed.until(registry.instances("orders"))).toHaveLength(1);
    expect(await bed.until(registration.deregister())).toBe("deregistered");
    expect(warn).toHaveBeenCalledTimes(3);
  });

  it.each([
    ["throws a string", throwing("no database"), "critical", "no database"],
    ["throws undefined", throwing(undefined), "critical", "threw undefined"],
    ["throws a bare object", throwing(Object.create(null)), "critical", "threw an object"],
    ["returns status 200", () => new Response("up"), "passing", ""],
    ["returns status 503", () => new Response("down", { status: 503 }), "critical", "status 503"],
    ["returns a Map", () => new Map(), "critical", "must return nothing"],
    ["returns false", () => false, "critical", "returned false"],
    ["returns true", () => true, "passing", ""],
  ])("a check that %s has a defined result", async (_, check, health, note) => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    await bed.until(registry.register(orders("a"), { checks: { db: { check: check as never } } }));
    const [instance] = await bed.until(registry.instances("orders"));
    expect(instance?.health).toBe(health);
    expect(instance?.checks["db"]?.note).toContain(note);
  });

  it("an `onError` that throws is called once, and its error stops the watch", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    await bed.until(client.put(KEY, "not JSON"));
    const onError = vi.fn<() => void>(throwing(new Error("bug")));
    await expect(bed.until(registry.watch("orders", { onError }).next())).rejects.toThrow("bug");
    expect(onError).toHaveBeenCalledTimes(1);
  });

  it("invalid arguments throw instead of being retried or ignored", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    expect(() => createRegistry(bed.client() as never)).toThrow("store must be a client");
    expect(() => registry.watch(undefined as never)).toThrow("service must be");
    expect(() => registry.endpoints("a", { health: "ok" as never })).toThrow("health must be");
    const registration = await bed.until(registry.register(orders("a")));
    expect(() => registration.report("down" as never)).toThrow("health must be");
    const ttlSeconds = Number.MAX_SAFE_INTEGER;
    await expect(bed.until(registry.register(orders("b"), { ttlSeconds }))).rejects.toThrow(/ttl/i);
  });
});

describe("deregistration", () => {
  it("works at the size limit, as do health changes", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const registration = await bed.until(registry.register(orders("a", { metadata: { x: "" } })));
    const spareBytes = MAX_RECORD_BYTES - (await bed.until(client.getString(KEY)))!.length;
    const pad = (bytes: number) => registration.update({ metadata: { x: "x".repeat(bytes) } });
    expect(() => pad(spareBytes + 1)).toThrow("at most 65536 bytes");
    pad(spareBytes);
    registration.report("critical", "disk full");
    await bed.clock.advance(100);
    expect(await bed.until(registry.instances("orders"))).toMatchObject([{ health: "critical" }]);
    await bed.until(registration.stop());
    expect(await bed.until(client.leases())).toEqual([]);
  });

  it("revokes the lease even if the last write hangs", async () => {
    const bed = await TestBed.open();
    const { registry, link } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    link.transaction = () => new Promise(() => {});
    expect(await bed.until(registration.deregister())).toBe("deregistered");
    expect(await bed.until(registry.instances("orders"))).toEqual([]);
  });

  it("after an aborted `register` does not remove another process's record", async () => {
    const bed = await TestBed.open();
    await bed.until((await bed.process()).registry.register(orders("a", { version: "1" })));
    const { registry, link } = await bed.process();
    const abort = new AbortController();
    vi.spyOn(link, "transaction").mockImplementationOnce(async () => {
      abort.abort(new Error("shutting down"));
      return { kind: "rejected", reason: "unavailable" };
    });
    const registering = registry.register(orders("a"), { signal: abort.signal });
    await expect(bed.until(registering)).rejects.toThrow("shutting down");
    expect(await bed.until(registry.instances("orders"))).toMatchObject([{ version: "1" }]);
  });
});

describe("unexpected contents of the store", () => {
  it.each([
    { port: 70_000 },
    { host: "" },
    { weight: -1 },
    { priority: 0.5 },
    { checks: null },
    { checks: { db: 1 } },
  ])("a record with %j is invalid, and does not hide the others", async (fields) => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    await bed.until(client.put(KEY, JSON.stringify({ ...RECORD, ...fields })));
    await bed.until(client.put("registry/orders/b", JSON.stringify(RECORD)));
    expect(await bed.until(registry.instances("orders"))).toMatchObject([{ id: "b" }]);
  });

  it("the loosely typed fields that earlier versions stored are read as strings", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const loose = { version: 2, weight: null, metadata: { canary: true } };
    await bed.until(client.put(KEY, JSON.stringify({ ...RECORD, ...loose })));
    expect(await bed.until(registry.instances("orders"))).toEqual([
      { ...RECORD, service: "orders", id: "a", version: "2", metadata: { canary: "true" } },
    ]);
  });

  it("a record that is overwritten with garbage expires in watches and is then repaired", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const registration = await bed.until(registry.register(orders("a")));
    const watch = registry.watch("orders", { protection: false });
    await bed.until(watch.next());
    // Concurrent calls of `next` receive consecutive snapshots.
    const snapshots = Promise.all([watch.next(), watch.next()]);
    await bed.until(client.put(KEY, "garbage"));
    const sizes = (await bed.until(snapshots)).map(
      ({ value }) => (value as ServiceSnapshot).instances.length,
    );
    expect([sizes, registration.state]).toEqual([[0, 1], "registered"]);
    await bed.until(watch.stop());
  });

  it("a previous process's record in a restored backup does not supersede the live one", async () => {
    const bed = await TestBed.open();
    const backup = await TestBed.open(bed.clock);
    const previous = await backup.process();
    await bed.until(previous.client.grantLease({ ttlSeconds: 5 })); // Makes the lease IDs differ.
    await bed.until(previous.registry.register(orders("a", { version: "1" })));
    await bed.until(previous.client.stop());

    const { registry, link, client } = await bed.process();
    await bed.until(client.put("written after the backup", ""));
    const registration = await bed.until(registry.register(orders("a", { version: "2" })));
    const restored = await backup.client();
    const [lease] = await bed.until(client.leases());
    link.client = restored;
    await bed.until((await bed.client()).revokeLease(lease!.id));
    await bed.clock.advance(30_000);
    expect(registration.state).toBe("registered");
    expect(await bed.until(registry.instances("orders"))).toMatchObject([{ version: "2" }]);
  });

  it("a watch of 10,000 instances reuses the unchanged ones", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const write = (id: number, port: number) =>
      client.put(`registry/orders/${id}`, JSON.stringify({ ...RECORD, port }));
    for (let start = 0; start < 10_000; start += 500) {
      await bed.until(Promise.all(Array.from({ length: 500 }, (_, at) => write(start + at, 80))));
    }
    const watch = registry.watch("orders");
    const before = (await bed.until(watch.next())).value as ServiceSnapshot;
    await bed.until(write(5_000, 81));
    const after = (await bed.until(watch.next())).value as ServiceSnapshot;
    expect(after.instances).toHaveLength(10_000);
    const changed = after.instances.filter((each, index) => each !== before.instances[index]);
    expect(changed).toMatchObject([{ id: "5000", port: 81 }]);
    await bed.until(watch[Symbol.asyncDispose]());
  });
});
