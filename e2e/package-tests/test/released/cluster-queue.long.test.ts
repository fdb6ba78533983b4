import { join } from "node:path";
import { ClusterApp } from "@quorate/cluster/app";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

const stores = () => ({ shards: ["rooms"] });

describe.each(releases("cluster-queue"))("a cluster of $release", (recording) => {
  it.each(["initial", "added"])(
    "retains the job in its %s queue",
    { timeout: 120_000 },
    async (name) => {
      const program = join(recording.folder, "program.mjs");
      const app = new ClusterApp({ name: "hotel", program, stores, queue: true });
      const directory = join(await storedData(recording), name);
      await using cluster = await app.start({ directory, port: 0 });
      const job = await new Promise((resolve) => {
        cluster.queue.topic("jobs").work({ group: "mail" }, resolve);
      });
      expect(job).toMatchObject({ value: name });
    },
  );
});
