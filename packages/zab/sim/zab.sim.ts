import { FAULT_KINDS, type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { LEDGER_COVERAGE, LedgerRun } from "@quorate/test-kit/ledger";
import { type ZabLedger, zabNodes } from "./zab-nodes.ts";

/** Zab nodes on faulty disks and networks, with clients that append to a ledger. */
const target: SimulationTarget = swarmTarget<ZabLedger>({
  name: "zab",
  coverage: [...LEDGER_COVERAGE, "lost data"],
  faults: FAULT_KINDS,
  unreliableMessages: true,
  damagedNodes: (size) => Math.floor((size - 1) / 2),
  begin: (context) => new LedgerRun(context, zabNodes(context)),
});

export default target;
