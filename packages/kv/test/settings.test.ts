import { describe, expect, it } from "vitest";
import { encodeSettingsEntry } from "../src/command-versions.ts";
import { MemoryEngine } from "../src/engine/memory-engine.ts";
import { KvStateMachine } from "../src/index.ts";
import { put, run } from "./machine.ts";
import { LARGE, startCluster } from "./quota-cluster.ts";

const distinct = (nodes) => new Set(nodes.map(({ log }) => log.machine.hash())).size;

describe("a store's settings", () => {
  it("are the same on nodes with different options", async () => {
    const {
      nodes,
      kv,
      clock,
      put: write,
    } = await startCluster({}, (at) => ({
      quotaBytes: 20_000 * (at + 1),
      keepRevisions: at + 1,
      minLeaseTtlSeconds: 100 * (at + 1),
    }));
    await clock.until(kv.grantLease({ ttlSeconds: 1 }));
    expect(await write(50, String, LARGE)).toEqual(["committed", "no-space"]);
    expect(distinct(nodes)).toBe(1);
  });

  it.each([10_000, 1_000_000])("outlast a restart with a quota of %i", async (quotaBytes) => {
    const { nodes, kv, clock, put: write, restartAll } = await startCluster({});
    await write(60, String, LARGE);
    const hash = nodes[0].log.machine.hash();
    await restartAll({ quotaBytes });
    for (const { log } of nodes) {
      expect((await clock.until(log.read((machine) => machine.hash()))).value).toBe(hash);
    }
    expect(nodes[0].explain()).toContainEqual(expect.stringMatching(/quotaBytes is 100000, and/));

    expect(await clock.until(kv.configure({ quotaBytes: 200_000 }))).toMatchObject({
      result: { quotaBytes: 200_000, keepRevisions: 100_000, minLeaseTtlSeconds: 2 },
    });
    expect(await write(1, () => "more", LARGE)).toEqual(["committed"]);
    expect(distinct(nodes)).toBe(1);
  });

  it("are those of the first record, also after a snapshot", async () => {
    const [first, second] = [1, 2].map((quotaBytes) => new KvStateMachine({ quotaBytes }));
    for (const { settings } of [first, second]) {
      first.apply([{ index: 1, command: encodeSettingsEntry(settings) }]);
    }
    await second.restore(first.snapshot());
    expect(second.settings.quotaBytes).toBe(1);
  });

  it("include the key limit, so that another engine follows it or stops its node", () => {
    const limited = () =>
      new KvStateMachine({}, { engine: Object.assign(new MemoryEngine(), { maxKeyBytes: 3 }) });
    const joining = (machine, { settings }) => {
      machine.apply([{ index: 1, command: encodeSettingsEntry(settings) }]);
      return () => run(machine, put("long"));
    };
    expect(joining(new KvStateMachine(), limited())()).toMatchObject({ code: "key-too-large" });
    expect(joining(limited(), new KvStateMachine())).toThrow(/above this engine's limit of 3/);
  });

  it("do not let a long key stop a store that has moved to a more limited engine", async () => {
    const { put: write, restartAll } = await startCluster({});
    expect(await write(1, () => "old", "value")).toEqual(["committed"]);
    await restartAll({}, () => Object.assign(new MemoryEngine(), { maxKeyBytes: 3 }));
    expect(await write(1, () => "long", "value")).toEqual(["key-too-large"]);
    expect(await write(1, () => "new", "value")).toEqual(["committed"]);
  });
});
