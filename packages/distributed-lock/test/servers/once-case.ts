import { expect, it } from "vitest";
import type { Workbench } from "./workbench.ts";

export function onceCase(bench: Workbench): void {
  it("once runs each tick on one instance, and again only after a failure", async () => {
    const fleet = [await bench.locks({}), await bench.locks({}), await bench.locks({})];
    const runs: number[] = [];
    for (const tick of [1, 2, 1, 3, 2]) {
      const body = (): void => {
        if (runs.push(tick) === 2) throw new Error("the first attempt at tick 2 fails");
      };
      await Promise.allSettled(fleet.map((locks) => locks.once("report", tick, body)));
    }
    expect(runs).toEqual([1, 2, 2, 3]);
  });
}
