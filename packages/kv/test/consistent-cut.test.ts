import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { consistentCut, type ExtendedKvClient, KvStateMachine } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";

const NAMES = ["a", "b", "c"];

/** Three stores that one writer updates in order, and whose reads are delayed at random. */
async function busyStores(seed: number) {
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const delay = () => pause(clock, random.next() * 10);
  const stores = await Promise.all(NAMES.map(() => startLocalKv({}, { clock, random })));
  const clients = await Promise.all(stores.map((store) => store.client()));
  const stopping = new AbortController();
  const writing = (async () => {
    for (let at = 0; !stopping.signal.aborted; at++) {
      expect(await clients[at % 3]!.put("count", `${at}`)).toMatchObject({ kind: "committed" });
      await pause(clock, 0.5);
    }
  })();
  const slow = (client: ExtendedKvClient): Pick<ExtendedKvClient, "range" | "holdWrites"> => ({
    range: async (...args) => {
      await delay();
      const result = await client.range(...args);
      await delay();
      return result;
    },
    holdWrites: (holdMs) => client.holdWrites(holdMs),
  });
  return {
    clock,
    clients,
    readers: new Map(NAMES.map((name, at) => [name, slow(clients[at]!)])),
    revisions: () => stores.map(({ machine }) => machine.revision),
    [Symbol.asyncDispose]: async () => {
      stopping.abort();
      await clock.until(writing);
      await clock.until(Promise.all(stores.map((store) => store.stop())));
    },
  };
}

describe("consistentCut", () => {
  it.each([1, 2, 3])("returns revisions of one instant under writes (seed %i)", async (seed) => {
    await using busy = await busyStores(seed);
    const { clock, readers } = busy;
    const seen = new Set<number>();
    for (let round = 0; round < 8; round++) {
      await clock.until(pause(clock, 5));
      const during = async () => busy.revisions();
      const cut = await clock.until(consistentCut(readers, { during }, { clock }));
      expect([...cut.revisions.values()]).toEqual(cut.captured);
      seen.add(cut.revisions.get("a")!);
    }
    expect(seen.size).toBe(8);
  });

  it("fails rather than guess if the nodes ignore holds", async () => {
    await using busy = await busyStores(4);
    const { clock } = busy;
    for (const reader of busy.readers.values()) reader.holdWrites = () => {};
    const cut = consistentCut(busy.readers, { timeoutMs: 10 }, { clock });
    await expect(clock.until(cut)).rejects.toMatchObject({ code: "unavailable" });
  });

  it("cannot block writes if its process dies during a hold", async () => {
    await using busy = await busyStores(5);
    const [client] = busy.clients;
    client!.holdWrites(60_000);
    await busy.clock.until(pause(busy.clock, 1));
    expect(await busy.clock.until(client!.put("k", "v"))).toMatchObject({ kind: "committed" });
  });
});

describe("advanceRevision", () => {
  it("raises the revision, never lowers it, and keeps keys, snapshots and backups valid", async () => {
    await using store = await startLocalKv();
    const kv = await store.client();
    await kv.put("before", "1");
    expect(await kv.advanceRevision(1e12)).toMatchObject({ result: { revision: 1e12 } });
    expect(await kv.advanceRevision(5)).toMatchObject({ result: { revision: 1e12 } });
    await kv.put("after", "2");
    expect(await kv.get("before")).toMatchObject({ modRevision: 2 });
    expect(await kv.get("after")).toMatchObject({ createRevision: 1e12 + 1 });

    const fromSnapshot = new KvStateMachine();
    await fromSnapshot.restore(store.machine.snapshot());
    const fromBackup = new KvStateMachine();
    await fromBackup.importFrom([await kv.exportFrom(0)]);
    for (const copy of [fromSnapshot, fromBackup]) {
      expect(copy.revision).toBe(1e12 + 1);
      expect(copy.reads.size).toBe(2);
    }
  });

  it("leaves a cache current", async () => {
    await using store = await startLocalKv();
    const kv = await store.client();
    await using cache = await kv.cache("menu/");
    await kv.advanceRevision(1_000);
    await kv.put("menu/1", "soup");
    await expect.poll(() => cache.getString("menu/1")).toBe("soup");
  });
});
