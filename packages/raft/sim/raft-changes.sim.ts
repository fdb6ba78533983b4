import type { SimulationTarget } from "@quorate/simulation";
import { jointChangesTarget, LEDGER_COVERAGE } from "@quorate/test-kit/ledger";
import { raftNodes } from "./raft-nodes.ts";

const target: SimulationTarget = jointChangesTarget("raft-changes", raftNodes, [
  ...LEDGER_COVERAGE.filter((name) => name !== "damage found"),
  "truncations",
  "log resets",
]);

export default target;
