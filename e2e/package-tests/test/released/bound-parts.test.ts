import { rm } from "node:fs/promises";
import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

async function keysIn(directory: string): Promise<string[]> {
  const network = createMemoryNetwork();
  const engine = LmdbEngine.open(join(directory, "state"));
  try {
    await using node = await startKvNode(
      { directory: join(directory, "log"), listen: "kv:7000" },
      { engine, createTransport: (address) => network.transport(address) },
    );
    await using kv = await connectKv(
      { nodes: node.address },
      { createTransport: () => network.transport("client") },
    );
    return [...(await kv.getStrings("")).keys()];
  } finally {
    await engine.close();
  }
}

describe.each(releases("bound-parts"))("a node on LMDB of $release", (recording) => {
  it("opens with every key", async () => {
    expect(await keysIn(await storedData(recording))).toEqual(["after", "before"]);
  });

  it("names both directories if its log is lost", async () => {
    const directory = await storedData(recording);
    const [log, state] = [join(directory, "log"), join(directory, "state")];
    await rm(log, { recursive: true });
    await expect(keysIn(directory)).rejects.toThrow(`empty both ${log} and ${state}`);
  });
});
