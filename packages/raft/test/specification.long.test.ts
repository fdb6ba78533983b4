import { describe, expect, it } from "vitest";
import target from "../sim/raft-spec.sim.ts";
import { specification } from "./peers/peers.ts";

const SEEDS = 4;

describe.skipIf(specification.missing !== "")(
  `the published TLA+ specification of Raft${specification.missing}`,
  () => {
    it(`allows the cores' behavior under any order of messages, writes and crashes (${SEEDS} seeds)`, async () => {
      const actions: Record<string, number> = {};
      for (let seed = 1; seed <= SEEDS; seed++) {
        const { failure, coverage } = await target.run(seed, { mode: "safety" });
        expect(failure, `pnpm sim raft-spec --seed ${seed}`).toBeUndefined();
        for (const [name, count] of Object.entries(coverage)) {
          actions[name] = (actions[name] ?? 0) + count;
        }
      }
      // A run without leaders and commits would prove nothing.
      expect(Math.min(...Object.values(actions))).toBeGreaterThan(SEEDS * 5);
    }, 600_000);
  },
);
