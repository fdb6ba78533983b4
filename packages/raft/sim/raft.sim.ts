import { FAULT_KINDS, type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { LEDGER_COVERAGE, LedgerRun } from "@quorate/test-kit/ledger";
import { type RaftLedger, raftNodes } from "./raft-nodes.ts";

/** Raft nodes, with clients that append to a ledger. */
const target: SimulationTarget = swarmTarget<RaftLedger>({
  name: "raft",
  coverage: [
    ...LEDGER_COVERAGE,
    "truncations",
    "log resets",
    "lost data",
    "wipes that look like a new cluster",
    "snapshots received during a restore",
  ],
  faults: FAULT_KINDS,
  unreliableMessages: true,
  damagedNodes: (size) => Math.floor((size - 1) / 2),
  begin: (context) => new LedgerRun(context, raftNodes(context)),
});

export default target;
