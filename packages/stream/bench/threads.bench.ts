import { defineBench, measured, type Sample } from "@quorate/bench";
import { systemClock } from "@quorate/runtime";
import { runProgram } from "../src/index.ts";

const BATCH = 1_024;

/** Parses JSON lines, filters them to 10% and counts them by key, on one thread and on two. */
export default defineBench(async (options) => {
  const fullBatches = options.runs === 1 ? 1_000 : 4_000;
  const batches = options.quick ? 50 : fullBatches;
  return [
    await measured(options, {
      case: "parse, filter, exchange, count on two threads",
      unit: "M/s",
      ours: () => measureThroughput(2, batches),
      peers: { "one thread": () => measureThroughput(1, batches) },
      goal: ({ ours, peers }) => {
        const goal = 1.6 * peers["one thread"];
        return { goal, met: ours >= goal };
      },
    }),
  ];
});

async function measureThroughput(parallelism: number, batches: number): Promise<Sample> {
  const program = new URL("./programs/parse-and-count.ts", import.meta.url);
  const runMs = async (count: number): Promise<number> => {
    const beforeMs = systemClock.now();
    await (
      await runProgram(program, { parallelism, argument: { batches: count } })
    ).done;
    return systemClock.now() - beforeMs;
  };
  // Exclude the time to start the threads and load the program.
  const startupMs = await runMs(parallelism);
  const tookMs = (await runMs(batches)) - startupMs;
  return { value: (batches * BATCH) / tookMs / 1_000 };
}
