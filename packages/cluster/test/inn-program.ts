/** A user's program for the drills of stores and restores. `STORES` stands for its version. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterError, defineCluster, respond, uncommitted } from "@quorate/cluster/app";

const inn = await defineCluster({
  name: "inn",
  program: import.meta.url,
  stores: process.env["STORES"]!.split(","),
  locks: false,
  ...(process.env["FORM"] === "refusing" && {
    settings: {
      create: () => ({}),
      checkBackup({ shards }) {
        throw new ClusterError("bad-input", `the program cannot use ${shards.join()}`);
      },
    },
  }),
  services: {
    desk: {
      instances: 1,
      routes: {
        "PUT /data/:store/:key": async ({ params: { store = "", key = "" } }, { stores }) => {
          const outcome = await stores[store]!.put(key, key);
          return outcome.kind === "committed" ? respond(200, key) : uncommitted(outcome);
        },
        "GET /data/:store/:key": async ({ params: { store = "", key = "" } }, { stores }) =>
          respond(200, (await stores[store]!.getString(key)) ?? null),
      },
    },
  },
  processes: {
    counts: {
      start: async ({ stores, directory, files, fail }) => {
        const { kvSink, kvSource } = await import("@quorate/kv/stream");
        const { createPipeline, fileCheckpoints, runPipeline } = await import("@quorate/stream");
        const rooms = stores["rooms"]!;
        const checkpoints = fileCheckpoints({
          directory: join(directory, "checkpoints"),
          fileSystem: await files(),
        });
        const pipeline = createPipeline();
        pipeline
          .from(kvSource({ stores: { rooms }, prefix: "booking-", decode: () => "all" }))
          .keyBy((all) => all)
          .aggregate(
            { create: () => 0, add: (count) => count + 1, result: (count) => count },
            (count) => count,
          )
          .named("bookings")
          .to(
            kvSink({ store: rooms, prefix: "count-", keyOf: () => "all", checkpoints }),
            "counts",
          );
        const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
        run.done.catch(fail);
        return { stop: () => run.cancel() };
      },
    },
    cleaner: {
      start: ({ stores, signal }) => {
        const clean = async (): Promise<void> => {
          while (!signal.aborted) {
            await stores["rooms"]!.put("cleaned-at", new Date().toISOString());
            await sleep(500);
          }
        };
        const cleaning = clean();
        return { stop: () => cleaning };
      },
    },
  },
});
await inn.run();
