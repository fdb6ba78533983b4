import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type ExtendedKvClient, put, scan, serveKv, value, version } from "../src/index.ts";
import { ReplaceableStore } from "./replaceable-store.ts";

let store: ReplaceableStore;
let kv: ExtendedKvClient;

beforeEach(async () => {
  store = await ReplaceableStore.start();
  kv = await store.client();
});
afterEach(() => store.stop());

/** Lets a test pass what a JavaScript caller could. */
const wrong = (argument: unknown): never => argument as never;
const transact = (parts: object): Promise<unknown> =>
  kv.transaction({ compares: [], success: [], failure: [], ...parts });

describe("invalid arguments are rejected by name, and nothing is written", () => {
  it.each<[string, () => unknown]>([
    ["key must be a string or a Uint8Array, not 7", () => kv.put(wrong(7), "v")],
    ["value must be a string or a Uint8Array, not an object", () => kv.put("k", wrong({ a: 1 }))],
    ["value must be a string or a Uint8Array, not an array", () => kv.put("k", wrong([1]))],
    ["lease must be a lease ID, not an object", () => kv.put("k", "v", wrong({ lease: {} }))],
    ['unknown option "ttl"', () => kv.put("k", "v", wrong({ ttl: 5 }))],
    ["put takes an options object", () => kv.put("k", "v", wrong(5))],
    ["timeoutMs must be", () => kv.get("k", wrong({ timeoutMs: "3000" }))],
    ["consistency must be", () => kv.get("k", wrong({ consistency: "strong" }))],
    ["keys.key must be", () => kv.delete(wrong({ prefix: "a/" }))],
    ["keys must be a range such as withPrefix", () => kv.range(wrong("a/"))],
    ["keys must be a range such as withPrefix", () => scan(kv, wrong("a/")).next()],
    ["sort.order must be", () => kv.range(wrong({ key: "a" }), wrong({ sort: { order: "desc" } }))],
    ["compares must be an array", () => transact({ compares: undefined })],
    ["relation must be", () => transact({ compares: [version("k", wrong("=="), 0)] })],
    ["operand must be a string", () => transact({ compares: [value("k", "=", wrong(1))] })],
    ["kind must be", () => transact({ success: [Promise.resolve()] })],
    ["value must be", () => transact({ failure: [put("k", wrong(1))] })],
    ["unknown option", () => transact({ success: [put("k", "v", wrong({ leaseId: 1 }))] })],
    ["unknown option", () => kv.grantLease(wrong({ ttl: 5 }))],
    ["ttlSeconds must be an integer", () => kv.grantLease({ ttlSeconds: 1.5 })],
    ["id must be an integer", () => kv.timeToLive(wrong("1"))],
    ["revision must be an integer", () => kv.exportFrom(NaN)],
    ["unknown option", () => kv.watch("k", wrong({ revision: 2 }))],
    ['unknown option "revision"', () => kv.getString("k", wrong({ revision: 1 }))],
    ['unknown option "prefix"', () => kv.delete("a/", wrong({ prefix: true }))],
    ['unknown option "recursive"', () => kv.watch("a/", wrong({ recursive: true }))],
    ["maxBytes must be", () => kv.cache("k", { maxBytes: 0 })],
    ["nodes must be", () => store.client(wrong({ nodes: "node" }))],
    ["unknown option", () => serveKv(store.log, store.transport, wrong({ name: "a" }))],
    ["log must be a replicated log", () => serveKv(wrong(store.transport), wrong(store.log))],
  ])("%s", async (message, call) => {
    const failure = { code: "invalid-option", message: expect.stringContaining(message) };
    await expect(store.settled((async () => call())())).rejects.toMatchObject(failure);
    expect(store.log.machine.revision).toBe(1);
  });
});

describe("the client", () => {
  it("reads strings", async () => {
    store.apply(put("a/2", "ü"), put("a/1", ""), put("b", "x"));
    expect(await store.settled(kv.getString("a/1"))).toBe("");
    expect(await store.settled(kv.getString("a/3"))).toBeUndefined();
    expect([...(await store.settled(kv.getStrings("a/")))].join(" ")).toBe("a/1, a/2,ü");
  });

  it("follows a changing node list, and keeps the last one if it becomes empty", async () => {
    const warning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    let nodes = ["gone"];
    const client = await store.client({ nodes: () => nodes });
    nodes = ["node"];
    expect(await store.settled(client.put("k", "v"))).toMatchObject({ kind: "committed" });
    nodes = [];
    await store.settled(client.watch("k", { startRevision: 2 }).next());
    expect(warning).toHaveBeenCalledOnce();
    warning.mockRestore();
  });

  it("reports unknown, not rejected, if a retry is rejected after a possible commit", async () => {
    await store.settled(kv.put("first", ""));
    vi.spyOn(store.log, "propose")
      .mockResolvedValueOnce({ kind: "unknown", reason: "timeout" })
      .mockResolvedValue({ kind: "rejected", reason: "too-large" });
    expect(await store.settled(kv.put("k", "v"))).toMatchObject({ kind: "unknown" });
  });

  it("fails every watch that starts after stop", async () => {
    await kv.stop();
    for (const startRevision of [1, 2, 0]) {
      const next = store.settled(kv.watch("k", { startRevision }).next());
      await expect(next).rejects.toMatchObject({ code: "stopped" });
    }
  });
});

describe("stopping a server", () => {
  it("waits for the requests in flight", async () => {
    await store.settled(kv.put("first", ""));
    let commit = (): void => {};
    const propose = store.log.propose.bind(store.log);
    vi.spyOn(store.log, "propose").mockImplementation(async (command, options) => {
      await new Promise<void>((resolve) => (commit = resolve));
      return propose(command, options);
    });
    const written = kv.put("k", "v");
    await store.clock.advance(100);
    const stopped = vi.fn<() => void>();
    void store.server!.stop().then(stopped);
    await store.clock.advance(100);
    expect(stopped).not.toHaveBeenCalled();
    commit();
    expect(await store.settled(written)).toMatchObject({ kind: "committed" });
    expect(stopped).toHaveBeenCalled();
  });
});
