import { describe, expect, it } from "vitest";
import {
  boundedDisorder,
  type CheckpointMetrics,
  createPipeline,
  type DataStream,
  type ErrorPolicy,
  fromArray,
  type Key,
  type KeyedStream,
  MemorySink,
  noEventTime,
  noRestart,
  runPipeline,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { sseSource } from "../../src/sse.ts";
import { iterableSource } from "../../src/streams.ts";
import { Job } from "../../src/job/job.ts";
import { pipelineMetrics } from "../../src/run/metrics.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { backends } from "../backends.ts";

interface Named {
  named(id: string): Pick<DataStream<unknown>, "to">;
}

const numbers = (): DataStream<number> => createPipeline().from(fromArray([1, 2]));

/** An async function with a type that hides it, as in untyped JavaScript. */
const asyncFunction: () => unknown = async () => [];

async function run<T>(stream: DataStream<T>): Promise<readonly T[]> {
  const sink = new MemorySink<T>();
  await runPipeline(stream.to(sink, "out"), { restart: noRestart }).done;
  return sink.committed;
}

const rejected = (message: string): unknown =>
  expect.objectContaining({ code: "invalid-option", message: expect.stringContaining(message) });

describe("usage that would lose records", () => {
  it("flatMap emits returned or emitted records, and fails if it gets neither", async () => {
    expect(await run(numbers().flatMap((value) => [value, -value]))).toEqual([1, -1, 2, -2]);
    expect(await run(numbers().flatMap<number>((value, emit) => emit(value)))).toEqual([1, 2]);
    const nothing = run(numbers().flatMap(() => undefined));
    await expect(nothing).rejects.toMatchObject({ code: "record-failed" });
  });

  it("async functions are rejected where they would not be awaited", async () => {
    const asynchronous = rejected("must not be async");
    expect(() => numbers().map(asyncFunction)).toThrow(asynchronous);
    expect(() => numbers().filter(asyncFunction as () => boolean)).toThrow(asynchronous);
    expect(() => numbers().flatMap(asyncFunction as () => [])).toThrow(asynchronous);
    expect(() => numbers().keyBy(asyncFunction as () => Key)).toThrow(asynchronous);
    const process = run(
      numbers()
        .keyBy((value) => value)
        .process(() => ({ onRecord: asyncFunction })),
    );
    await expect(process).rejects.toEqual(rejected("onRecord of process-1 must not be async"));
  });

  it("a window function without an emit parameter is rejected", () => {
    const windows = numbers()
      .keyBy(() => "all")
      .window(tumbling(10));
    expect(() => windows.process((elements) => elements.length)).toThrow(
      rejected("process must take (elements, window, emit)"),
    );
  });

  it("from requires a source, and to requires a sink with an ID", () => {
    const pipeline = createPipeline();
    expect(() => pipeline.from([1] as unknown as Source<number>)).toThrow(rejected("fromArray"));
    expect(() => numbers().to(new MemorySink(), undefined as never)).toThrow(rejected("its ID"));
  });

  it("an input that a source can never read is rejected instead of retried", () => {
    const counting = async function* (): AsyncGenerator<number> {
      yield 1;
    };
    expect(() => iterableSource(counting as never)).toThrow(rejected("call a generator function"));
    expect(() => sseSource({ url: "localhost:80", decode: ({ data }) => data })).toThrow(
      rejected("http://"),
    );
  });
});

describe.each(backends)("an invalid key, with state $name", ({ runForTest }) => {
  const wrong: readonly unknown[] = [
    null,
    undefined,
    { id: 1 },
    new Date(0),
    Number.NaN,
    Symbol("a"),
    () => 1,
  ];
  const operators: Readonly<Record<string, (keyed: KeyedStream<Key, number>) => Named>> = {
    reduce: (keyed) => keyed.reduce((sum) => sum),
    window: (keyed) => keyed.window(tumbling(10)).reduce((sum) => sum),
    "a process without state": (keyed) =>
      keyed.process<string>((context) => ({ onRecord: () => context.emit("") })),
  };
  const runBy = (
    parallelism: number,
    operator: string,
    keyOf: (value: number) => Key,
    onError: ErrorPolicy = "fail",
  ): Promise<unknown> => {
    const pipeline = createPipeline();
    const values = pipeline
      .from(fromArray([1, 2, 3]), { watermarks: noEventTime() })
      .named("numbers");
    const built = operators[operator]?.(values.map((value) => value).keyBy(keyOf)).named("sums");
    built?.to(new MemorySink(), "out");
    return runForTest(pipeline, { parallelism, onError });
  };

  it.each(Object.keys(operators))(
    "fails %s, naming the operator and the record",
    async (operator) => {
      for (const key of wrong) {
        const keyOf = (value: number): Key => (value === 2 ? (key as Key) : "all");
        const message = (at: string): unknown =>
          expect.stringContaining(
            `sums failed at ${at}: the key must be a string, number, bigint or boolean, not `,
          );
        await expect(runBy(1, operator, keyOf)).rejects.toMatchObject({
          code: "record-failed",
          message: message("record 2 of numbers"),
        });
        await expect(runBy(3, operator, keyOf)).rejects.toMatchObject({
          code: "record-failed",
          message: message("the record 2"),
        });
      }
    },
  );

  it("an error in keyBy belongs to the keyed operator, at any parallelism", async () => {
    const keyOf = (value: number): Key => {
      if (value === 2) throw new TypeError("user not found");
      return "all";
    };
    for (const parallelism of [1, 3]) {
      await expect(runBy(parallelism, "reduce", keyOf)).rejects.toMatchObject({
        message: expect.stringMatching(/^sums failed at .*record .*: user not found$/),
      });
      await runBy(parallelism, "reduce", keyOf, "skip");
    }
  });
});

it("the error for state that cannot be encoded names the state, operator and key", async () => {
  const failing = run(
    numbers()
      .keyBy((value) => value)
      .process<number>(({ state }) => {
        const fine = state.value("fine");
        const callback = state.value("callback");
        return {
          onRecord(value) {
            fine.set(value);
            if (value === 2) callback.set(() => value);
          },
        };
      })
      .named("listeners"),
  );
  await expect(failing).rejects.toMatchObject({
    code: "state-failed",
    message: expect.stringMatching(/^listeners: state callback of key 2 cannot be encoded: /),
  });
});

it("explain names the source that has sent no watermark", async () => {
  const pipeline = createPipeline();
  const endless = async function* (): AsyncGenerator<number> {
    yield 1;
    await new Promise(() => {});
  };
  const timed = { watermarks: boundedDisorder(Number, 0) };
  pipeline
    .from(iterableSource(endless()), { watermarks: noEventTime() })
    .named("clicks")
    .union(pipeline.from(fromArray([1]), timed).named("orders"))
    .keyBy(() => "all")
    .window(tumbling(10))
    .reduce((sum, value) => sum + value)
    .named("sums")
    .to(new MemorySink(), "out");
  await using running = runPipeline(pipeline);
  await expect
    .poll(async () => pipeline.explain(await running.metrics()))
    .toMatch(/sums: window<br\/>in 2, out 0, keys 1, no watermark from clicks"/);
});

it("explain names the split that holds back windows, until it is idle", async () => {
  const pipeline = createPipeline();
  const monday = [1, 2].map((atMs) => ({ file: "monday", atMs }));
  const tuesday = [901, 902, 903].map((atMs) => ({ file: "tuesday", atMs }));
  const watermarks = boundedDisorder(({ atMs }: (typeof monday)[number]) => atMs, 0, {
    idleAfterMs: 60_000,
  });
  pipeline
    .from(fromArray<(typeof monday)[number]>([]), { watermarks })
    .named("logs")
    .keyBy(() => "all")
    .window(tumbling(10))
    .reduce((_, last) => last)
    .named("sums")
    .to(new MemorySink(), "out");
  const { graph } = pipeline;
  const job = new Job(graph, { codec: v8Codec, keyGroups: 8, nowMs: 0, isObserved: true });
  const explained = (): string => {
    const subtask = { operators: job.counts(), heldMs: 0, idleMs: 0, totalMs: 1 };
    const stateBytes = { restored: new Map(), lastLayer: new Map() };
    const rest = { checkpoints: {} as CheckpointMetrics, restarts: 0 };
    return pipeline.explain(pipelineMetrics(graph, [subtask], 0, stateBytes, rest));
  };
  const push = (split: string, records: typeof monday): void =>
    job.sources.get("logs")?.push({ split, records, position: undefined });
  push("monday.log", []);
  push("tuesday.log", []);
  push("monday.log", monday);
  expect(explained()).toContain('no watermark from logs, split tuesday.log"');
  job.tick(5_000);
  push("tuesday.log", tuesday);
  expect(explained()).toContain(
    'held back by logs, split monday.log, without a record since 1970-01-01T00:00:00.000Z"',
  );
  job.tick(60_000);
  expect(explained()).not.toContain("held back");
});
