import { pause } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { csvRows, filesSource } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  type Pipeline,
  runPipeline,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { diskWith } from "../connectors/files/reading.ts";
import { BlockableClock } from "./blockable-clock.ts";
import { runSubtasks } from "./in-one-thread.ts";
import { pump, pumpUntil } from "./pump.ts";

const NUMBERS = Array.from({ length: 40 }, (_, at) => at);

/** A source that cannot deliver its only batch twice, like a queue without offsets. */
function deliveredOnce(): Source<number> {
  const batches = [{ records: NUMBERS, position: "delivered" }];
  return { open: () => batches.splice(0) };
}

type Input = (pipeline: Pipeline) => DataStream<number>;

const INPUTS: Record<string, () => Input | Promise<Input>> = {
  "an array": () => (pipeline) => pipeline.from(fromArray(NUMBERS)),
  "a source without positionBefore": () => {
    const source = deliveredOnce();
    return (pipeline) => pipeline.from(source);
  },
  "a file with invalid rows": async () => {
    const rows = NUMBERS.map((n) => (n % 10 === 5 ? `1,2,3\n${n},a\n` : `${n},a\n`));
    const fileSystem = await diskWith({ "a.csv": `n,text\n${rows.join("")}` });
    let runs = 0;
    return (pipeline) => {
      const readBytes = [4_096, 7, 100][runs++ % 3] as number;
      const options = { directory: "/in", format: csvRows(), onInvalid: () => {}, readBytes };
      return pipeline.from(filesSource(options, { fileSystem })).map(({ n }) => Number(n));
    };
  },
  "the windows that one watermark fires": () => (pipeline) =>
    pipeline
      .from(fromArray([...NUMBERS, 1_000]), { watermarks: boundedDisorder((n) => n, 100) })
      .filter((n) => n < 1_000)
      .keyBy((n) => n)
      .window(tumbling(100))
      .aggregate({ create: () => 0, add: (_, n) => n, result: (n) => n }),
};

const OPERATORS: Record<
  string,
  (numbers: DataStream<number>, clock: BlockableClock, onCall: () => void) => DataStream<number>
> = {
  "a blocking callback": (numbers, clock, onCall) =>
    numbers.map((n) => {
      onCall();
      clock.blockedMs += 2_000;
      return n;
    }),
  "a slow call": (numbers, clock, onCall) =>
    numbers.asyncMap(
      async (n) => {
        onCall();
        await pause(clock, 100, []);
        return n;
      },
      { maxInFlight: 1 },
    ),
};

describe.each(Object.entries(OPERATORS))("behind %s", (_, slow) => {
  it.each(Object.entries(INPUTS))(
    "stop() commits within a few records of %s, and the next run continues there",
    async (name, createInput) => {
      const input = await createInput();
      const clock = new BlockableClock();
      const checkpoints = memoryCheckpoints();
      const sink = new MemorySink<number>();
      let invalid = 0;
      for (let calls = Infinity; calls >= 4;) {
        calls = 0;
        let isFinished = false;
        const pipeline = createPipeline();
        slow(input(pipeline), clock, () => calls++).to(sink, "sink");
        const run = runPipeline(pipeline, { clock, checkpoints, onDropped: () => {} });
        void run.done.then(() => (isFinished = true));
        await pumpUntil(clock.timers, () => calls >= 4 || isFinished);
        await pump(clock.timers, run.stop());
        expect(calls).toBeLessThan(12);
        invalid += run.dropped.invalid;
      }
      expect(sink.committed).toEqual(NUMBERS);
      expect(invalid).toBe(name.includes("invalid") ? 4 : 0);
    },
  );
});

describe.each(Object.entries(OPERATORS))("with %s after an exchange", (_, slow) => {
  it("stop() overtakes the records in flight, and any parallelism resumes them", async () => {
    const numbers = Array.from({ length: 120 }, (_number, at) => at);
    const clock = new BlockableClock();
    const checkpoints = memoryCheckpoints();
    const sink = new MemorySink<number>();
    for (const subtasks of [2, 2, 1, 3, 1, 2, 1]) {
      let calls = 0;
      const pipeline = createPipeline();
      const firsts = pipeline
        .from(fromArray(numbers))
        .keyBy((n) => n)
        .deduplicate({ keep: "first" });
      slow(firsts, clock, () => calls++).to(sink, "sink");
      const run = runSubtasks(pipeline, subtasks, { clock, checkpoints });
      await pumpUntil(clock.timers, () => calls >= 2);
      await pump(clock.timers, run.stop());
      expect(calls).toBeLessThan(20);
    }
    const pipeline = createPipeline();
    const firsts = pipeline
      .from(fromArray(numbers))
      .keyBy((n) => n)
      .deduplicate({ keep: "first" });
    slow(firsts, clock, () => {}).to(sink, "sink");
    await pump(clock.timers, runPipeline(pipeline, { clock, checkpoints }).done);
    expect(sink.committed.toSorted((a, b) => a - b)).toEqual(numbers);
  });
});

it("a blocking callback does not change how two sources interleave", async () => {
  const clock = new BlockableClock();
  const sink = new MemorySink<number>();
  const pipeline = createPipeline();
  pipeline
    .from(fromArray([1, 2, 3]))
    .union(pipeline.from(fromArray([4, 5])))
    .map((n) => ((clock.blockedMs += 2_000), n))
    .to(sink, "sink");
  await pump(clock.timers, runPipeline(pipeline, { clock }).done);
  expect(sink.committed).toEqual([1, 2, 3, 4, 5]);
});
