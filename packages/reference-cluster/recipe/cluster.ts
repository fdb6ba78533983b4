// The whole cluster. Every process evaluates this declaration, and runs only its own part of it.
import { defineCluster } from "quorate/cluster/app";
import { api } from "./api.ts";
import { createBalancer } from "./balancer.ts";
import { serveReport } from "./download.ts";
import { sendMail } from "./mail.ts";
import { requireSameShards, settings, STORES } from "./stores.ts";

export const hotels = await defineCluster({
  name: "hotels",
  program: import.meta.url,
  rereadEnvFiles: true, // A process that restarts gets the current values of `.env`.

  // Three nodes, each with a replica of every store. Only they load the consensus algorithms.
  stores: STORES,
  settings,
  node: () => import("./replicas.ts"),
  maxNodeBlockedMs: 30_000, // A node that is frozen for this long is restarted.

  // One HTTP address in front of two stateless services. No single request can freeze both.
  gateway: (context) => context.createGateway({ createBalancer }),
  services: {
    // `start` repeats the check, because a service can be deployed while the cluster runs.
    bookings: {
      instances: 2,
      start: requireSameShards,
      fetch: api.fetch,
      protectLastInstance: true,
    },
  },

  // Each background process runs until its signal aborts, and is restarted if it fails.
  processes: {
    mailer: { instances: 2, run: sendMail, stopTimeoutMs: 40_000 }, // A mail may take 30 s.
    analytics: {
      listens: true, // Services connect to its transport.
      stopTimeoutMs: 40_000, // A stop waits for the report in progress.
      async run(context) {
        requireSameShards(context);
        await serveReport(context);
        const { countRooms } = await import("./count-rooms.ts");
        const { reportRepeatedly } = await import("./guests.ts");
        await Promise.all([countRooms(context), reportRepeatedly(context, context.signal)]);
      },
    },
  },
});
