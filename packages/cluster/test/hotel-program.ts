/** A user's program for `app.long.test.ts`. Every process of the cluster runs this file. */
import { defineCluster, problem, put, respond, uncommitted, version } from "@quorate/cluster/app";

const hotel = await defineCluster({
  name: "hotel",
  program: import.meta.url,
  stores: ["rooms"],
  services: {
    bookings: {
      instances: 1,
      routes: {
        "PUT /rooms/:room": {
          schemas: { body: { type: "string" } },
          handle: ({ params: { room = "" }, body }, { stores, locks }) =>
            locks.mutex(room).run(async () => {
              const outcome = await stores.rooms.transaction({
                compares: [version(room, "=", 0)],
                success: [put(room, body as string)],
                failure: [],
              });
              if (outcome.kind !== "committed") return uncommitted(outcome);
              return outcome.result.succeeded ? respond(201, body) : problem(409, "taken");
            }),
        },
        "GET /rooms/:room": async ({ params: { room = "" } }, { stores }) =>
          respond(200, (await stores.rooms.getString(room)) ?? null),
        "GET /health": () => problem(503, "the payment provider is down"),
        "GET /broken": () => {
          throw new Error("the minibar is empty");
        },
      },
    },
  },
  processes: {
    cleaner: { start: async ({ id, stores }) => void (await stores.rooms.put("cleaned-by", id)) },
  },
});
await hotel.run();
