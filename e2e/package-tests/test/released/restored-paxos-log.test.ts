import { rm } from "node:fs/promises";
import { join } from "node:path";
import { LogWalStorage } from "@quorate/paxos/log";
import { seededRandom, systemFileSystem } from "@quorate/runtime";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("restored-paxos-log"))(
  "a Paxos log of $release opens only with the snapshot that replaced its entries",
  async (recording) => {
    const directory = await storedData(recording);
    const load = async () => {
      const node = { directory, nodeId: "a", voters: ["a", "b", "c"], window: 8, bootstrap: false };
      const storage = new LogWalStorage(node, systemFileSystem, seededRandom(1));
      try {
        return await storage.load();
      } finally {
        await storage.close();
      }
    };
    expect(await load()).toMatchObject({ decided: 2, snapshot: { index: 2, term: 2 } });
    await rm(join(directory, "snapshots"), { recursive: true });
    await expect(load()).rejects.toThrow("the snapshot at index 2 is missing");
  },
);
