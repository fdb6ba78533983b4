import { type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { LOCK_COVERAGE } from "./lock-coverage.ts";
import { LockRun } from "./lock-run.ts";
import { ModelledBacking } from "./modelled-backing.ts";

/**
 * Lock users on separate machines and a store that fails over, on a network that loses, delays and
 * reorders messages. Checks that locks are granted in queue order and within the permits, that
 * tokens increase, that fenced resources reject stale tokens, that no contender is left behind, and
 * that every user eventually acquires every lock.
 */
const target: SimulationTarget = swarmTarget<object>({
  name: "lock",
  coverage: LOCK_COVERAGE,
  clusterSizes: [4, 6],
  durationMs: 20_000,
  faults: [
    "crash",
    "kill",
    "pause",
    "partition",
    "clog",
    "slow",
    "disconnect",
    "clock-rate",
    "clock-jump",
  ],
  unreliableMessages: true,
  begin: (context) => new LockRun(context, (each) => new ModelledBacking(each)),
});

export default target;
