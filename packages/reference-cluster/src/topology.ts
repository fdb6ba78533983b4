/**
 * The one declaration of the cluster. `quorate up` runs all of it on this machine, and
 * `quorate node --config cluster.toml` and its siblings each run one process of it.
 *
 * Each kind of process is wired in its own file, which is imported only when that process starts.
 */
import { fileURLToPath } from "node:url";
import { ClusterApp, type ProcessContext } from "@quorate/cluster/app";
import { LIVE_PROCESS_ID, orderRoutes } from "@quorate/food-ordering/internal";
import type { OrderService } from "@quorate/food-ordering/service/internal";
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import type { Gateway } from "./gateway.ts";
import { type OrderSettings, SETTINGS, storesOf } from "./settings.ts";

/** The context of a service, a dispatcher or the streamer. */
export type OrderContext = ProcessContext<string, OrderSettings>;

/** The module that all child processes run. The path is valid from both `src` and `dist`. */
export const PROGRAM: string = fileURLToPath(
  new URL("../bin/process.js", moduleUrl(import.meta.url)),
);

/** Set in the process of an order service, before it accepts requests. */
let service: OrderService;

export const TOPOLOGY: ClusterApp<string, OrderSettings, Gateway> = new ClusterApp({
  name: "quorate",
  program: PROGRAM,
  settings: SETTINGS,
  stores: storesOf,
  // Only the dispatcher needs a lock, and it creates its own.
  locks: false,
  node: async () => (await import("./node.ts")).ORDER_NODE,
  gateway: async (context) => (await import("./gateway.ts")).orderGateway(context),
  services: {
    service: {
      description: "Run an order service from a cluster file.",
      table: "services",
      registeredAs: "orders",
      instances: 3,
      id: (number) => `s${number}`,
      routes: orderRoutes(() => service),
      start: async (context) => {
        service = await (await import("./service.ts")).startService(context);
        return service;
      },
    },
  },
  processes: {
    dispatcher: {
      description: "Run a dispatcher from a cluster file. It assigns couriers to orders.",
      table: "dispatchers",
      instances: 2,
      id: (number) => `d${number}`,
      start: async (context) => (await import("./dispatcher.ts")).startDispatcher(context),
    },
    streamer: {
      description: "Run the streamer from a cluster file. It computes the live counts.",
      table: "streamers",
      id: () => LIVE_PROCESS_ID,
      start: async (context) => (await import("./live-counts.ts")).startLiveCounts(context),
    },
  },
});
