import { once } from "node:events";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  type AsyncMapOptions,
  boundedDisorder,
  type Crash,
  createPipeline,
  type DataStream,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  runForTest,
  runPipeline,
  StreamError,
} from "../../src/index.ts";
import { LookupCache } from "../../src/async/lookup-cache.ts";
import { Job } from "../../src/job/job.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { events, inBound, sorted } from "../events.ts";

/** Resolves after `count` turns of the event loop, so that calls finish out of order. */
async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}

const crashes: fc.Arbitrary<readonly Crash[]> = fc.array(
  fc.record({
    afterBatches: fc.integer({ min: 1, max: 20 }),
    at: fc.constantFrom<Crash["at"][]>("batch", "before-commit"),
  }),
  { maxLength: 3 },
);

describe("asyncMap", () => {
  it("aborts the calls in flight when the run stops, and does not retry them", async () => {
    const signals: AbortSignal[] = [];
    const pipeline = createPipeline();
    pipeline
      .from(fromArray([1]))
      .asyncMap(
        (_, { signal }) => {
          signals.push(signal);
          void run.stop();
          return once(signal, "abort").then(() => Promise.reject(new Error("aborted")));
        },
        { maxRetries: 3 },
      )
      .to(new MemorySink(), "sink");
    const run = runPipeline(pipeline, { checkpoints: memoryCheckpoints() });
    expect(await run.done).toBe("stopped");
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });

  it("in ordered mode, matches map for any call durations and crashes", async () => {
    const input = fc.array(fc.record({ value: fc.nat(99), turns: fc.nat(4) }), { maxLength: 40 });
    await fc.assert(
      fc.property(
        input,
        fc.integer({ min: 1, max: 5 }),
        crashes,
        async (records, maxInFlight, planned) => {
          const sink = new MemorySink<number>();
          const pipeline = createPipeline();
          pipeline
            .from(fromArray(records, { batchSize: 3 }))
            .asyncMap(
              async (record) => {
                await turns(record.turns);
                return record.value + 1;
              },
              { maxInFlight },
            )
            .asyncMap((value) => (value % 2 === 0 ? value : Promise.resolve(value)))
            .to(sink, "sink");
          await runForTest(pipeline, { checkpointEvery: 2, crashes: planned });
          expect(sink.committed).toEqual(records.map(({ value }) => value + 1));
        },
      ),
      { numRuns: 60 },
    );
  });

  it("in unordered mode, emits each record once and between the same watermarks", async () => {
    await fc.assert(
      fc.property(events(60), crashes, async (input, planned) => {
        const sink = new MemorySink<string>();
        const pipeline = createPipeline();
        pipeline
          .from(fromArray(input, { batchSize: 4 }), { watermarks: inBound })
          .keyBy(() => "all")
          .process<{ n: number; watermarkMs: number; turns: number }>((context) => ({
            onRecord: ({ n, value }) =>
              context.emit({ n, watermarkMs: context.watermarkMs, turns: Math.abs(value) }),
          }))
          .asyncMap(
            async (record) => {
              await turns(record.turns);
              return record;
            },
            { order: "unordered", maxInFlight: 3 },
          )
          .keyBy(() => "all")
          .process<string>((context) => ({
            onRecord: ({ n, watermarkMs }) =>
              context.emit(`${n} ${watermarkMs === context.watermarkMs}`),
          }))
          .to(sink, "sink");
        await runForTest(pipeline, { checkpointEvery: 2, crashes: planned });
        expect(sorted(sink.committed)).toEqual(sorted(input.map(({ n }) => `${n} true`)));
      }),
      { numRuns: 60 },
    );
  });

  it("emits each record once when the parallelism changes after a crash", async () => {
    const parallelism = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 3 });
    await fc.assert(
      fc.property(events(60), crashes, parallelism, async (input, planned, counts) => {
        const sink = new MemorySink<number>();
        const pipeline = createPipeline();
        const splits = ({ n }: { readonly n: number }): string => `${n % 3}`;
        pipeline
          .from(fromArray(input, { batchSize: 4, splits }), { watermarks: inBound })
          .asyncMap(
            async (event) => {
              await turns(Math.abs(event.value));
              return event;
            },
            { maxInFlight: 2 },
          )
          .keyBy(({ key }) => key)
          .process<number>((context) => ({ onRecord: ({ n }) => context.emit(n) }))
          .to(sink, "sink");
        const options = { checkpointEvery: 2, crashes: planned, parallelism: counts };
        await runForTest(pipeline, options);
        expect(sink.committed.toSorted((a, b) => a - b)).toEqual(input.map(({ n }) => n));
      }),
      { numRuns: 40 },
    );
  });

  it("limits concurrent calls to maxInFlight, and pauses reading while records wait", async () => {
    let inFlight = 0;
    let most = 0;
    const started: number[] = [];
    const readAt: number[] = [];
    const numbers = Array.from({ length: 20 }, (_, at) => at);
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(numbers, { batchSize: 5 }))
      .map((value) => {
        readAt.push(started.length);
        return value;
      })
      .asyncMap(
        async (value) => {
          started.push(value);
          most = Math.max(most, ++inFlight);
          await turns(2);
          inFlight--;
          return value;
        },
        { maxInFlight: 3 },
      )
      .to(new MemorySink(), "sink");
    await runForTest(pipeline);
    expect(most).toBe(3);
    expect(started).toEqual(numbers);
    // A batch is read only after all calls of earlier batches have started.
    expect([0, 5, 10, 15].map((first) => readAt[first])).toEqual([0, 5, 10, 15]);
  });

  async function failing(
    fail: (attempt: number) => Promise<string>,
    options: AsyncMapOptions<string, string>,
  ): Promise<{ readonly out: readonly string[]; readonly attempts: number }> {
    let attempts = 0;
    const sink = new MemorySink<string>();
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(["one"]))
      .asyncMap(() => fail(++attempts), options)
      .named("calls")
      .to(sink, "sink");
    await runForTest(pipeline, { batchMs: 10 });
    return { out: sink.committed, attempts };
  }

  it("retries up to maxRetries times, then fails with the last error", async () => {
    const flaky = async (attempt: number): Promise<string> => {
      if (attempt <= 2) throw new Error(`attempt ${attempt}`);
      return "done";
    };
    const retryDelayMs = 25;
    await expect(failing(flaky, { maxRetries: 2, retryDelayMs })).resolves.toEqual({
      out: ["done"],
      attempts: 3,
    });
    await expect(failing(flaky, { maxRetries: 1 })).rejects.toThrow("attempt 2");
    await expect(failing(flaky, {})).rejects.toThrow("attempt 1");
    const onFailure = (value: string, error: unknown): string => `${value}: ${String(error)}`;
    const { out } = await failing(flaky, { onFailure });
    expect(out).toEqual(["one: Error: attempt 1"]);
  });

  it("aborts a call after timeoutMs, names the operator and ignores a later result", async () => {
    let aborted: unknown;
    const never = new Promise<string>(() => {});
    const pipeline = createPipeline();
    pipeline
      .from(fromArray(["one"]))
      .asyncMap(
        (_, { signal }) => {
          signal.addEventListener("abort", () => void (aborted = signal.reason));
          return never;
        },
        { timeoutMs: 50 },
      )
      .named("calls")
      .to(new MemorySink(), "sink");
    await expect(runForTest(pipeline, { batchMs: 10 })).rejects.toMatchObject({
      code: "timeout",
      message: expect.stringMatching(/^calls failed at the record .*: /),
    });
    expect(aborted).toBeInstanceOf(StreamError);
    const second = (attempt: number): Promise<string> =>
      attempt === 1 ? turns(50).then(() => "first") : Promise.resolve("second");
    const { out, attempts } = await failing(second, { timeoutMs: 50, maxRetries: 1 });
    expect([out, attempts]).toEqual([["second"], 2]);
  });

  it("fails the run if onFailure throws", async () => {
    const onFailure = (): string => {
      throw new Error("in onFailure");
    };
    await expect(failing(() => Promise.reject(new Error("no")), { onFailure })).rejects.toThrow(
      "in onFailure",
    );
  });

  it("checkpoints the inputs of the calls that are in flight at a barrier", () => {
    const pipeline = createPipeline();
    pipeline
      .from(fromArray<number>([]))
      .named("numbers")
      .asyncMap((value) => (value === 1 ? value : new Promise<number>(() => {})))
      .named("calls")
      .to(new MemorySink(), "sink");
    const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0 });
    job.sources.get("numbers")?.push({ records: [1, 2, 1, 3], position: 4 });
    const own = job.checkpoint(1).operators.get("calls")?.own[0] as Uint8Array;
    expect(v8Codec.decode(own)).toEqual({
      entries: [2, 1, 3].map((value) => ({ value, timestampMs: 0 })),
    });
  });

  it("forwards a restored watermark that has no record before it", () => {
    const pipeline = createPipeline();
    pipeline
      .from(fromArray([1]))
      .named("numbers")
      .asyncMap((value) => value)
      .named("calls")
      .to(new MemorySink(), "sink");
    const own = [v8Codec.encode({ entries: [{ watermarkMs: 10 }] })];
    const restored = [{ id: 1, operators: new Map([["calls", { groups: new Map(), own }]]) }];
    const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0, restored });
    for (const source of job.sources.values()) job.end(source);
    job.resume();
    expect(job.isEnded).toBe(true);
  });
});

describe("a call that stays outstanding", () => {
  type Call = (value: number) => number | Promise<number>;
  type Build = (numbers: DataStream<number>, call: Call) => DataStream<number>;

  const NUMBERS = Array.from({ length: 1_000 }, (_, at) => at);
  const maxInFlight = 2;
  const ordered: Build = (numbers, call) => numbers.asyncMap(call, { maxInFlight });

  /** Pushes `NUMBERS` as one batch, with a watermark after each. Only the call for 0 is slow. */
  function stuck(build: Build) {
    let respond!: (value: number) => void;
    const response = new Promise<number>((resolve) => (respond = resolve));
    const pipeline = createPipeline();
    const watermarks = boundedDisorder<number>((value) => value, 0);
    const numbers = pipeline.from(fromArray<number>([]), { watermarks }).named("numbers");
    build(numbers, (value) => (value === 0 ? response : value))
      .named("calls")
      .to(new MemorySink(), "sink");
    const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 4, nowMs: 0 });
    const source = job.sources.get("numbers")!;
    job.push(source, { records: NUMBERS, position: 1 });
    while (job.resume());
    async function finish(): Promise<readonly unknown[]> {
      respond(0);
      await turns(1);
      while (job.resume());
      expect(source.isReady).toBe(true);
      return job.sinks.get("sink")!.drain();
    }
    return { job, source, finish };
  }

  it.each<[string, Build, readonly number[]]>([
    ["results", ordered, NUMBERS],
    [
      "unordered results",
      (numbers, call) => numbers.asyncMap(call, { maxInFlight, order: "unordered" }),
      NUMBERS,
    ],
    [
      "lookups",
      (numbers, lookUp) =>
        numbers.lookupJoin({ keyOf: (key) => key, lookUp, join: (_, found) => found, maxInFlight }),
      NUMBERS,
    ],
    [
      "watermarks",
      (numbers, call) =>
        ordered(
          numbers.filter((value) => value === 0),
          call,
        ),
      [0],
    ],
  ])("pauses reading when 100 × maxInFlight %s wait, until it returns", async (_, build, all) => {
    const { source, finish } = stuck(build);
    expect(source.isBusy).toBe(true);
    expect(source.place.index).toBeLessThanOrEqual(100 * maxInFlight);
    expect(await finish()).toEqual(all);
  });

  it("is reported after two minutes and then every ten, and can still succeed", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { job, finish } = stuck(ordered);
    for (let second = 1; second <= 1_000; second++) job.tick(second * 1_000);
    expect(await finish()).toEqual(NUMBERS);
    job.tick(3_600_000);
    expect(warn.mock.calls).toEqual(
      [120, 720].map((seconds) => [
        expect.stringContaining(`calls has waited ${seconds} s for a call`),
        expect.objectContaining({ code: "QUORATE_STREAM_SLOW_CALL" }),
      ]),
    );
  });
});

describe("lookupJoin", () => {
  it.each([1, 30, 1_000])(
    "evicts the least recently used of %i keys without a scan",
    async (maxEntries) => {
      const keys = await fc.sample(fc.nat(3 * maxEntries), { seed: 1, numRuns: 20 * maxEntries });
      const cache = new LookupCache<number, number>({ maxEntries });
      const { signal } = new AbortController();
      const lookups: number[] = [];
      using scans = vi.spyOn(Map.prototype, "keys");
      for (const key of keys)
        cache.get(
          key,
          0,
          () => lookups.push(key),
          () => signal,
        );
      expect(scans).not.toHaveBeenCalled();
      expect(lookups).toEqual(leastRecentlyUsed(keys, maxEntries));
    },
  );

  it("joins each record with its value, and looks a cached key up only once", async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(4)), fc.integer({ min: 0, max: 4 }), async (keys, maxEntries) => {
        const lookups: number[] = [];
        const sink = new MemorySink<string>();
        const pipeline = createPipeline();
        pipeline
          .from(fromArray(keys, { batchSize: 3 }))
          .lookupJoin({
            keyOf: (key) => key,
            async lookUp(key) {
              lookups.push(key);
              await turns(1);
              return `found ${key}`;
            },
            join: (key, found) => `${key} ${found}`,
            cache: { maxEntries },
            maxInFlight: 2,
          })
          .to(sink, "sink");
        await runForTest(pipeline);
        expect(sink.committed).toEqual(keys.map((key) => `${key} found ${key}`));
        expect(lookups).toEqual(leastRecentlyUsed(keys, maxEntries));
      }),
      { numRuns: 60 },
    );
  });

  it("repeats a lookup that expired or failed", async () => {
    const lookups: number[] = [];
    const sink = new MemorySink<number>();
    const pipeline = createPipeline();
    pipeline
      .from(fromArray([1, 1, 1, 1], { batchSize: 1 }))
      .lookupJoin({
        keyOf: (key) => key,
        lookUp(key) {
          lookups.push(key);
          if (lookups.length === 1) throw new Error("once");
          return lookups.length;
        },
        join: (_, found) => found,
        cache: { maxEntries: 10, ttlMs: 25 },
        maxRetries: 1,
      })
      .to(sink, "sink");
    await runForTest(pipeline, { batchMs: 10 });
    expect(sink.committed).toEqual([2, 2, 2, 3]);
  });

  it("retries a lookup that timed out with a new call, not with the cached promise", async () => {
    let calls = 0;
    const sink = new MemorySink<string>();
    const pipeline = createPipeline()
      .from(fromArray([1]))
      .lookupJoin({
        keyOf: (key) => key,
        lookUp: () => (++calls === 1 ? new Promise<string>(() => {}) : "found"),
        join: (_, found) => found,
        cache: { maxEntries: 10 },
        timeoutMs: 50,
        maxRetries: 1,
      })
      .to(sink, "sink");
    await runForTest(pipeline, { batchMs: 10 });
    expect(sink.committed).toEqual(["found"]);
  });
});

/** The cache misses of an LRU cache with `size` entries. */
function leastRecentlyUsed(keys: readonly number[], size: number): readonly number[] {
  let known: number[] = [];
  return keys.filter((key) => {
    const isMiss = !known.includes(key);
    known = [...known.filter((one) => one !== key), key].slice(-size);
    if (size === 0) known = [];
    return isMiss;
  });
}
