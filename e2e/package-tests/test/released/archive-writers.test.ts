import { KvStateMachine } from "@quorate/kv";
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { startLocalKv } from "@quorate/kv/local";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

describe.each(releases("archive-writers"))("the archive that $release wrote", (recording) => {
  it("shows that a store and its copy took turns, and restores each backup", async () => {
    const archive = new Archive({ objects: directoryObjects(await storedData(recording)) });
    await expect(archive.restore(new KvStateMachine(), {})).rejects.toThrow("and its copy");
    await expect(archive.prune({ days: 0 })).rejects.toThrow("and its copy");
    const orders: (string | undefined)[] = [];
    for (const { history } of await archive.parts()) {
      await using store = await startLocalKv();
      const kv = await store.client();
      await archive.restore(kv, { history });
      orders.push(await kv.getString("order"));
    }
    expect(orders).toEqual(["soup", "test", "rice"]);
  });
});
