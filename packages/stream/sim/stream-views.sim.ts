import { seededRandom } from "@quorate/runtime";
import type { SimulationTarget } from "@quorate/simulation";
import { hash } from "node:crypto";
import { CUT_COVERAGE, CutsRun } from "./views/cuts-run.ts";

/**
 * Feeds generated views with a slot's messages, in batches that end anywhere. Each cut must equal a
 * naive evaluation at the last commit, and empty tables must leave no state behind.
 */
const target: SimulationTarget = {
  name: "stream-views",
  coverage: CUT_COVERAGE,
  run: async (seed) => {
    const run = new CutsRun(seededRandom(seed));
    const failure = await run.all().then(
      () => undefined,
      ({ message, stack = "" }: Error) => ({
        reason: message.split("\n")[0]!,
        details: stack,
        diagram: "",
      }),
    );
    return {
      operations: run.trace.length,
      events: run.messages,
      faults: {},
      coverage: run.coverage,
      simulatedMs: 0,
      plan: [],
      traceHash: hash("md5", run.trace.join()),
      ...(failure && { failure }),
    };
  },
};

export default target;
