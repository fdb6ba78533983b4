import * as kv from "@quorate/kv";
import { createLoadBalancer } from "@quorate/load-balancer";
import * as raft from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { KvCluster } from "@quorate/test-kit/kv-cluster";
import { describe, expect, it } from "vitest";
import { createRegistry, type Registration, type ServiceSnapshot } from "../src/index.ts";
import { orders, Workshop } from "./workshop.ts";

type Snapshots = AsyncIterableIterator<ServiceSnapshot>;

/** Who is in the next snapshot; expired ones in brackets. */
async function next(workshop: Workshop, watch: Snapshots): Promise<string[]> {
  const { value } = await workshop.until(watch.next());
  return (value as ServiceSnapshot).instances.map(({ id, isExpired }) =>
    isExpired ? `(${id})` : id,
  );
}

async function registered(workshop: Workshop, ...ids: readonly string[]): Promise<Registration[]> {
  const { registry } = await workshop.process();
  const registering = ids.map((id) => registry.register(orders(id), { ttlSeconds: 5 }));
  return workshop.until(Promise.all(registering));
}

describe("a watch of a service", () => {
  it("tells what is there, and then every change, without a gap", async () => {
    const workshop = await Workshop.open();
    const [a] = await registered(workshop, "a");
    const watch = (await workshop.process()).registry.watch("orders");
    expect(await next(workshop, watch)).toEqual(["a"]);
    await registered(workshop, "b");
    expect(await next(workshop, watch)).toEqual(["a", "b"]);
    a!.report("warning");
    const { value } = await workshop.until(watch.next());
    expect((value as ServiceSnapshot).instances[0]).toMatchObject({ id: "a", health: "warning" });
    await workshop.until(a!.deregister());
    expect(await next(workshop, watch)).toEqual(["b"]);
    await watch.return?.();
  });

  it("a service that nobody has registered is there, without instances", async () => {
    const workshop = await Workshop.open();
    const { registry } = await workshop.process();
    const watch = registry.watch("orders");
    expect(await next(workshop, watch)).toEqual([]);
    await registered(workshop, "a");
    expect(await next(workshop, watch)).toEqual(["a"]);
    await watch.return?.();
  });

  it("a slow reader gets the newest snapshot, not all between", async () => {
    const workshop = await Workshop.open();
    const watch = (await workshop.process()).registry.watch("orders");
    expect(await next(workshop, watch)).toEqual([]);
    for (const id of ["a", "b", "c"]) await registered(workshop, id);
    await workshop.clock.advance(100);
    expect(await next(workshop, watch)).toEqual(["a", "b", "c"]);
    await watch.return?.();
  });

  it("the store is out of reach: the last known instances stay, stale, until it is back", async () => {
    const workshop = await Workshop.open();
    await registered(workshop, "a", "b");
    const { registry, link } = await workshop.process();
    const errors: Error[] = [];
    const watch = registry.watch("orders", { onError: (error) => errors.push(error) });
    expect(await next(workshop, watch)).toEqual(["a", "b"]);
    link.cut();
    const { value: stale } = await workshop.until(watch.next());
    expect(stale).toMatchObject({ isStale: true, instances: [{ id: "a" }, { id: "b" }] });
    expect(errors[0]?.message).toContain("cut");
    await registered(workshop, "c");
    link.heal();
    const { value: fresh } = await workshop.until(watch.next());
    const ids = [{ id: "a" }, { id: "b" }, { id: "c" }];
    expect(fresh).toMatchObject({ isStale: false, instances: ids });
    await watch.return?.();
  });

  it("the store comes back empty: all are kept, registered again, and changes are told as ever", async () => {
    const cluster = new KvCluster({ kv, raft });
    const { clock } = cluster;
    const dependencies = { clock, random: seededRandom("registry") };
    const registry = createRegistry(await cluster.start(), {}, dependencies);
    const ids = ["a", "b", "c"];
    const registering = ids.map((id) => registry.register(orders(id), { ttlSeconds: 5 }));
    const registrations = await cluster.settled(Promise.all(registering));
    const watch = registry.watch("orders");
    const told: string[][] = [];
    const watching = (async () => {
      for await (const { instances } of watch) told.push(instances.map(({ id }) => id));
    })();
    await cluster.until(() => told.length > 0);
    for (const name of ids) await cluster.crash(name);
    for (const name of ids) await cluster.boot(name, new MemoryFileSystem());
    await clock.advance(20_000);
    expect(registrations.map(({ state }) => state)).toEqual([
      "registered",
      "registered",
      "registered",
    ]);
    expect(new Set(told.map(String))).toEqual(new Set(["a,b,c"]));
    await cluster.settled(registrations[1]!.deregister());
    await cluster.until(() => told.at(-1)!.length === 2);
    expect(told.at(-1)).toEqual(["a", "c"]);
    await watch.return!();
    await watching;
    await cluster.settled(Promise.all(registrations.map((each) => each.deregister())));
    await cluster.stop();
  });

  it("the store has another history than it was told: what there is, is told within a minute", async () => {
    const workshop = await Workshop.open();
    const [a] = await registered(workshop, "a", "b", "c");
    const { registry, link } = await workshop.process();
    const watch = registry.watch("orders");
    expect(await next(workshop, watch)).toEqual(["a", "b", "c"]);
    link.hidesChanges = true;
    await workshop.until(a!.deregister());
    await registered(workshop, "d");
    await workshop.clock.advance(1_000);
    link.hidesChanges = false;
    const told = next(workshop, watch);
    await workshop.clock.advance(66_000);
    expect(await told).toEqual(["(a)", "b", "c", "d"]);
    expect(await next(workshop, watch)).toEqual(["b", "c", "d"]);
    await watch.return?.();
  });

  it("when most expire at once they are kept, and the snapshot says so", async () => {
    const workshop = await Workshop.open();
    const doomed = await workshop.process();
    const registering = ["a", "b", "c"].map((id) =>
      doomed.registry.register(orders(id), { ttlSeconds: 5 }),
    );
    await workshop.until(Promise.all(registering));
    await registered(workshop, "d");
    const watch = (await workshop.process()).registry.watch("orders");
    expect(await next(workshop, watch)).toEqual(["a", "b", "c", "d"]);
    await workshop.until(doomed.client.stop());
    await workshop.clock.advance(20_000);
    const { value } = await workshop.until(watch.next());
    expect(value).toMatchObject({ isProtected: true });
    expect((value as ServiceSnapshot).instances.map(({ isExpired }) => isExpired)).toEqual([
      true,
      true,
      true,
      false,
    ]);
    await registered(workshop, "a", "b");
    await workshop.clock.advance(100);
    expect(await next(workshop, watch)).toEqual(["a", "b", "d"]);
    await watch.return?.();
  });

  it("goes on from a fresh read when the revisions that it missed are compacted", async () => {
    const workshop = await Workshop.open();
    await registered(workshop, "a");
    const { registry, link, client } = await workshop.process();
    const watch = registry.watch("orders");
    expect(await next(workshop, watch)).toEqual(["a"]);
    link.cut();
    await next(workshop, watch);
    await registered(workshop, "b");
    const { revision } = await workshop.until(client.range(kv.withPrefix("registry/")));
    await workshop.until(client.compact(revision));
    link.heal();
    expect(await next(workshop, watch)).toEqual(["a", "b"]);
    await watch.return?.();
  });

  it("what no registry wrote is left out, and told", async () => {
    const workshop = await Workshop.open();
    const { registry, client } = await workshop.process();
    await workshop.until(client.put("registry/orders/x", "not JSON"));
    await workshop.until(client.put("registry/orders/y", '{"host":"h"}'));
    await workshop.until(client.put("registry/orders/z/z", "{}"));
    const codes: unknown[] = [];
    const onError = (error: unknown) => codes.push((error as { code: string }).code);
    const watch = registry.watch("orders", { onError });
    expect(await next(workshop, watch)).toEqual([]);
    expect(codes).toEqual(["malformed-record", "malformed-record", "malformed-record"]);
    await registered(workshop, "a");
    expect(await next(workshop, watch)).toEqual(["a"]);
    await workshop.until(client.put("registry/orders/x", "still not"));
    await workshop.clock.advance(100);
    expect(codes).toHaveLength(4);
    await watch.return?.();
  });

  it("ends with its signal, with its loop, and, as an error, with the store's client", async () => {
    const workshop = await Workshop.open();
    const { registry, client } = await workshop.process();
    const given = new AbortController();
    const watch = registry.watch("orders", { signal: given.signal });
    await next(workshop, watch);
    const end = watch.next();
    given.abort();
    expect(await workshop.until(end)).toEqual({ done: true, value: undefined });
    const stopped = registry.watch("orders");
    await next(workshop, stopped);
    const failure = expect(workshop.until(stopped.next())).rejects.toMatchObject({
      code: "stopped",
    });
    await workshop.until(client.stop());
    await failure;
  });

  it("finds more instances than one read brings", async () => {
    const workshop = await Workshop.open();
    const ids = Array.from({ length: 230 }, (_, at) => `i${String(at).padStart(3, "0")}`);
    await registered(workshop, ...ids);
    const { registry } = await workshop.process();
    const found = await workshop.until(registry.instances("orders"));
    expect(found.map(({ id }) => id)).toEqual(ids);
  });

  it("errors of `instances` are the registry's own; the cause is the store's", async () => {
    const workshop = await Workshop.open();
    const { registry, link, client } = await workshop.process();
    link.cut();
    await expect(registry.instances("orders")).rejects.toMatchObject({ code: "unavailable" });
    link.heal();
    await workshop.until(client.stop());
    await expect(registry.services()).rejects.toMatchObject({ code: "stopped" });
    expect(() => registry.watch("a/b")).toThrow("service must be");
    expect(() => registry.watch("a", { protection: { share: 2 } })).toThrow("protection.share");
  });
});

describe("endpoints for a load balancer", () => {
  it("feed it directly: critical ones are left out, and whoever leaves is gone", async () => {
    const workshop = await Workshop.open();
    const [a, b] = await registered(workshop, "a", "b");
    const { registry } = await workshop.process();
    const clock = workshop.clock;
    const endpoints = registry.endpoints("orders");
    const balancer = createLoadBalancer({ endpoints }, { clock });
    const ids = () => balancer.endpoints.map(({ endpoint }) => endpoint.id);
    await workshop.until(balancer.start());
    expect(ids()).toEqual(["a", "b"]);
    a!.report("critical", "no database");
    await workshop.clock.advance(100);
    expect(ids()).toEqual(["b"]);
    a!.report("warning");
    await workshop.clock.advance(100);
    expect(ids().toSorted()).toEqual(["a", "b"]);
    await workshop.until(b!.deregister());
    await workshop.clock.advance(100);
    expect(ids()).toEqual(["a"]);
    await workshop.until(balancer.stop());
  });

  it("have what the instance says of itself, its version among the metadata", async () => {
    const workshop = await Workshop.open();
    const { registry } = await workshop.process();
    const given = orders("a", { zone: "z", weight: 2, version: "3", metadata: { k: "v" } });
    await workshop.until(registry.register(given));
    const endpoints = registry.endpoints("orders", { health: "passing" });
    const { value } = await workshop.until(endpoints.next());
    const { service: _, version: __, ...rest } = given;
    expect(value).toEqual([{ ...rest, metadata: { k: "v", version: "3" } }]);
    await workshop.until(endpoints.return!());
  });
});
