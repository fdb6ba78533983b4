import { expect, it } from "vitest";
import target from "../sim/stream.sim.ts";

it("a replay of a simulated run gives the same trace", async () => {
  const result = await target.run(1, { mode: "safety" });
  expect(result.failure).toBeUndefined();
  expect(await target.run(1, { mode: "safety" })).toEqual(result);
});
