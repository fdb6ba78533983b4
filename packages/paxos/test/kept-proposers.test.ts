import { pick, seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { KeptProposers } from "../src/register/core/kept-proposers.ts";

it("retains every busy proposer and the last idle one, and counts exactly those that are idle", () => {
  const random = seededRandom(1);
  const keys = ["a", "b", "c", "d", "e", "f"];
  const kept = new KeptProposers(4, Infinity);
  const busy = new Set();
  for (let step = 0; step < 2_000; step++) {
    const key = pick(random, keys);
    const proposer = kept.get(key) ?? { key, phase: "idle", isReady: false, keptBytes: 1 };
    if (busy.delete(key)) {
      kept.idle(Object.assign(proposer, { phase: "idle", isReady: true }));
    } else {
      kept.busy(proposer);
      proposer.phase = "accept";
      busy.add(key);
    }
    expect([key, ...busy].filter((each) => !kept.get(each))).toEqual([]);
    expect(kept.keys).toBe(keys.filter((each) => kept.get(each)?.phase === "idle").length);
    expect(kept.keys).toBeLessThanOrEqual(4);
  }
});
