import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Recording, releases, storedData } from "./releases.ts";

const STORAGES = ["log", "snapshot", "lmdb"];
const CONFLICT = { kind: "rejected", reason: "conflict" };

/** Starts the recorded node of this name until the test ends, and returns a client. */
async function open(recording: Recording, name: string) {
  const stored = await storedData(recording);
  const network = createMemoryNetwork();
  const createTransport = (address = "client") => network.transport(address);
  const engine = name === "lmdb" ? LmdbEngine.open(join(stored, "state")) : undefined;
  onTestFinished(() => engine?.close());
  const options = { directory: join(stored, name), listen: "a:1" };
  const node = await startKvNode(options, { engine, createTransport });
  onTestFinished(() => node.stop());
  const kv = await connectKv({ nodes: [node.address], timeoutMs: 30_000 }, { createTransport });
  onTestFinished(() => kv.stop());
  return kv;
}

describe.each(releases("kv-settings"))("a store's settings written by $release", (recording) => {
  it.each(STORAGES)("override the node's options, and gain locks (%s)", async (name) => {
    const kv = await open(recording, name);
    expect([...(await kv.getStrings("")).keys()]).toEqual(["accepted"]);
    await kv.put("transactions/locks/key", "branch");
    await expect.poll(() => kv.put("key", ""), { timeout: 30_000 }).toEqual(CONFLICT);
    expect(await kv.configure({})).toMatchObject({
      result: { quotaBytes: 5_000, keepRevisions: 7, minLeaseTtlSeconds: 2 },
    });
  });
});

describe.each(releases("key-locks"))("a lock written by $release", (recording) => {
  it.each(STORAGES)("rejects writes to its key, and to no other (%s)", async (name) => {
    const kv = await open(recording, name);
    expect(await kv.put("soups", "new")).toEqual(CONFLICT);
    expect(await kv.getString("soups")).toBe("accepted");
    // The locks of these keys would be near or above LMDB's limit.
    for (const bytes of [958, 959, 961, 962, 980]) {
      expect(await kv.put("k".repeat(bytes), "")).toMatchObject({ kind: "committed" });
    }
  });
});

describe.each(releases("write-batches"))("a batch written by $release", (recording) => {
  it.each(STORAGES)("has a revision for each write that it applied (%s)", async (name) => {
    const kv = await open(recording, name);
    expect([...(await kv.getStrings(""))]).toEqual([["soups", "second"]]);
    expect(await kv.get("soups")).toMatchObject({ createRevision: 2, modRevision: 4, version: 2 });
  });
});
