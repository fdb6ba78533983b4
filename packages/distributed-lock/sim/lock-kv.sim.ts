import { type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { KvBacking } from "./kv-backing.ts";
import { LOCK_COVERAGE } from "./lock-coverage.ts";
import { LockRun } from "./lock-run.ts";

/**
 * Events that only the modelled store reports. With kv, watches are not visible to the oracle,
 * leases last at least two seconds and so outlive the local sessions, and the client's own session
 * rejects a late join.
 */
const MODEL_ONLY: readonly string[] = [
  "wake-ups",
  "sessions ended by the store",
  "late joins refused",
];

/**
 * Same as `lock`, but on three replicas of `@quorate/kv` with Raft and simulated disks. The same
 * invariants are checked against the state that the replicas have committed.
 */
const target: SimulationTarget = swarmTarget<object>({
  name: "lock-kv",
  coverage: LOCK_COVERAGE.filter((name) => !MODEL_ONLY.includes(name)),
  clusterSizes: [5, 6],
  durationMs: 15_000,
  faults: [
    "crash",
    "kill",
    "pause",
    "partition",
    "leader-cut-off",
    "clog",
    "slow",
    "disconnect",
    "clock-rate",
    "clock-jump",
  ],
  unreliableMessages: true,
  begin: (context) => new LockRun(context, (each) => new KvBacking(each)),
});

export default target;
