import { FAULT_KINDS, type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { KV_COVERAGE } from "./kv-coverage.ts";
import type { KvNode } from "./kv-node.ts";
import { KvRun } from "./kv-run.ts";

/**
 * The store on Raft or Paxos with write-ahead logs, and users with real clients on their own
 * machines. The history must be linearizable, no insert may be lost or duplicated, and all replicas
 * must have the same state after each entry.
 */
const target: SimulationTarget = swarmTarget<KvNode>({
  name: "kv",
  coverage: KV_COVERAGE,
  durationMs: 20_000,
  // A wiped voter can rejoin only through a membership change, which this target does not make.
  faults: FAULT_KINDS.filter((kind) => kind !== "wipe"),
  unreliableMessages: true,
  damagedNodes: (size) => Math.floor((size - 1) / 2),
  begin: (context) => new KvRun(context),
});

export default target;
