import { describe, expect, it } from "vitest";
import target from "../sim/paxos.sim.ts";
import register from "../sim/register-core.sim.ts";

describe("on simulated machines with faults", () => {
  it("most of the register's histories have responses under faults, and are checked to the end", async () => {
    const seeds = 100;
    let answered = 0;
    let checked = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const { failure, coverage } = await register.run(seed, { mode: "safety" });
      expect(failure, `pnpm sim register-core --seed ${seed} --mode safety`).toBeUndefined();
      answered += coverage["answers under faults"]!;
      checked += coverage["checked histories"]!;
    }
    expect(answered).toBeGreaterThan(seeds * 5);
    expect(checked).toBeGreaterThan(seeds * 0.9);
  });

  it("the same seed gives the same trace", async () => {
    const first = await target.run(1, { mode: "safety" });
    expect(await target.run(1, { mode: "safety" })).toEqual(first);
  });
});
