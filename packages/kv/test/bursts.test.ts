import { getEventListeners } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { TestCluster } from "./test-cluster.ts";

async function start(options) {
  const cluster = new TestCluster();
  const kv = await cluster.start(options);
  onTestFinished(async () => {
    await cluster.settled(kv.stop());
    await cluster.stop();
  });
  await cluster.settled(kv.put("first", ""));
  const burst = (length, call) => Array.from({ length }, (_, at) => kv.put(`${at}`, "", call));
  const reasons = async (calls) =>
    (await cluster.settled(Promise.all(calls))).map(({ kind, reason }) => reason ?? kind);
  return { cluster, kv, burst, reasons };
}

describe("calls beyond maxInflight", () => {
  it("wait for their turn", async () => {
    const { cluster, kv, burst, reasons } = await start();
    const { signal } = new AbortController();
    const writes = [...burst(2_500), kv.put("last", "1", { signal })];
    const reads = Promise.all([kv.getString("first"), kv.leases()]);
    expect(kv.metrics()).toMatchObject({ inFlight: 1_024, queued: 1_479 });
    expect(new Set(await reasons(writes))).toEqual(new Set(["committed"]));
    expect(await cluster.settled(reads)).toEqual(["", []]);
    expect(kv.metrics()).toMatchObject({ inFlight: 0, queued: 0, overloaded: 0 });
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });

  it("are rejected beyond maxQueuedBytes", async () => {
    const { kv, reasons } = await start({ maxInflight: 1, maxQueuedBytes: 25_000 });
    const writes = ["a", "b", "c", "d"].map((key) => kv.put(key, "x".repeat(10_000)));
    expect(await reasons(writes)).toEqual(["committed", "committed", "committed", "overloaded"]);
  });

  it("end without effect at their own timeout or abort, or when the client stops", async () => {
    const { cluster, kv, burst, reasons } = await start({ maxInflight: 1, timeoutMs: 60_000 });
    cluster.leader = undefined;
    const waiting = burst(20_000);
    expect(await reasons(burst(1, { timeoutMs: 100 }))).toEqual(["overloaded"]);
    const controller = new AbortController();
    const aborted = burst(2, { signal: controller.signal });
    controller.abort();
    expect(await reasons(aborted)).toEqual(["aborted", "aborted"]);
    await cluster.settled(kv.stop());
    expect(new Set(await reasons(waiting))).toEqual(new Set(["stopped"]));
    expect(cluster.machine.machine.size).toBe(1);
  });
});
