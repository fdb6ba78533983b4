import { join } from "node:path";
import { connectKv, startKvNode } from "@quorate/kv";
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("store-ids"))("the store ID that $release wrote", (recording) => {
  it.each(["original", "log", "snapshot", "lmdb", "archive", "file.backup"])(
    "is that of the archive, with all keys, in %s",
    async (name) => {
      const stored = await storedData(recording);
      const archive = new Archive({ objects: directoryObjects(join(stored, "archive")) });
      const network = createMemoryNetwork();
      const createTransport = (address = "client") => network.transport(address);
      const engine = name === "lmdb" ? LmdbEngine.open(join(stored, "state")) : undefined;
      onTestFinished(() => engine?.close());
      const isBackup = name === "archive" || name === "file.backup";
      const options = { directory: join(stored, isBackup ? "new" : name), listen: "a:1" };
      await using node = await startKvNode(options, { engine, createTransport });
      await using kv = await connectKv({ nodes: ["a:1"], timeoutMs: 30_000 }, { createTransport });
      if (name === "archive") await archive.restore(kv, {});
      if (name === "file.backup") await node.restore(join(stored, name));

      expect([...(await kv.getStrings("order/")).values()]).toEqual(["rice", "soup"]);
      expect(await archive.parts()).toMatchObject([
        { storeId: kv.storeId },
        { storeId: kv.storeId },
      ]);
      expect(await archive.verify()).toEqual([]);
    },
  );
});
