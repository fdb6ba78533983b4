import type { NexmarkEvent } from "../../nexmark/events.ts";
import { NexmarkGenerator } from "../../nexmark/generator.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  MemorySink,
  runForTest,
  type TestRunOptions,
} from "../../src/index.ts";

/** 100 s of event time, which spans several 10 s windows. */
export const EVENTS: readonly NexmarkEvent[] = [
  ...new NexmarkGenerator({ eventsPerSecond: 1_000 }).events(0, 100_000),
];

export type Query<Out> = (events: DataStream<NexmarkEvent>) => DataStream<Out>;

export async function runQuery<Out>(
  query: Query<Out>,
  options: TestRunOptions = {},
): Promise<readonly Out[]> {
  const sink = new MemorySink<Out>();
  const pipeline = createPipeline();
  const watermarks = boundedDisorder<NexmarkEvent>(({ dateTimeMs }) => dateTimeMs, 0);
  query(pipeline.from(fromArray(EVENTS), { watermarks })).to(sink, "answer");
  await runForTest(pipeline, options);
  return sink.committed;
}

/** One crash between checkpoints, and one between the two phases of a commit. */
export const CRASHES: TestRunOptions = {
  checkpointEvery: 20,
  crashes: [
    { afterBatches: 53, at: "batch" },
    { afterBatches: 20, at: "before-commit" },
  ],
};
