import type { SimulationTarget } from "@quorate/simulation";
import { jointChangesTarget } from "@quorate/test-kit/ledger";
import { zabNodes } from "./zab-nodes.ts";

const target: SimulationTarget = jointChangesTarget("zab-changes", zabNodes, [
  "snapshots received",
  "linearizable reads",
]);

export default target;
