import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { decodeBatch, encodeBatch } from "../src/codec/batch.ts";
import { encodeSettingsEntry } from "../src/command-versions.ts";
import { MemoryEngine } from "../src/engine/memory-engine.ts";
import { decodeResult, encodeCommand, KvStateMachine, put, range } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";
import { TestCluster } from "./test-cluster.ts";

/** A store, and a client that may send batches. */
async function start() {
  const clock = new VirtualClock();
  const settled = (promise) => clock.until(promise, 60_000);
  const local = await settled(startLocalKv({}, { clock }));
  onTestFinished(() => settled(local.stop()));
  const kv = await settled(local.client());
  const all = (calls) => settled(Promise.all(calls));
  await all([kv.put("a", ""), kv.put("b", "")]);
  await clock.advance(100);
  return { kv, all, machine: local.machine };
}

describe("concurrent writes", () => {
  it("share a log entry, and each has its own revision and outcome", async () => {
    const { kv, all, machine } = await start();
    const { revision } = machine;
    const outcomes = await all([
      kv.put("c", "1"),
      kv.put("d", "", { lease: 7 }),
      kv.transaction({ compares: [], failure: [], success: [put("e", ""), put("e", "")] }),
      kv.put("c", "2", { prevKv: true }),
      kv.delete("a"),
    ]);
    const { index } = outcomes[0];
    expect(outcomes).toMatchObject([
      { index, result: { kind: "put", revision: revision + 1 } },
      { kind: "rejected", reason: "lease-not-found" },
      { kind: "rejected", reason: "duplicate-key" },
      { index, result: { revision: revision + 2, prevKv: { version: 1 } } },
      { index, result: { kind: "delete", revision: revision + 3 } },
    ]);
    expect(kv.metrics()).toMatchObject({ inFlight: 0, rejectedWrites: 2 });
  });

  it("are applied in the order of their calls, also around one that is sent alone", async () => {
    const { kv, all } = await start();
    const { signal } = new AbortController();
    const outcomes = await all(
      Array.from({ length: 300 }, (_, at) => kv.put("key", "", at === 5 ? { signal } : {})),
    );
    const revisions = outcomes.map(({ result }) => result.revision);
    expect(revisions).toEqual(revisions.toSorted((one, other) => one - other));
  });

  it("are each applied once if their results do not fit in one entry", async () => {
    const { kv, all, machine } = await start();
    await all([kv.put("large", "x".repeat(1_000_000))]);
    const { revision } = machine;
    const write = (at) =>
      kv.transaction({ compares: [], failure: [], success: [put(`${at}`, ""), range("large")] });
    const outcomes = await all(Array.from({ length: 20 }, (_, at) => write(at)));
    expect(new Set(outcomes.map(({ kind }) => kind))).toEqual(new Set(["committed"]));
    expect(machine.revision).toBe(revision + 20);
  });

  it("wait at most 10 ms for writes that get no response, and keep their own timeouts", async () => {
    const cluster = new TestCluster();
    const kv = await cluster.start();
    onTestFinished(() => cluster.stop());
    await cluster.settled(kv.put("first", ""));
    cluster.mishaps.push("not applied, then silence", "not applied, then silence");
    const [stuck] = ["a", "b"].map((key) => kv.put(key, "", { timeoutMs: 500 }));
    await cluster.clock.advance(5);
    const startedMs = cluster.clock.now();
    expect(await cluster.settled(kv.put("next", ""))).toMatchObject({ kind: "committed" });
    expect(cluster.clock.now() - startedMs).toBeLessThan(20);
    expect(await cluster.settled(stuck)).toEqual({ kind: "unknown", reason: "timeout" });
  });
});

describe("a batch", () => {
  const codesOf = (machine, command) =>
    decodeBatch(machine.apply([{ index: 2, command }])[0]).map((each) => decodeResult(each).code);

  it("loses only the write whose key the leader's engine cannot hold", () => {
    const engine = new MemoryEngine();
    Object.defineProperty(engine, "maxKeyBytes", { value: 100 });
    const machine = new KvStateMachine({}, { engine });
    machine.apply([{ index: 1, command: encodeSettingsEntry(new KvStateMachine().settings) }]);
    const batch = encodeBatch(
      ["a", "k".repeat(101), "b"].map((key) => encodeCommand(put(key, ""))),
    );
    expect(codesOf(machine, machine.fitToEngine(batch))).toEqual([
      undefined,
      "key-too-large",
      undefined,
    ]);
  });

  it("applies only puts, deletes and transactions", () => {
    const machine = new KvStateMachine();
    const others = [encodeSettingsEntry(machine.settings), encodeCommand({ kind: "disarm" })];
    expect(codesOf(machine, encodeBatch(others))).toEqual(["malformed", "malformed"]);
  });
});
