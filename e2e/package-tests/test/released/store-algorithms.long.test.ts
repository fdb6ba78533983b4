import { join } from "node:path";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("store-algorithms"))(
  "a cluster of $release opens with its recorded algorithm, which the program does not name",
  async (recording) => {
    const { app } = await import(join(recording.folder, "program.mjs"));
    await using cluster = await app.start({ directory: await storedData(recording), port: 0 });
    const store = cluster.nodes.stores.get("a");
    await store.put("tea", "green");
    expect([await store.getString("soup"), await store.getString("tea")]).toEqual([
      "tomato",
      "green",
    ]);
  },
);
