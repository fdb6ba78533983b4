import type { SimulationTarget } from "@quorate/simulation";
import { COVERAGE } from "./environment.ts";
import { TransactionsRun } from "./transactions-run.ts";

/**
 * Runs coordinators on databases with row locks, behind bounded pools. Each step of a branch must
 * follow the specification of transaction commit, reported outcomes must be true, every call must
 * return in time, and in the end nothing may be in doubt, locked or leaked.
 */
const target: SimulationTarget = {
  name: "transactions",
  coverage: COVERAGE,
  run: (seed, { mode }) => new TransactionsRun(seed, mode).run(),
};

export default target;
