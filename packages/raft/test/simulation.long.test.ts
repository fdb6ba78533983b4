import { describe, expect, it } from "vitest";
import target from "../sim/raft.sim.ts";

describe("on simulated machines with faults", () => {
  it("the same seed gives the same trace", async () => {
    const first = await target.run(1, { mode: "safety" });
    expect(await target.run(1, { mode: "safety" })).toEqual(first);
  });
});
