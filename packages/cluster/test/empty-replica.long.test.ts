import { expect, it } from "vitest";
import target from "../sim/cluster-paxos.sim.ts";

it("a repair finishes although an added store restarts empty after a first voter has left", async () => {
  const run = target.run(1798605976, { mode: "safety", only: [0, 4, 5, 6, 13, 16, 17, 18, 19] });
  await expect(run).resolves.toMatchObject({ coverage: { "added stores": 1, "corrupt disks": 2 } });
});
