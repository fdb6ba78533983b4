import { describe, expect, it } from "vitest";
import core from "../sim/log-core.sim.ts";
import members from "../sim/log-members.sim.ts";
import nodes from "../sim/paxos.sim.ts";

describe.each([
  [core, 60],
  [members, 60],
] as const)(
  "$name: loss, duplication, reordering, slow disks, crashes, snapshots",
  (target, seeds) => {
    it.each(["safety", "liveness"] as const)(
      `keeps one entry per slot and one leader per round, reads fresh state and makes progress: %s (${seeds} seeds)`,
      async (mode) => {
        let chosen = 0;
        for (let seed = 1; seed <= seeds; seed++) {
          const { failure, coverage } = await target.run(seed, { mode });
          expect(failure, `pnpm sim ${target.name} --seed ${seed} --mode ${mode}`).toBeUndefined();
          chosen += coverage["entries chosen"]!;
        }
        // Runs that choose nothing would prove nothing.
        expect(chosen).toBeGreaterThan(seeds * 10);
      },
    );
  },
);

describe("regression seeds", () => {
  it.each([
    ["a leader whose own promise arrives late still leads", members, 989, "liveness"],
    ["a chunked promise continues at the first undecided slot", members, 575, "liveness"],
    ["a removed node passes on its decided slots", members, 168, "safety"],
    ["a round has one leader after all voters were replaced", members, 3989, "liveness"],
    ["a message outgrows its initial buffer", nodes, 36, "safety"],
  ] as const)("%s", async (_, target, seed, mode) => {
    const { failure } = await target.run(seed, { mode });
    expect(failure).toBeUndefined();
  });

  it("the same seed gives the same trace", async () => {
    const first = await nodes.run(28, { mode: "safety" });
    expect(await nodes.run(28, { mode: "safety" })).toEqual(first);
  });
});
