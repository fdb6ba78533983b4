import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type ExtendedKvClient, put } from "../src/index.ts";
import { isSameHistory } from "../src/internal.ts";
import { encodeReplies } from "../src/protocol/reply-codec.ts";
import { ReplaceableStore } from "./replaceable-store.ts";

let store: ReplaceableStore;
let client: ExtendedKvClient;

beforeEach(async () => {
  store = await ReplaceableStore.start();
  client = await store.client();
});
afterEach(() => store.stop());

const REPLACEMENTS = [
  ["a wipe", { clusterId: "second" }],
  ["a recovery", { clusterId: "first", term: 2 ** 26 }],
] as const;

describe("a replaced store", () => {
  it.each(REPLACEMENTS)("%s fails a watch although the revision is higher", async (_, identity) => {
    const watch = client.watch("k");
    await store.settled(watch.started);
    store.apply(put("k", "old"));
    await store.settled(watch.next());
    store.replace(identity);
    store.apply(put("k", "1"), put("k", "2"), put("k", "3"));
    const failure = { code: "compacted", isStoreReplaced: true, compactRevision: 4 };
    await expect(store.settled(watch.next())).rejects.toMatchObject(failure);
    const next = await store.settled(client.watch("k", { startRevision: 4 }).next());
    expect(next.value).toMatchObject({ revision: 4 });
  });

  it("fails a watch that starts from a revision read in the previous store", async () => {
    await store.settled(client.get("k"));
    store.replace({ clusterId: "second" });
    store.apply(put("k", "1"));
    const next = client.watch("k", { startRevision: 2 }).next();
    await expect(store.settled(next)).rejects.toMatchObject({ isStoreReplaced: true });
  });

  it.each(REPLACEMENTS)("%s loses a lease although its ID exists again", async (_, identity) => {
    const lease = await store.settled(client.grantLease({ ttlSeconds: 60 }));
    store.replace(identity);
    store.apply({ kind: "grant-lease", lease: lease.id, ttlSeconds: 60 });
    const error = await store.settled(lease.keepAliveOnce()).catch((thrown: unknown) => thrown);
    expect(error).toBe(lease.lost.reason);
    expect(lease.lost.reason).toMatchObject({ code: "lease-not-found", isStoreReplaced: true });
  });

  it("an election, or an upgraded cluster that gets its first ID, is no replacement", async () => {
    store.replace({ clusterId: undefined });
    const lease = await store.settled(client.grantLease({ ttlSeconds: 60 }));
    for (const clusterId of ["assigned", undefined, "assigned"]) {
      store.log.identity = { clusterId, term: store.log.identity.term + 1 };
      await store.settled(lease.keepAliveOnce());
    }
    expect(lease.lost.aborted).toBe(false);
  });

  it.each([
    [true, undefined, { clusterId: "assigned" }],
    [true, "first", { clusterId: "first", term: 5 }],
    [false, undefined, { clusterId: undefined, term: 2 ** 26 }],
    [false, undefined, { clusterId: "assigned", term: 2 ** 26 }],
    [false, "first", { clusterId: "not-the-first" }],
  ])("`isSameHistory` is %s from the cluster ID %s to %j", async (isSame, clusterId, identity) => {
    store.replace({ clusterId });
    await store.settled(client.get("k"));
    const earlier = client.history!;
    store.replace(identity);
    await store.settled(client.get("k"));
    expect(isSameHistory(earlier, client.history!)).toBe(isSame);
  });

  it("a stale read does not report an identity", async () => {
    await store.settled(client.get("k", { consistency: "stale" }));
    expect(client.history).toBeUndefined();
  });
});

describe("identities that a client generates", () => {
  it("lease IDs and nonces differ after a wipe and between clients with one seed", async () => {
    const ids = new Set<unknown>();
    for (const clusterId of ["second", "third"]) {
      store.replace({ clusterId });
      const openSession = vi.spyOn(store.log, "openSession");
      const another = await store.client();
      ids.add((await store.settled(another.grantLease({ ttlSeconds: 5 }))).id);
      ids.add(openSession.mock.calls[0]![0]?.nonce);
    }
    expect(ids.size).toBe(4);
  });

  it("every retry of opening a session has the same nonce, even across writes", async () => {
    const openSession = vi.spyOn(store.log, "openSession");
    openSession.mockResolvedValue({ kind: "unknown", reason: "timeout" });
    await store.settled(client.put("k", "v"));
    await store.settled(client.put("k", "v"));
    const nonces = openSession.mock.calls.map(([options]) => options?.nonce);
    expect(nonces.length).toBeGreaterThan(2);
    expect([...new Set(nonces)]).toEqual([expect.any(Number)]);
  });
});

describe("protocol version 1", () => {
  type Handler = Parameters<typeof store.transport.onRequest>[1];
  function intercept(wrap: (handler: Handler) => Handler): void {
    const onRequest = store.transport.onRequest.bind(store.transport);
    store.transport.onRequest = (protocol, handler) => onRequest(protocol, wrap(handler));
    store.replace({ clusterId: "first" });
  }

  it("is rejected by a node", async () => {
    intercept(
      (handler) => (from, message, signal) => handler(from, message.slice().fill(1, 0, 1), signal),
    );
    await expect(store.settled(client.get("k"))).rejects.toMatchObject({
      code: "unsupported-version",
    });
  });

  it("is rejected by a client", async () => {
    intercept(() => () => encodeReplies([{ kind: "refused", code: "malformed" }], 0).fill(1, 0, 1));
    await expect(store.settled(client.get("k"))).rejects.toThrow("protocol version 1 is not 2");
  });
});
