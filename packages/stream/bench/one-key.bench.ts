import { defineBench, measured, type Sample } from "@quorate/bench";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  type KeyedStream,
  MemorySink,
  session,
} from "../src/index.ts";
import { Job } from "../src/job/job.ts";
import { v8Codec } from "../src/checkpoint/v8-codec.ts";

const WORKLOADS: Record<string, (keyed: KeyedStream<number, number>) => DataStream<number>> = {
  timers: (keyed) =>
    keyed.process((context) => ({
      onRecord: (ms) => context.setTimer("event", ms),
      onTimer: (ms) => context.emit(ms),
    })),
  sessions: (keyed) => keyed.window(session(5)).reduce((first) => first),
  "a temporal join": (keyed) => keyed.temporalJoin(keyed, (ms, version = 0) => ms - version),
};

const MAX_GROWTH = 15;

/**
 * Measures how the CPU time grows with ten times the records on one key. The watermark lags by half
 * of the input, so the key holds that many timers, sessions or records while it advances.
 */
export default defineBench(async (options) => {
  const records = options.quick ? 100 : 3_000;
  const results = [];
  for (const [name, build] of Object.entries(WORKLOADS)) {
    const growth = async (): Promise<Sample> => {
      const [smallMs, largeMs] = [cpuMs(build, records, 50), cpuMs(build, 10 * records, 5)];
      return { value: largeMs / smallMs };
    };
    results.push(
      await measured(options, {
        case: `one key, ${name}: CPU time at ten times the size`,
        unit: "times",
        ours: growth,
        peers: {},
        goal: ({ ours }) => ({ goal: MAX_GROWTH, met: ours <= MAX_GROWTH }),
      }),
    );
  }
  return results;
});

/** Returns the mean CPU time of one run. */
function cpuMs(build: (typeof WORKLOADS)[string], count: number, runs: number): number {
  const records = Array.from({ length: count }, (_, at) => 10 * at);
  const watermarks = boundedDisorder((ms: number) => ms, 5 * count);
  const stream = createPipeline().from(fromArray(records), { watermarks }).named("in");
  const { graph } = build(stream.keyBy(() => 0)).to(new MemorySink(), "out");
  const before = process.cpuUsage();
  for (let run = 0; run < runs; run++) {
    const job = new Job(graph, { codec: v8Codec, keyGroups: 1, nowMs: 0, sinkRecords: Infinity });
    const source = job.sources.get("in")!;
    job.push(source, { records, position: undefined });
    job.end(source);
    const results = job.sinks.get("out")!.drain().length;
    if (results !== count) throw new Error(`${results} results for ${count} records`);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000 / runs;
}
