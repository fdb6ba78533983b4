import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("kv-settings"))("a store's settings written by $release", (recording) => {
  it.each(["log", "snapshot", "lmdb"])("override the node's options (%s)", async (name) => {
    const stored = await storedData(recording);
    const network = createMemoryNetwork();
    const createTransport = (address = "client") => network.transport(address);
    const engine = name === "lmdb" ? LmdbEngine.open(join(stored, "state")) : undefined;
    onTestFinished(() => engine?.close());
    const options = { directory: join(stored, name), listen: "a:1" };
    await using node = await startKvNode(options, { engine, createTransport });
    await using kv = await connectKv(
      { nodes: [node.address], timeoutMs: 30_000 },
      { createTransport },
    );
    expect([...(await kv.getStrings("")).keys()]).toEqual(["accepted"]);
    expect(await kv.configure({})).toMatchObject({
      result: { quotaBytes: 5_000, keepRevisions: 7, minLeaseTtlSeconds: 2 },
    });
  });
});
