import { join } from "node:path";
import { ClusterApp } from "@quorate/cluster/app";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("added-store"))(
  "a cluster of $release retains its initial store and the one that was added",
  { timeout: 120_000 },
  async (recording) => {
    const program = join(recording.folder, "program.mjs");
    const app = new ClusterApp({ name: "hotel", program, stores: ["rooms", "guests"] });
    await using cluster = await app.start({ directory: await storedData(recording), port: 0 });
    for (const name of ["rooms", "guests"]) {
      const store = cluster.nodes.stores.get(name);
      expect(await store.getString("first")).toBe(name);
      expect(await store.put("second", name)).toMatchObject({ kind: "committed" });
    }
  },
);
