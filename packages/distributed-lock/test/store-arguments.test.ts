import { startLocalKv } from "@quorate/kv/local";
import { Etcd3 } from "etcd3";
import { createClient } from "node-zookeeper-client";
import { afterAll, describe, expect, it, vi } from "vitest";
import { createEtcdStore } from "../src/etcd/index.ts";
import { createLocks } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";
import { createQuorateStore } from "../src/quorate/index.ts";
import { createZooKeeperStore } from "../src/zookeeper/index.ts";

// Neither client connects before its first request, and these tests send none.
const UNUSED_ADDRESS = "127.0.0.1:1";
const etcd = new Etcd3({ hosts: UNUSED_ADDRESS });
const zooKeeper = createClient(UNUSED_ADDRESS);
const kv = await startLocalKv();
const kvClient = await kv.client();

afterAll(async () => {
  etcd.close();
  await kv[Symbol.asyncDispose]();
});

function invalidOption(pattern: string): Error {
  const message = expect.stringMatching(pattern) as string;
  return expect.objectContaining({ name: "StoreError", code: "invalid-option", message }) as Error;
}

describe.each([
  { create: createQuorateStore, client: kvClient, advice: "connectKv", location: "prefix" },
  { create: createEtcdStore, client: etcd, advice: "new Etcd3", location: "prefix" },
  {
    create: createZooKeeperStore,
    client: () => zooKeeper,
    advice: "createClient",
    location: "root",
  },
])("$create.name", ({ create, client, advice, location }) => {
  const createStore = create as (client: unknown, options?: unknown) => unknown;

  it("rejects a wrong client synchronously, names it, and suggests the right one", () => {
    const candidates: [unknown, string][] = [
      [undefined, "undefined"],
      [{}, "an object"],
      [new Map(), "an instance of Map"],
      ["https://user:password@host", "a string$"],
      [Promise.resolve(client), "a promise"],
      [createMemoryStore(), "a lock store"],
      [kv, "a store from startLocalKv"],
      [kvClient, "a client of @quorate/kv"],
      [etcd, "an etcd3 client"],
      [zooKeeper, "a ZooKeeper client"],
    ];
    for (const [wrong, name] of candidates.filter(([candidate]) => candidate !== client)) {
      expect(() => createStore(wrong)).toThrow(invalidOption(`${advice}.*, not ${name}`));
    }
  });

  it("rejects invalid options, and a misspelled key that would move the locks", () => {
    const cases: [unknown, string][] = [
      ["locks/", "takes an options object"],
      [{ requestTimeoutMs: "3000" }, 'requestTimeoutMs must be .*, not "3000"'],
      [{ pollMs: Number.NaN }, "pollMs must be .*, not NaN"],
      [{ [location]: 7 }, `${location} must be .*, not 7`],
      [{ [location.toUpperCase()]: "/locks" }, "unknown option"],
    ];
    for (const [options, message] of cases) {
      expect(() => createStore(client, options)).toThrow(invalidOption(message));
    }
  });

  it("treats an undefined option as its default", () => {
    expect(() => createStore(client, { pollMs: undefined, [location]: undefined })).not.toThrow();
  });
});

describe("the ZooKeeper store", () => {
  it.each(["", "/", "a", "/a/", "/a//b", "/a/..", "/./a", "/a\0"])(
    "rejects the root %j",
    (root) => {
      expect(() => createZooKeeperStore(() => zooKeeper, { root })).toThrow(invalidOption("^root"));
    },
  );

  it.each([
    ["createClient itself", createClient],
    ["an async function", async () => zooKeeper],
  ])("rejects %s synchronously", (name, connect) => {
    expect(() => createZooKeeperStore(connect as never)).toThrow(invalidOption(`not ${name}`));
  });

  it.each([
    ["returns another client", () => etcd, "not an etcd3 client"],
    ["has a bug", () => createClient(undefined as never), "cannot create a ZooKeeper client"],
  ])("fails the first lock if `connect` %s", async (_, connect, message) => {
    await using locks = createLocks(createZooKeeperStore(connect as never));
    await expect(locks.mutex("m").acquire()).rejects.toThrow(message);
  });

  it("opens no connection after it has stopped", async () => {
    const connect = vi.fn<() => typeof zooKeeper>();
    const store = createZooKeeperStore(connect);
    await store.stop();
    await expect(store.contenders("m", 1)).rejects.toMatchObject({ code: "stopped" });
    expect(connect).not.toHaveBeenCalled();
  });
});
