import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  boundedDisorder,
  continuousTrigger,
  createPipeline,
  type DataStream,
  deadLetter,
  type DeadLetter,
  everyCountTrigger,
  fromArray,
  global,
  type KeyedStream,
  MemorySink,
  memoryCheckpoints,
  noEventTime,
  outputTag,
  runForTest,
  runPipeline,
  sliding,
  type TestRunOptions,
  tumbling,
} from "../../src/index.ts";

const from = <T>(values: readonly T[]): DataStream<T> => createPipeline().from(fromArray(values));
const watermarks = boundedDisorder((timeMs: number) => timeMs, 0);

/** A stream of timestamps with one key. */
function timed(times: readonly number[], pipeline = createPipeline()): KeyedStream<string, number> {
  return pipeline.from(fromArray(times, { batchSize: 1 }), { watermarks }).keyBy(() => "all");
}

async function collect<T>(stream: DataStream<T>, options?: TestRunOptions) {
  const sink = new MemorySink<T>();
  const { dropped } = await runForTest(stream.to(sink, "out"), options);
  return { records: sink.committed, dropped };
}

const run = async <T>(stream: DataStream<T>): Promise<readonly T[]> =>
  (await collect(stream)).records;

/** Collects process warnings, as "CODE: message", until the test ends. */
function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, "emitWarning").mockImplementation((message, options) => {
    warnings.push(`${(options as { code?: string }).code}: ${String(message)}`);
  });
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

const sum = (total: number, value: number): number => total + value;
const count = { create: () => 0, add: (total: number) => total + 1, result: (n: number) => n };
const asyncFunction = (async () => {}) as never;

describe("keys", () => {
  it("rejects an integer key that may have been rounded, and accepts it as a bigint", async () => {
    const ids = ["1234567890123456789", "1234567890123456790"];
    await expect(run(from(ids).keyBy(Number).aggregate(count))).rejects.toThrow(
      "read the field as a string or a bigint",
    );
    expect(await run(from(ids).keyBy(BigInt).aggregate(count))).toEqual([1, 1]);
    const largest = from([Number.MAX_SAFE_INTEGER, 0.5]).keyBy((key) => key);
    expect(await run(largest.aggregate(count))).toEqual([1, 1]);
  });

  it("of different types end a join under any error policy and restart strategy", async () => {
    const times = createPipeline().from(fromArray([1, 2]), { watermarks });
    const strings = times.keyBy<string | number>(String);
    const joined = strings.intervalJoin(times.keyBy(Number), { fromMs: 0, toMs: 0 }, sum);
    const options = { onError: "skip", checkpoints: memoryCheckpoints() } as const;
    await expect(
      runPipeline(joined.to(new MemorySink(), "out"), options).done,
    ).rejects.toMatchObject({
      code: "record-failed",
      message: expect.stringContaining("string and number keys"),
    });
  });

  it("of a join may be numbers with a word as a placeholder", async () => {
    const times = createPipeline().from(fromArray([1, 2, 3]), { watermarks });
    const keyed = times.keyBy((ms) => (ms === 2 ? ms : "anonymous"));
    expect(await run(keyed.intervalJoin(keyed, { fromMs: 0, toMs: 0 }, sum))).toEqual([2, 4, 6]);
  });
});

describe("a function that returns a promise without being async", () => {
  const promise = (): unknown => Promise.resolve(1);
  const both = (join) => {
    const pipeline = createPipeline();
    return join(timed([1], pipeline), timed([1], pipeline));
  };

  const withBroadcast = (handlers) => {
    const pipeline = createPipeline();
    const rules = pipeline.from(fromArray([1, 2])).broadcast();
    return timed([1, 2], pipeline)
      .connect(rules)
      .process(() => handlers);
  };

  it("fails the record if it accumulates", async () => {
    const windows = () => timed([1, 2]).window(tumbling(10));
    await expect(run(windows().reduce(promise, () => 1))).rejects.toThrow(
      "reduce failed: it returned a promise",
    );
    await expect(run(windows().aggregate({ ...count, add: promise }, () => 1))).rejects.toThrow(
      "add failed: it returned a promise",
    );
  });

  it("fails the restore if it is a migration", async () => {
    const checkpoints = memoryCheckpoints();
    const remembering = () =>
      timed([1]).process((context) => {
        const last = context.state.value("last");
        return { onRecord: (ms) => last.set(ms) };
      });
    await runPipeline(remembering().to(new MemorySink(), "out"), { checkpoints }).done;
    const migrated = remembering().migrateState("last", { version: 2, migrate: promise });
    await expect(
      runPipeline(migrated.to(new MemorySink(), "out"), { checkpoints }).done,
    ).rejects.toThrow("migrate of state last returned a promise");
  });

  it.each([
    ["aggregate", () => timed([1, 2]).aggregate(count, promise)],
    ["a window", () => timed([1, 20]).window(tumbling(10)).aggregate(count, promise)],
    ["intervalJoin", () => both((a, b) => a.intervalJoin(b, { fromMs: 0, toMs: 0 }, promise))],
    ["temporalJoin", () => both((a, b) => a.temporalJoin(b, promise))],
    ["tableJoin", () => both((a, b) => a.tableJoin(b, promise))],
    ["apply", () => both((a, b) => a.join(b).window(tumbling(10)).apply(promise))],
    ["source source-0", () => from([promise(), promise()])],
    [
      "process",
      () =>
        timed([1, 20])
          .window(tumbling(10))
          .process((_elements, _window, _emit) => promise()),
    ],
    [
      "coGroup",
      () =>
        both((a, b) =>
          a
            .join(b)
            .window(tumbling(10))
            .coGroup((_lefts, _rights, _window, _emit) => promise()),
        ),
    ],
    [
      "onFailure",
      () => from([1, 2]).asyncMap(() => Promise.reject(new Error("down")), { onFailure: promise }),
    ],
    ["keyOf", () => from([1, 2]).lookupJoin({ keyOf: promise, lookUp: () => 1, join: () => 1 })],
    [
      "onLeft of coProcess-2",
      () => both((a, b) => a.connect(b).process(() => ({ onLeft: promise, onRight() {} }))),
    ],
    [
      "onRight of coProcess-2",
      () => both((a, b) => a.connect(b).process(() => ({ onLeft() {}, onRight: promise }))),
    ],
    [
      "onTimer of process-1",
      () =>
        timed([1, 2]).process((context) => ({
          onRecord: (ms) => context.setTimer("event", ms),
          onTimer: promise,
        })),
    ],
    [
      "onRecord of process-1",
      () => timed([1, 2, 3]).process(() => ({ onRecord: (ms) => (ms === 1 ? 0 : promise()) })),
    ],
    [
      "onRecord of broadcastProcess-2",
      () => withBroadcast({ onRecord: promise, onBroadcast() {} }),
    ],
    [
      "onBroadcast of broadcastProcess-2",
      () => withBroadcast({ onRecord() {}, onBroadcast: promise }),
    ],
  ])("ends the run under any error policy: %s", async (name, create) => {
    await expect(collect(create(), { onError: "skip" })).rejects.toThrow(
      `${name} failed: it returned a promise`,
    );
  });
});

describe("a join function that throws for one stored record", () => {
  const join = (left: number, right: number | undefined): string => {
    if (left === 2) throw new Error("bad");
    return `${left}/${right}`;
  };
  const interval = { fromMs: -10, toMs: 10 };

  it.each([
    ["tableJoin", (lefts, rights) => lefts.tableJoin(rights, join)],
    ["intervalJoin", (lefts, rights) => lefts.intervalJoin(rights, interval, join)],
    [
      "an outer join",
      (lefts, rights) => lefts.intervalJoin(rights, { ...interval, outer: "left" }, join),
    ],
  ])("loses no other pair of %s", async (_, create) => {
    captureWarnings();
    const all = createPipeline().from(fromArray([1, 2, 3, 4, 5]), { watermarks });
    const side = (isRight) => all.filter((at) => (at === 4) === isRight).keyBy(() => "all");
    expect(await run(create(side(false), side(true)).onError("skip"))).toEqual([
      "1/4",
      "3/4",
      "5/4",
    ]);
  });
});

describe("count windows at the end of the input", () => {
  const keyed = (length) => from(Array.from({ length }, (_, at) => at)).keyBy((at) => at % 2);

  it("are left out with emitsRest: false", async () => {
    expect(await run(keyed(5).countWindow(2, { emitsRest: false }).aggregate(count))).toEqual([
      2, 2,
    ]);
  });

  it.each([0, 1, 5, 6, 7, 13])("emit each of %i records once", async (length) => {
    const warnings = captureWarnings();
    const windows = keyed(length).countWindow(3);
    const batches = await run(windows.process<number[]>((all, _, emit) => emit([...all])));
    expect(batches.flat().toSorted((a, b) => a - b)).toEqual([...Array(length).keys()]);
    expect(batches.filter((batch) => batch.length < 3).length).toBeLessThanOrEqual(2);
    expect(warnings).toEqual([]);
  });
});

describe("accumulators", () => {
  const ones = (): { n: number }[] => [{ n: 1 }, { n: 1 }, { n: 1 }];
  const addInPlace = (total: { n: number }, { n }: { n: number }): { n: number } => {
    total.n += n;
    return total;
  };

  it("modified in place do not change earlier results or the input", async () => {
    const input = ones();
    const keyed = (): KeyedStream<number, { n: number }> => from(input).keyBy(() => 0);
    const aggregate = { create: () => ({ n: 0 }), add: addInPlace, result: (n: unknown) => n };
    const expected = [{ n: 1 }, { n: 2 }, { n: 3 }];
    expect(await run(keyed().reduce(addInPlace))).toEqual(expected);
    expect(await run(keyed().aggregate(aggregate))).toEqual(expected);
    const wrapped = await run(keyed().aggregate(aggregate, (total, key) => ({ key, total })));
    expect(wrapped.map(({ total }) => total)).toEqual(expected);
    expect(input).toEqual(ones());
  });

  const tally = {
    create: () => ({ seen: { list: [] as number[], set: new Set<number>() } }),
    add: (all, ms: number) => (all.seen.list.push(ms), all.seen.set.add(ms), all),
    result: ({ seen }) => ({ seen }),
  };
  it.each<[string, (keyed: KeyedStream<string, number>) => DataStream<unknown>]>([
    ["aggregate", (keyed) => keyed.aggregate(tally)],
    [
      "an add that returns a new outer object",
      (keyed) => keyed.aggregate({ ...tally, add: (all, ms) => ({ ...tally.add(all, ms) }) }),
    ],
    [
      "a window that fires again",
      (keyed) => keyed.window(global()).trigger(everyCountTrigger(1)).aggregate(tally),
    ],
    [
      "a process function",
      (keyed) =>
        keyed.process((context) => {
          const all = context.state.aggregating("all", tally);
          return { onRecord: (ms) => (all.add(ms), context.emit(all.get())) };
        }),
    ],
  ])("with nested objects do not change the earlier results of %s", async (_, build) => {
    const expected = [[1], [1, 2]].map((list) => ({ seen: { list, set: new Set(list) } }));
    expect(await run(build(timed([1, 2])))).toEqual(expected);
  });

  it("in an instance of a class without methods do not change earlier results", async () => {
    class Seen extends Set<number> {}
    class Total {
      n = 0;
      seen = new Seen();
    }
    const totals = await run(
      timed([1, 2]).aggregate({
        create: () => new Total(),
        add: (total, n) => (total.seen.add(n), addInPlace(total, { n }) as Total),
        result: (total) => total,
      }),
    );
    expect(totals.map(({ n, seen }) => [n, ...seen].join())).toEqual(["1,1", "3,1,2"]);
    expect(totals[0]).toBeInstanceOf(Total);
  });

  it("modified in place are not shared between overlapping windows", async () => {
    const windows = createPipeline()
      .from(fromArray(ones()), { watermarks: boundedDisorder(() => 15, 0) })
      .keyBy(() => 0)
      .window(sliding(20, 10));
    expect(await run(windows.reduce(addInPlace))).toEqual([{ n: 3 }, { n: 3 }]);
  });

  it("of a window that fires again do not change its earlier result", async () => {
    const elements = createPipeline()
      .from(fromArray([1, 20, 2]), { watermarks })
      .keyBy(() => 0)
      .window(tumbling(10))
      .allowedLateness(100)
      .process<readonly number[]>((all, _, emit) => emit(all));
    expect(await run(elements)).toEqual([[1], [1, 2], [20]]);
  });

  it("that a function forgets to return fail the record", async () => {
    const forgetful = (() => {}) as never;
    const aggregate = { ...count, add: forgetful };
    for (const keyed of [() => timed([1, 2]), () => timed([1, 2]).window(tumbling(10))]) {
      await expect(run(keyed().aggregate(aggregate))).rejects.toThrow("add returned undefined");
      await expect(run(keyed().reduce(forgetful))).rejects.toThrow("reduce returned undefined");
    }
  });

  it("may be null", async () => {
    const nullAfterZero = {
      create: (): number | null => 1,
      add: (all: number | null, value: number) => (all === null || value === 0 ? null : all),
      result: (all: number | null) => all,
    };
    expect(await run(timed([0, 1]).aggregate(nullAfterZero))).toEqual([null, null]);
    expect(await run(timed([0, 1]).window(tumbling(10)).aggregate(nullAfterZero))).toEqual([null]);
  });
});

describe("promises", () => {
  it.each<[string, (keyed: KeyedStream<string, number>) => unknown]>([
    ["reduce", (keyed) => keyed.reduce(asyncFunction)],
    ["add", (keyed) => keyed.aggregate({ ...count, add: asyncFunction })],
    ["a window's result", (keyed) => keyed.window(tumbling(1)).reduce(sum, asyncFunction)],
    ["apply", (keyed) => keyed.join(keyed).window(tumbling(1)).apply(asyncFunction)],
    ["intervalJoin", (keyed) => keyed.intervalJoin(keyed, { fromMs: 0, toMs: 0 }, asyncFunction)],
    ["temporalJoin", (keyed) => keyed.temporalJoin(keyed, asyncFunction)],
    ["onTimer", (keyed) => run(keyed.process(() => ({ onRecord() {}, onTimer: asyncFunction })))],
    ["onFailure", () => from([1]).asyncMap(String, { onFailure: asyncFunction })],
  ])("%s must not be async", async (_, build) => {
    await expect(async () => build(timed([1]))).rejects.toThrow("must not be async");
  });

  it("from filter, flatMap or map fail the run", async () => {
    const promise = (): never => Promise.resolve(false) as never;
    await expect(run(from([1]).filter(promise))).rejects.toThrow("returned a promise");
    await expect(run(from([1]).flatMap((_value, _emit) => promise()))).rejects.toThrow("a promise");
    await expect(run(from([1]).map(promise))).rejects.toThrow("returned a promise");
  });
});

describe.each([[[1, 2, 3]], [[2, 1, 3]], [[3, 1, 2]]])(
  "with the records in the order %j",
  (all) => {
    const promiseFor2 = (value: number): never =>
      (value === 2 ? Promise.resolve([]) : [value]) as never;

    it.each<[string, () => DataStream<unknown>]>([
      ["a source", () => from(all.map(promiseFor2))],
      ["map", () => from(all).map(promiseFor2)],
      ["filter", () => from(all).filter(promiseFor2)],
      ["flatMap", () => from(all).flatMap(promiseFor2)],
      ["add", () => timed(all).aggregate({ ...count, add: (_, value) => promiseFor2(value) })],
      ["a result", () => timed(all).aggregate(count, promiseFor2)],
    ])("one promise from %s ends the run under any error policy", async (_, build) => {
      await expect(collect(build(), { onError: "skip" })).rejects.toThrow("returned a promise");
    });

    it("flatMap may call emit in an expression", async () => {
      const twos = from(all).flatMap((value, emit) => [value].map((one) => one === 2 && emit(one)));
      expect(await run(twos)).toEqual([2]);
    });
  },
);

it.each<(value: number, index: number) => unknown[]>([
  (value, index) => [value + index],
  (value, index) => (index > 0 ? [value] : []),
  (value, index) => [{ value, index }],
  (_value, index) => [index],
])("flatMap ends the run if it takes emit for an index: %s", async (transform) => {
  await expect(collect(from([1]).flatMap(transform as never), { onError: "skip" })).rejects.toThrow(
    "its second parameter is the function emit",
  );
});

describe("options that would change the result", () => {
  it.each<[string, () => unknown]>([
    ["keep", () => timed([]).deduplicate({ keep: "frist" as never })],
    ['unknown option "ttlMs"', () => timed([]).deduplicate({ keep: "first", ttlMs: 5 } as never)],
    ["order", () => from([]).asyncMap(String, { order: "orderd" as never })],
    ["domain", () => tumbling(1, { domain: "eventTime" as never })],
    ['unknown option "offset"', () => tumbling(1, { offset: 5 } as never)],
    [
      "valid options: loadedAfterMs, watermarks",
      () => createPipeline().from(fromArray([]), watermarks as never),
    ],
    ["tumbling(60_000)", () => timed([]).window(1_000 as never)],
    ["onError", () => from([]).onError("ignore" as never)],
    ["outputTag", () => from([]).sideOutput("late" as never)],
    ["keyBy", () => timed([]).join(from([]) as never)],
    ["parallelism", () => collect(from([1]), { parallelism: 0 })],
  ])("are rejected with a message that mentions %s", async (text, build) => {
    await expect(async () => build()).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(text),
    });
  });
});

describe("a program without a meaningful result", () => {
  const inWindows = (stream: DataStream<number>) =>
    run(
      stream
        .keyBy(() => 0)
        .window(tumbling(10))
        .reduce(sum),
    );

  it.each<[string, string, () => unknown]>([
    ["invalid-graph", "source-0 has none", () => inWindows(from([1]))],
    ["invalid-graph", "without a trigger", () => timed([1]).window(global()).reduce(sum)],
    ["invalid-option", "more than 100000 windows", () => sliding(30 * 86_400_000, 60)],
    [
      "invalid-timestamp",
      "must be milliseconds",
      () => run(timed([1.7e18]).window(sliding(100, 10)).reduce(sum)),
    ],
  ])("fails with %s: %s", async (code, text, build) => {
    await expect(async () => build()).rejects.toMatchObject({
      code,
      message: expect.stringContaining(text),
    });
  });

  it("does not include one window for the whole input, with noEventTime", async () => {
    expect(
      await inWindows(createPipeline().from(fromArray([1, 2]), { watermarks: noEventTime() })),
    ).toEqual([3]);
  });
});

describe("warnings", () => {
  const inWindows = (keyed: KeyedStream<string, number>): Promise<unknown> =>
    run(keyed.window(tumbling(10)).reduce(sum));

  it("are absent for a correct program", async () => {
    const warnings = captureWarnings();
    await inWindows(timed([1_700_000_000_000]));
    expect(warnings).toEqual([]);
  });
});

describe("dropped records", () => {
  const failOnOdd = (value: number): number => {
    if (value % 2 === 1) throw Object.create(null);
    return value;
  };

  it.each<[string, (keyed: KeyedStream<string, number>) => DataStream<unknown>, number]>([
    ["a window", (keyed) => keyed.window(tumbling(10)).reduce(sum), 1],
    [
      "a window whose lateTo output is not read",
      (keyed) => keyed.window(tumbling(10)).lateTo(outputTag("late")).reduce(sum),
      1,
    ],
    ["a window join", (keyed) => keyed.join(keyed).window(tumbling(10)).apply(sum), 2],
    ["an interval join", (keyed) => keyed.intervalJoin(keyed, { fromMs: 0, toMs: 0 }, sum), 2],
    ["a temporal join", (keyed) => keyed.temporalJoin(keyed, (value) => value), 2],
  ])("are counted as late and reported by %s", async (_, build, late) => {
    const warnings = captureWarnings();
    const { dropped } = await collect(build(timed([100, 5])));
    expect(dropped).toMatchObject({ late, total: late });
    expect(warnings).toEqual([expect.stringContaining(`${late} late`)]);
  });

  it("include one in the last fraction of a millisecond of a closed window", async () => {
    captureWarnings();
    const { dropped } = await collect(timed([10, 9.5]).window(tumbling(10)).reduce(sum));
    expect(dropped.late).toBe(1);
  });

  it("include duplicates that arrive after an event-time TTL", async () => {
    captureWarnings();
    for (const keep of ["first", "last"] as const) {
      const unique = createPipeline()
        .from(fromArray([1, 100, 1, 1]), { watermarks })
        .keyBy((id) => id)
        .deduplicate({ keep, ttl: { ttlMs: 10, domain: "event" } });
      expect(await collect(unique)).toMatchObject({ records: [1, 100], dropped: { late: 2 } });
    }
  });

  it("include dead letters only if nothing reads them", async () => {
    captureWarnings();
    const tag = outputTag<DeadLetter>("failed");
    const failing = (): DataStream<number> => from([1, 2]).map(failOnOdd).onError(deadLetter(tag));
    expect((await collect(failing())).dropped.skipped).toBe(1);
    expect((await collect(failing().sideOutput(tag))).dropped.skipped).toBe(0);
  });

  it("are counted once, however often a crash replays them", async () => {
    captureWarnings();
    const values = Array.from({ length: 20 }, (_, n) => n);
    for (const at of ["batch", "before-commit"] as const) {
      const even = createPipeline()
        .from(fromArray(values, { batchSize: 2 }))
        .map(failOnOdd);
      const crashes = [1, 5, 3].map((afterBatches) => ({ afterBatches, at }));
      const { dropped } = await collect(even, { onError: "skip", checkpointEvery: 2, crashes });
      expect(dropped.skipped).toBe(10);
    }
  });
});

describe("the end of the input", () => {
  it("does not expire a version that a waiting record of a temporal join needs", async () => {
    const pipeline = createPipeline();
    const ttl = { ttlMs: 1_000, domain: "event" } as const;
    const joined = timed([20], pipeline).temporalJoin(timed([10], pipeline), (_, v) => v, { ttl });
    expect(await run(joined)).toEqual([10]);
  });

  it("emits each processing-time window once, in time for the windows after it", async () => {
    const hours = timed([1, 2]).window(tumbling(3_600_000, { domain: "processing" }));
    const sums = hours.trigger(continuousTrigger(10, "processing")).reduce(sum);
    expect(
      await run(
        sums
          .keyBy(() => 0)
          .window(tumbling(86_400_000))
          .reduce(sum),
      ),
    ).toEqual([3]);
  });

  it("fires a continuous trigger on a global window one last time", async () => {
    const windows = timed([1, 2]).window(global()).trigger(continuousTrigger(10, "event"));
    expect(await run(windows.reduce(sum))).toEqual([3]);
  });

  it("rejects a later record if its version was pruned, instead of leaving it unmatched", async () => {
    captureWarnings();
    const checkpoints = memoryCheckpoints();
    const sink = new MemorySink<number | undefined>();
    const runWith = async (facts: number[]): Promise<unknown> => {
      const pipeline = createPipeline();
      timed(facts, pipeline)
        .temporalJoin(timed([10, 20, 30, 40], pipeline), (_, version) => version)
        .named("join")
        .to(sink, "out");
      return runPipeline(pipeline, { checkpoints }).done;
    };
    await runWith([50]);
    await expect(runWith([50, 15])).rejects.toMatchObject({ code: "invalid-record" });
    expect(sink.committed).toEqual([40]);
  });
});

it("a MemorySink that is used under two IDs receives the records of both", async () => {
  const sink = new MemorySink<number>();
  const numbers = from([1]);
  numbers.to(sink, "first");
  await runForTest(numbers.map((n) => n + 1).to(sink, "second"));
  expect(sink.committed.toSorted((a, b) => a - b)).toEqual([1, 2]);
});

it("a pipeline without a source is rejected", async () => {
  await expect(runForTest(createPipeline())).rejects.toMatchObject({ code: "invalid-graph" });
});

it("explain escapes IDs, so that they stay text in the diagram", () => {
  const pipeline = from([1]).to(new MemorySink(), '"]<b>\n');
  expect(pipeline.explain()).toContain('n1["#34;]#60;b#62;#10;: sink"]');
});
