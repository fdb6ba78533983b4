import { seededRandom } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { hash } from "node:crypto";
import { TASK_COVERAGE, TasksRun } from "./tasks-run.ts";

/**
 * Runs the tasks of `runOnKafka` on a model of Kafka's transactions. Tasks run at any speed, crash
 * and stay down, and their partitions fall silent, while the input arrives in time order. No record
 * may be late, and the committed output must equal that of one task that reads everything.
 */
const target: SimulationTarget = {
  name: "stream-tasks",
  coverage: TASK_COVERAGE,
  run: async (seed) => {
    const run = new TasksRun(seededRandom(seed));
    let failure;
    try {
      run.all();
      const local = seededRandom(seed).fork("local inputs");
      if (local.next() < 0.3) new TasksRun(local, true).downtime();
    } catch (error) {
      const { message: reason, stack: details = "" } = error as Error;
      failure = { reason, details, diagram: "" };
    }
    return {
      operations: run.output.length,
      events: run.steps,
      faults: { crash: run.coverage.crashes },
      coverage: run.coverage,
      simulatedMs: 0,
      plan: [],
      traceHash: hash("md5", run.output.join()),
      ...(failure && { failure }),
    };
  },
};

export default target;
