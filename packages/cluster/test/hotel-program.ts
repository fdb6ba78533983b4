/** A user's program for `app.long.test.ts`. Every process of the cluster runs this file. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { defineCluster, problem, put, respond, uncommitted, version } from "@quorate/cluster/app";

const hotel = await defineCluster({
  name: "hotel",
  program: import.meta.url,
  stores: ["rooms"],
  queue: true,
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
    porter: {
      start: async ({ stores, queue, signal }) => {
        await queue.createTopic("luggage");
        await queue.topic("luggage").publish({ value: "trunk" });
        const carrying = new EventTarget();
        queue.topic("luggage").work({ group: "porter" }, async () => {
          carrying.dispatchEvent(new Event("start"));
          while (!signal.aborted) await sleep(50);
          console.log("the porter waits for the last guest");
          while (!(await stores.rooms.get("last"))) await sleep(50);
          await sleep(6_000); // Longer than a process without workers has to stop.
          console.log("the job has ended");
        });
        await once(carrying, "start");
        return { stop: () => console.log("the porter has left") };
      },
    },
    kitchen: {
      stopTimeoutMs: 60_000,
      listens: true,
      start: () => ({ stop: () => console.log("the kitchen has closed") }),
    },
  },
});
await hotel.run();
