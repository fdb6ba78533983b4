import * as kv from "@quorate/kv";
import { createLoadBalancer } from "@quorate/load-balancer";
import * as raft from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { KvCluster } from "@quorate/test-kit/kv-cluster";
import { describe, expect, it } from "vitest";
import { createRegistry, type Registration, type ServiceSnapshot } from "../src/index.ts";
import { orders, TestBed } from "./test-bed.ts";

type Snapshots = AsyncIterableIterator<ServiceSnapshot>;

/** Returns the IDs in the next snapshot, with expired ones in parentheses. */
async function next(bed: TestBed, watch: Snapshots): Promise<string[]> {
  const { value } = await bed.until(watch.next());
  return (value as ServiceSnapshot).instances.map(({ id, isExpired }) =>
    isExpired ? `(${id})` : id,
  );
}

async function registered(bed: TestBed, ...ids: readonly string[]): Promise<Registration[]> {
  const { registry } = await bed.process();
  const registering = ids.map((id) => registry.register(orders(id), { ttlSeconds: 5 }));
  return bed.until(Promise.all(registering));
}

describe("a watch of a service", () => {
  it("yields the current instances and then every change", async () => {
    const bed = await TestBed.open();
    const [a] = await registered(bed, "a");
    const watch = (await bed.process()).registry.watch("orders");
    expect(await next(bed, watch)).toEqual(["a"]);
    await registered(bed, "b");
    expect(await next(bed, watch)).toEqual(["a", "b"]);
    a!.report("warning");
    const { value } = await bed.until(watch.next());
    expect((value as ServiceSnapshot).instances[0]).toMatchObject({ id: "a", health: "warning" });
    await bed.until(a!.deregister());
    expect(await next(bed, watch)).toEqual(["b"]);
    await watch.return?.();
  });

  it("yields an empty snapshot for a service without instances", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const watch = registry.watch("orders");
    expect(await next(bed, watch)).toEqual([]);
    await registered(bed, "a");
    expect(await next(bed, watch)).toEqual(["a"]);
    await watch.return?.();
  });

  it("skips to the latest snapshot for a slow reader", async () => {
    const bed = await TestBed.open();
    const watch = (await bed.process()).registry.watch("orders");
    expect(await next(bed, watch)).toEqual([]);
    for (const id of ["a", "b", "c"]) await registered(bed, id);
    await bed.clock.advance(100);
    expect(await next(bed, watch)).toEqual(["a", "b", "c"]);
    await watch.return?.();
  });

  it("keeps the last known instances, marked as stale, while the store is unreachable", async () => {
    const bed = await TestBed.open();
    await registered(bed, "a", "b");
    const { registry, link } = await bed.process();
    const errors: Error[] = [];
    const watch = registry.watch("orders", { onError: (error) => errors.push(error) });
    expect(await next(bed, watch)).toEqual(["a", "b"]);
    link.cut();
    const { value: stale } = await bed.until(watch.next());
    expect(stale).toMatchObject({ isStale: true, instances: [{ id: "a" }, { id: "b" }] });
    expect(errors[0]?.message).toContain("cut");
    await registered(bed, "c");
    link.heal();
    const { value: fresh } = await bed.until(watch.next());
    const ids = [{ id: "a" }, { id: "b" }, { id: "c" }];
    expect(fresh).toMatchObject({ isStale: false, instances: ids });
    await watch.return?.();
  });

  it("keeps all instances through a wipe of the store, and reports later changes", async () => {
    const cluster = new KvCluster({ kv, raft });
    const { clock } = cluster;
    const dependencies = { clock, random: seededRandom("registry") };
    const registry = createRegistry(await cluster.start(), {}, dependencies);
    const ids = ["a", "b", "c"];
    const registering = ids.map((id) => registry.register(orders(id), { ttlSeconds: 5 }));
    const registrations = await cluster.settled(Promise.all(registering));
    const watch = registry.watch("orders");
    const seen: string[][] = [];
    const watching = (async () => {
      for await (const { instances } of watch) seen.push(instances.map(({ id }) => id));
    })();
    await cluster.until(() => seen.length > 0);
    for (const name of ids) await cluster.crash(name);
    for (const name of ids) await cluster.boot(name, new MemoryFileSystem());
    await clock.advance(20_000);
    expect(registrations.map(({ state }) => state)).toEqual([
      "registered",
      "registered",
      "registered",
    ]);
    expect(new Set(seen.map(String))).toEqual(new Set(["a,b,c"]));
    await cluster.settled(registrations[1]!.deregister());
    await cluster.until(() => seen.at(-1)!.length === 2);
    expect(seen.at(-1)).toEqual(["a", "c"]);
    await watch.return!();
    await watching;
    await cluster.settled(Promise.all(registrations.map((each) => each.deregister())));
    await cluster.stop();
  });

  it("catches up within a minute if the store's history differs from its events", async () => {
    const bed = await TestBed.open();
    const [a] = await registered(bed, "a", "b", "c");
    const { registry, link } = await bed.process();
    const watch = registry.watch("orders");
    expect(await next(bed, watch)).toEqual(["a", "b", "c"]);
    link.hidesChanges = true;
    await bed.until(a!.deregister());
    await registered(bed, "d");
    await bed.clock.advance(1_000);
    link.hidesChanges = false;
    const seen = next(bed, watch);
    await bed.clock.advance(66_000);
    expect(await seen).toEqual(["(a)", "b", "c", "d"]);
    expect(await next(bed, watch)).toEqual(["b", "c", "d"]);
    await watch.return?.();
  });

  it("retains the instances and sets `isProtected` when most expire together", async () => {
    const bed = await TestBed.open();
    const doomed = await bed.process();
    const registering = ["a", "b", "c"].map((id) =>
      doomed.registry.register(orders(id), { ttlSeconds: 5 }),
    );
    await bed.until(Promise.all(registering));
    await registered(bed, "d");
    const watch = (await bed.process()).registry.watch("orders");
    expect(await next(bed, watch)).toEqual(["a", "b", "c", "d"]);
    await bed.until(doomed.client.stop());
    await bed.clock.advance(20_000);
    const { value } = await bed.until(watch.next());
    expect(value).toMatchObject({ isProtected: true });
    expect((value as ServiceSnapshot).instances.map(({ isExpired }) => isExpired)).toEqual([
      true,
      true,
      true,
      false,
    ]);
    await registered(bed, "a", "b");
    await bed.clock.advance(100);
    expect(await next(bed, watch)).toEqual(["a", "b", "d"]);
    await watch.return?.();
  });

  it("resumes from a new read when the revisions that it missed are compacted", async () => {
    const bed = await TestBed.open();
    await registered(bed, "a");
    const { registry, link, client } = await bed.process();
    const watch = registry.watch("orders");
    expect(await next(bed, watch)).toEqual(["a"]);
    link.cut();
    await next(bed, watch);
    await registered(bed, "b");
    const { revision } = await bed.until(client.range(kv.withPrefix("registry/")));
    await bed.until(client.compact(revision));
    link.heal();
    expect(await next(bed, watch)).toEqual(["a", "b"]);
    await watch.return?.();
  });

  it("rejects a host with a scheme or port, and still lists one that is stored", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    for (const host of ["http://orders", "orders:80", "[::1]:80"]) {
      const registering = bed.until(registry.register(orders("a", { host })));
      await expect(registering).rejects.toThrow("without a scheme or port");
    }
    await bed.until(registry.register(orders("a", { host: "::1", url: "http://orders/v2" })));
    const stored = { host: "http://orders", port: 80, url: "", health: "passing", checks: {} };
    await bed.until(client.put("registry/orders/b", JSON.stringify(stored)));
    const lists = registry.endpoints("orders");
    expect((await bed.until(lists.next())).value).toEqual([
      { id: "a", host: "::1", port: 8080, url: "http://orders/v2" },
      { id: "b", host: "http://orders", port: 80 },
    ]);
    await lists.return?.();
  });

  it("skips and reports invalid records", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    await bed.until(client.put("registry/orders/x", "not JSON"));
    await bed.until(client.put("registry/orders/y", '{"host":"h"}'));
    await bed.until(client.put("registry/orders/z/z", "{}"));
    const codes: unknown[] = [];
    const onError = (error: unknown) => codes.push((error as { code: string }).code);
    const watch = registry.watch("orders", { onError });
    expect(await next(bed, watch)).toEqual([]);
    expect(codes).toEqual(["malformed-record", "malformed-record", "malformed-record"]);
    await registered(bed, "a");
    expect(await next(bed, watch)).toEqual(["a"]);
    await bed.until(client.put("registry/orders/x", "still not"));
    await bed.clock.advance(100);
    expect(codes).toHaveLength(4);
    await watch.return?.();
  });

  it("finishes when its signal aborts, and throws when the store's client stops", async () => {
    const bed = await TestBed.open();
    const { registry, client } = await bed.process();
    const given = new AbortController();
    const watch = registry.watch("orders", { signal: given.signal });
    await next(bed, watch);
    const end = watch.next();
    given.abort();
    expect(await bed.until(end)).toEqual({ done: true, value: undefined });
    const stopped = registry.watch("orders");
    await next(bed, stopped);
    const failure = expect(bed.until(stopped.next())).rejects.toMatchObject({
      code: "stopped",
    });
    await bed.until(client.stop());
    await failure;
  });

  it("`instances` reads a service that spans several pages", async () => {
    const bed = await TestBed.open();
    const ids = Array.from({ length: 230 }, (_, at) => `i${String(at).padStart(3, "0")}`);
    await registered(bed, ...ids);
    const { registry } = await bed.process();
    const found = await bed.until(registry.instances("orders"));
    expect(found.map(({ id }) => id)).toEqual(ids);
  });

  it("`instances` reads all pages at one revision while instances change", async () => {
    const bed = await TestBed.open();
    const ids = Array.from({ length: 110 }, (_, at) => `i${100 + at}`);
    await registered(bed, ...ids);
    const { registry, link, client } = await bed.process();
    link.range = async (keys, options) => {
      expect(options, "a count would visit all later pages").toMatchObject({ skipCount: true });
      const page = await client.range(keys, options);
      await client.delete(keys);
      return page;
    };
    expect((await bed.until(registry.instances("orders"))).map(({ id }) => id)).toEqual(ids);
  });

  it("failed reads and invalid arguments throw RegistryError", async () => {
    const bed = await TestBed.open();
    const { registry, link, client } = await bed.process();
    link.cut();
    await expect(registry.instances("orders")).rejects.toMatchObject({ code: "unavailable" });
    link.heal();
    await bed.until(client.stop());
    await expect(registry.services()).rejects.toMatchObject({ code: "stopped" });
    expect(() => registry.watch("a/b")).toThrow("service must be");
    expect(() => registry.watch("a", { protection: { maxMs: 0 } })).toThrow("protection.maxMs");
  });
});

describe("endpoints for a load balancer", () => {
  it("exclude critical and deregistered instances", async () => {
    const bed = await TestBed.open();
    const [a, b] = await registered(bed, "a", "b");
    const { registry } = await bed.process();
    const clock = bed.clock;
    const endpoints = registry.endpoints("orders");
    const balancer = createLoadBalancer({ endpoints }, { clock });
    const ids = () => balancer.endpoints.map(({ endpoint }) => endpoint.id);
    await bed.until(balancer.start());
    expect(ids()).toEqual(["a", "b"]);
    a!.report("critical", "no database");
    await bed.clock.advance(100);
    expect(ids()).toEqual(["b"]);
    a!.report("warning");
    await bed.clock.advance(100);
    expect(ids().toSorted()).toEqual(["a", "b"]);
    await bed.until(b!.deregister());
    await bed.clock.advance(100);
    expect(ids()).toEqual(["a"]);
    await bed.until(balancer.stop());
  });

  it("have the instance's fields, with its version in the metadata", async () => {
    const bed = await TestBed.open();
    const { registry } = await bed.process();
    const given = orders("a", { zone: "z", weight: 2, version: "3", metadata: { k: "v" } });
    await bed.until(registry.register(given));
    const endpoints = registry.endpoints("orders", { health: "passing" });
    const { value } = await bed.until(endpoints.next());
    const { service: _, version: __, ...rest } = given;
    expect(value).toEqual([{ ...rest, metadata: { k: "v", version: "3" } }]);
    await bed.until(endpoints.return!());
  });
});
