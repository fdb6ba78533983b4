import { renderMetrics } from "@quorate/runtime/metrics";
import { recordLogs, TraceRecorder } from "@quorate/test-kit/trace-recorder";
import { expect, it, vi } from "vitest";
import { orders, TestBed } from "./test-bed.ts";

it("registrations and watches belong to no trace", async () => {
  const tracer = new TraceRecorder();
  const bed = await TestBed.open();
  const { registry, client } = await bed.process();
  const seen = new Set<string>();
  for (const method of ["grantLease", "watch"] as const) {
    const call: any = client[method].bind(client);
    vi.spyOn(client, method).mockImplementation((...values: unknown[]) => {
      seen.add(`${method} in ${tracer.current}`);
      return call(...values);
    });
  }
  const registration = await bed.until(tracer.as("alice", () => registry.register(orders("a"))));
  const watch = registry.watch("orders");
  await bed.until(tracer.as("alice", () => watch.next()));
  await bed.until(Promise.all([registration.stop(), watch.stop()]));
  expect([...seen]).toEqual(["grantLease in none", "watch in none"]);
});

it("an outage shows in the metrics, and is logged once unless it has a listener", async () => {
  const logs = recordLogs();
  const bed = await TestBed.open();
  const { registry, link } = await bed.process();
  const silent = await bed.until(registry.register(orders("a")));
  const observed = await bed.until(registry.register(orders("b")));
  observed.onState(() => {});
  const watches = [registry.watch("orders"), registry.watch("orders", { onError: () => {} })];
  await bed.until(Promise.all(watches.map((watch) => watch.next())));
  link.cut();
  const operator = await bed.client();
  for (const { id } of await bed.until(operator.leases()))
    await bed.until(operator.revokeLease(id));
  await bed.clock.advance(30_000);
  expect(registry.metrics()).toMatchObject({ registered: 0, registering: 2, staleWatches: 2 });
  link.heal();
  await bed.clock.advance(10_000);
  expect(await renderMetrics({ registry })).toContain(
    'quorate_registry_registered{name="registry"} 2',
  );
  await bed.until(Promise.all([silent, observed, ...watches].map((each) => each.stop())));
  expect(registry.metrics()).toMatchObject({
    registered: 0,
    registering: 0,
    watches: 0,
    replacedLeases: 2,
  });
  expect(logs).toMatchObject([
    { code: "QUORATE_REGISTRY_WATCH", service: "orders" },
    { code: "QUORATE_REGISTRATION", service: "orders", instance: "a" },
  ]);
});

it("being superseded is logged, and stopping the store's client is not", async () => {
  const logs = recordLogs();
  const bed = await TestBed.open();
  const [first, second] = [await bed.process(), await bed.process()];
  await bed.until(first.registry.register(orders("a")));
  await bed.until(second.registry.register(orders("a")));
  await bed.until(second.registry.watch("orders").next());
  await bed.clock.advance(20_000);
  await bed.until(second.client.stop());
  await bed.clock.advance(20_000);
  expect(logs).toMatchObject([{ level: "error", err: { code: "superseded" } }]);
});
