import type { SimulationTarget } from "@quorate/simulation";
import { STREAM_COVERAGE } from "./stream-coverage.ts";
import { StreamRun } from "./stream-run.ts";

/**
 * Runs random pipelines on a process that crashes, stops and resumes with a different parallelism,
 * while its sources, sinks, operators and store fail. The committed output must match a naive
 * implementation: each result once, and in order within a key. Most seeds then add input and
 * run the program again.
 *
 * There is only one machine, so the safety and liveness modes are the same.
 */
const target: SimulationTarget = {
  name: "stream",
  coverage: STREAM_COVERAGE,
  run: (seed, options) => new StreamRun(seed, options).run(),
};

export default target;
