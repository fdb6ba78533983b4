import { join } from "node:path";
import { expect, it } from "vitest";
import { compileRecipe } from "../recipe-project.ts";
import { releases, storedData } from "./releases.ts";

const WAIT = { timeout: 60_000, interval: 200 };

it.each(releases("outbox-recipe"))(
  "a copy of the recipe of $release continues with its shards, bookings and cancellations",
  async (recording) => {
    const from = await storedData(recording);
    const { hotels } = await compileRecipe({ from }).load("cluster");
    await using cluster = await hotels.start({
      directory: join(from, ".hotels"),
      port: 0,
      instances: { bookings: 1, mailer: 1 },
    });
    const response = (method, path) =>
      expect.poll(async () => (await fetch(cluster.url + path, { method })).json(), WAIT);
    for (const [hotel, shard] of Object.entries({ ritz: "a", plaza: "b" })) {
      await response("PUT", `/book/${hotel}/101/bob`).toEqual({ result: "taken" });
      await response("PUT", `/book/${hotel}/102/ada`).toEqual({ result: "already-cancelled" });
      await response("PUT", `/book/${hotel}/102/bob`).toEqual({ result: "booked" });
      const store = cluster.nodes.stores.get(shard);
      await expect.poll(() => store.getStrings("outbox/"), WAIT).toEqual(new Map());
    }
    await response("GET", "/counts").toEqual(
      ["plaza", "ritz"].map((hotel) => ({ hotel, rooms: 2 })),
    );
  },
);
