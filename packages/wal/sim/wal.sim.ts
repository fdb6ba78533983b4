import type { SimulationTarget } from "@quorate/simulation";
import { WAL_COVERAGE } from "./wal-coverage.ts";
import { WalRun } from "./wal-run.ts";

/**
 * Runs the log on a faulty disk and compares it with a simple list of records. Acknowledged records
 * must survive, truncated ones must not reappear, and corruption must be reported wherever it can be
 * distinguished from a torn write. With a single machine, the safety and liveness modes are the same.
 */
const target: SimulationTarget = {
  name: "wal",
  coverage: WAL_COVERAGE,
  run: (seed, options) => new WalRun(seed, options).run(),
};

export default target;
