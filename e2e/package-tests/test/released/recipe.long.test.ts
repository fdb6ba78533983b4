import { join } from "node:path";
import { expect, it } from "vitest";
import { compileRecipe } from "../recipe-project.ts";
import { releases, storedData } from "./releases.ts";

const WAIT = { timeout: 60_000, interval: 200 };

it.each(releases("recipe"))(
  "a copy of the recipe of $release continues with its data, which today's recipe rejects",
  async (recording) => {
    const from = await storedData(recording);
    const instances = { bookings: 1, mailer: 1 };
    const options = { directory: join(from, ".hotels"), port: 0, instances };
    const today = await compileRecipe().load("cluster");
    await expect(today.hotels.start(options)).rejects.toThrow("the program that created it");

    const { hotels } = await compileRecipe({ from }).load("cluster");
    await using cluster = await hotels.start(options);
    const response = (method, path) =>
      expect.poll(async () => (await fetch(cluster.url + path, { method })).json(), WAIT);
    for (const [hotel, shard] of Object.entries({ ritz: "a", plaza: "b" })) {
      await response("PUT", `/book/${hotel}/101/bob`).toEqual({ result: "taken" });
      await response("PUT", `/book/${hotel}/102/bob`).toEqual({ result: "booked" });
      await response("GET", `/taken/${hotel}`).toEqual(["101", "102"]);
      const store = cluster.nodes.stores.get(shard);
      await expect.poll(() => store.get(`confirmed/${hotel}/102`), WAIT).toBeDefined();
    }
    await response("GET", "/counts").toEqual(
      ["plaza", "ritz"].map((hotel) => ({ hotel, rooms: 2 })),
    );
  },
);
