import { type SimulationTarget, swarmTarget } from "@quorate/simulation";
import { MAPREDUCE_COVERAGE } from "./mapreduce-coverage.ts";
import { MapReduceRun } from "./mapreduce-run.ts";

/**
 * Runs jobs on a cluster with crashes, pauses, partitions, disk errors and failing tasks.
 *
 * Checks that each result equals a naive program's byte for byte, that each task is committed and
 * counted once, that no attempt runs twice, and that jobs finish after the faults stop.
 */
const target: SimulationTarget = swarmTarget<object>({
  name: "mapreduce",
  coverage: MAPREDUCE_COVERAGE,
  clusterSizes: [5, 7],
  durationMs: 30_000,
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
    "disk-full",
    "disk-errors",
  ],
  begin: (context) => new MapReduceRun(context),
});

export default target;
