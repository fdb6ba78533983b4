import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  type CacheOptions,
  type ExtendedKvClient,
  type KvCache,
  put,
  remove,
  utf8,
} from "../src/index.ts";
import { ReplaceableStore } from "./replaceable-store.ts";

let store: ReplaceableStore;
let client: ExtendedKvClient;
let states: string[];
let changes: string[];

beforeEach(async () => {
  store = await ReplaceableStore.start();
  client = await store.client();
  store.apply(put("c/a", "1"), put("other", "x"));
  states = [];
  changes = [];
});
afterEach(() => store.stop());

async function open(options: CacheOptions = {}): Promise<KvCache> {
  const cache = await store.settled(client.cache("c/", { staleAfterMs: 900, ...options }));
  cache.onState((state) => states.push(state));
  cache.onChange(({ events, isReload }) => {
    const described = events.map(({ kind, kv }) => `${kind} ${utf8(kv.key)}`);
    changes.push(`${isReload ? "reload: " : ""}${described.join(", ")}`);
  });
  return cache;
}

const contents = (cache: KvCache): object => Object.fromEntries(cache.getStrings());

describe("a prefix cache", () => {
  it("loads the prefix, follows its changes, and stays fresh while idle", async () => {
    const cache = await open();
    expect([contents(cache), cache.revision, cache.size]).toEqual([{ "c/a": "1" }, 3, 1]);
    store.apply(put("c/ü", "ö"), remove("c/a"), put("other", "y"));
    await store.clock.advance(5_000);
    expect([cache.getString("c/ü"), cache.get("c/a"), cache.revision]).toEqual(["ö", undefined, 6]);
    expect(cache.entries()).toEqual([await store.settled(client.get("c/ü"))]);
    expect([cache.getStrings("c/ü").size, cache.getStrings("c/z").size]).toEqual([1, 0]);
    expect(states).toEqual([]);
    expect(() => cache.get("a")).toThrow(/does not start with the cache's prefix "c\/"/);
  });

  it("never shows part of a transaction that arrives in fragments", async () => {
    const cache = await open();
    const success = [put("c/a", "2"), put("c/b", "2"), put("c/c", "2")];
    store.apply({ kind: "transaction", compares: [], success, failure: [] });
    await store.settled(cache.sync());
    expect(changes).toEqual(["put c/a, put c/b, put c/c"]);
  });

  it("waitFor makes one's own write visible, even outside the prefix, without a probe", async () => {
    const cache = await open({ staleAfterMs: 600_000 });
    for (const key of ["c/a", "other"]) {
      const outcome = await store.settled(client.put(key, "mine"));
      if (outcome.kind !== "committed") throw new Error(outcome.reason);
      await store.settled(cache.waitFor(outcome.result.revision, { timeoutMs: 100 }));
    }
    expect(cache.getString("c/a")).toBe("mine");
    await expect(store.settled(cache.waitFor(99))).rejects.toMatchObject({ code: "unavailable" });
  });

  it("reports a disconnection, keeps its view, and reloads after a compaction", async () => {
    const cache = await open();
    store.network.partition("node", "client0");
    await store.clock.advance(2_500);
    expect([cache.state, cache.isStale, contents(cache)]).toEqual([
      "disconnected",
      true,
      { "c/a": "1" },
    ]);
    expect(cache.error).toMatchObject({ code: "unavailable" });
    store.apply(remove("c/a"), put("c/b", "2"), put("c/b", "3"), { kind: "compact", revision: 6 });
    store.network.heal();
    await store.clock.advance(3_000);
    expect(states.slice(-2)).toEqual(["reloading", "fresh"]);
    expect(changes).toEqual(["reload: delete c/a, put c/b"]);
    expect([contents(cache), cache.error]).toEqual([{ "c/b": "3" }, undefined]);
  });

  it("reports lagging when reads succeed but the watch delivers nothing", async () => {
    store.server!();
    const onStream = store.transport.onStream.bind(store.transport);
    store.transport.onStream = (protocol) => onStream(protocol, () => new Promise(() => {}));
    store.replace({ clusterId: "first" });
    const cache = await open();
    store.apply(put("c/a", "1"));
    await store.clock.advance(2_000);
    expect([cache.state, states]).toEqual(["lagging", ["lagging"]]);
  });

  it("reloads a replaced store that has the same revision and key count", async () => {
    const cache = await open();
    store.replace({ clusterId: "second" });
    store.apply(put("c/a", "new"), put("other", "x"));
    await store.settled(client.get("other"));
    expect(cache.isStale).toBe(true);
    await store.settled(cache.waitFor(3));
    expect([contents(cache), changes]).toEqual([{ "c/a": "new" }, ["reload: put c/a"]]);
  });

  it("picks up the keys that a running restore adds without events", async () => {
    store.replace({ clusterId: "restored" });
    const entry = { value: "v", createRevision: 2, modRevision: 2, version: 1, lease: 0 };
    const piece = { kind: "load", revision: 9, leases: [] } as const;
    store.apply({ ...piece, kvs: [{ ...entry, key: "c/1" }] });
    const cache = await open();
    store.apply({ ...piece, kvs: [{ ...entry, key: "c/2" }] });
    await store.settled(cache.sync());
    expect(contents(cache)).toEqual({ "c/1": "v", "c/2": "v" });
  });

  it("holds exactly maxBytes, keeps its last view above that, and recovers", async () => {
    const maxBytes = 64 + "c/a".length + 1;
    await expect(open({ maxBytes: maxBytes - 1 })).rejects.toThrow(/maxBytes is 67/);
    const cache = await open({ maxBytes, staleAfterMs: 30_000 });
    store.apply(put("c/a", "22"));
    await store.clock.advance(100);
    expect([cache.state, cache.bytes, contents(cache)]).toEqual(["too-large", 68, { "c/a": "1" }]);
    store.apply(put("c/a", "3"));
    await store.clock.advance(31_000);
    expect([cache.state, contents(cache)]).toEqual(["fresh", { "c/a": "3" }]);
  });

  it("reports a listener's failure and keeps running", async () => {
    const errors: unknown[] = [];
    const cache = await open({ onError: (error) => errors.push(error) });
    cache.onChange(() => {
      throw undefined as unknown as Error;
    });
    store.apply(put("c/a", "2"));
    await store.settled(cache.sync());
    expect([errors, cache.getString("c/a"), cache.state]).toEqual([[undefined], "2", "fresh"]);
  });

  it.each(["cache", "client"])("stopping the %s fails waits and keeps the view", async (which) => {
    const cache = await open();
    const waiting = cache.waitFor(99).catch((error: unknown) => error);
    await store.settled(
      (which === "cache" ? cache : client)[Symbol.asyncDispose]() as Promise<void>,
    );
    expect(await waiting).toMatchObject({ code: "stopped" });
    store.apply(put("c/a", "2"));
    await store.clock.advance(2_000);
    expect([states, contents(cache)]).toEqual([["stopped"], { "c/a": "1" }]);
  });
});
