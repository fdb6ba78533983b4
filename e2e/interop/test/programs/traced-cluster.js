// A cluster with a slow route and a broken one, for telemetry.drill.test.ts.
import { setTimeout as sleep } from "node:timers/promises";
import { defineCluster, errorResponse, respond } from "quorate/cluster/app";

const { sdk } = await import("./telemetry.ts");
await import("./logger.mjs");
const { api } = await import("./api.ts");
api.onError((error, c) => errorResponse(error, c.req.raw));
api.get("/rooms/:id", (c) => c.text("free"));
api.get("/search/:city", async (c) => c.text(await sleep(500, "none")));
api.put("/broken", () => Promise.reject(new Error("the handler has a bug")));

const hotels = await defineCluster({
  name: "hotels",
  program: import.meta.url,
  useLogger: true,
  stores: ["rooms"],
  beforeExit: () => sdk.shutdown(),
  services: {
    bookings: { instances: 1, fetch: api.fetch },
    prices: { instances: 1, routes: { "GET /prices/:id": () => respond(200, 80) } },
  },
});
await hotels.run();
