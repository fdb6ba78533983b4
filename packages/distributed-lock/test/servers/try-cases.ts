import { describe, expect, it } from "vitest";
import { createLocks } from "../../src/index.ts";
import { judgeTries, withLingeringTries, WORKLOADS } from "../try-histories.ts";
import type { Workbench } from "./workbench.ts";

const OPTIONS = { ttlMs: 60_000, requestTimeoutMs: 60_000 };

export function tryCases(bench: Workbench): void {
  describe("a history of tries", () => {
    it.each(Object.keys(WORKLOADS))("of %s is linearizable", async (workload) => {
      const processes = await Promise.all([1, 2, 3].map(() => bench.locks(OPTIONS)));
      const calls = workload === "many names" ? 8 : 20;
      expect(await judgeTries(processes, workload, { seed: 1, calls })).toBe("linearizable");
    });

    it("is rejected if a failed try blocks the next one", async () => {
      await using locks = createLocks(withLingeringTries((await bench.connect()).store), OPTIONS);
      const settings = { seed: 1, calls: 50, key: "planted", waitShare: 0 };
      expect(await judgeTries([locks], "a mutex", settings)).toBe("violation");
    });
  });
}
