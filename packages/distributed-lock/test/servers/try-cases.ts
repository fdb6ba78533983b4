import { describe, expect, it } from "vitest";
import { createLocks } from "../../src/index.ts";
import { judgeTries, withLingeringTries, WORKLOADS } from "../try-histories.ts";
import type { Workbench } from "./workbench.ts";

const OPTIONS = { ttlMs: 60_000, requestTimeoutMs: 60_000 };

export function tryCases(bench: Workbench): void {
  it.each([[["nest 1"]], [[]]])(
    "a try of nested names holds exactly those, with the parents %j",
    async (parents) => {
      const [ada, bob] = [await bench.locks(OPTIONS), await bench.locks(OPTIONS)];
      const parent = `nest ${parents.length}`;
      const children = Array.from({ length: 12 }, (_, at) => `${parent}/0${at}`);
      await ada.mutexes([...parents, ...children]).tryAcquire();
      expect((await bob.mutex(parent).tryAcquire()) === null).toBe(parents.length > 0);
      for (const name of [parent, children[0]])
        expect(await bob.mutex(name).tryAcquire()).toBeNull();
    },
  );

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
