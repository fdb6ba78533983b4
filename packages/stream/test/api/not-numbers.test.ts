import { describe, expect, it } from "vitest";
import { everyCountTrigger } from "../../src/core/windows/triggers.ts";
import {
  boundedDisorder,
  continuousTrigger,
  countTrigger,
  createPipeline,
  type DataStream,
  fromArray,
  type KeyedStream,
  MemorySink,
  punctuated,
  runForTest,
  session,
  sliding,
  tumbling,
} from "../../src/index.ts";

/** Values that JavaScript coerces to numbers, and values that come from missing fields. */
const WRONG: readonly (readonly [string, unknown])[] = [
  ["'1000'", "1000"],
  ["the Date 1970-01-01T00:00:01.000Z", new Date(1_000)],
  ["null", null],
  ["NaN", Number.NaN],
  ["undefined", undefined],
];
const wrong = (): number => undefined as never;

interface Row {
  readonly at: number;
}

/** A valid record, followed by one with the given time. */
const rows = (value: unknown): readonly Row[] => [{ at: 1 }, { at: value as number }];

async function run<T>(stream: DataStream<T>): Promise<readonly T[]> {
  const sink = new MemorySink<T>();
  await runForTest(stream.to(sink, "out"));
  return sink.committed;
}

describe.each(WRONG)("%s is rejected", (shown, value) => {
  const keyed = (): KeyedStream<string, Row> =>
    createPipeline()
      .from(fromArray(rows(value)))
      .named("rows")
      .keyBy(() => "all");

  it("as an event time, with the record's place and the value", async () => {
    const timed = createPipeline()
      .from(fromArray(rows(value)), { watermarks: boundedDisorder(({ at }) => at, 0) })
      .named("rows")
      .keyBy(() => "all")
      .window(session(1_000))
      .process((_, { startMs }, emit: (startMs: number) => void) => emit(startMs));
    await expect(run(timed)).rejects.toMatchObject({
      code: "invalid-timestamp",
      message: `rows failed at record 2 of rows: its timestamp must be a number of milliseconds, not ${shown}`,
      place: { source: "rows", split: "", index: 1 },
    });
  });

  it("as the time of emit or setTimer", async () => {
    const timer = keyed().process<never>((context) => ({
      onRecord: ({ at }) => context.setTimer("event", at),
    }));
    await expect(run(timer)).rejects.toMatchObject({
      code: "invalid-timestamp",
      message: expect.stringContaining(
        `a timer's time must be a number of milliseconds, not ${shown}`,
      ),
      place: { index: 1 },
    });
    // Without a time, emit uses the record's.
    if (value === undefined || value === null) return;
    const emitted = keyed().process<Row>((context) => ({
      onRecord: (row) => context.emit(row, row.at),
    }));
    await expect(run(emitted)).rejects.toMatchObject({ code: "invalid-timestamp" });
  });

  it("as a score, with the record's place and the value", async () => {
    await expect(run(keyed().topN({ n: 1, scoreOf: ({ at }) => at }))).rejects.toMatchObject({
      code: "record-failed",
      message: expect.stringContaining(`the score must be a number, not ${shown}`),
      place: { index: 1 },
    });
  });

  const selfJoin = (fromMs: number, toMs: number): unknown => {
    const stream = keyed();
    return stream.intervalJoin(stream, { fromMs, toMs }, wrong);
  };
  const given = value as number;
  const options: readonly (readonly [string, () => unknown])[] = [
    ["sizeMs", () => tumbling(given)],
    ["sizeMs", () => sliding(given, 1)],
    ["slideMs", () => sliding(1, given)],
    ["gapMs", () => session(given)],
    ["allowedLatenessMs", () => keyed().window(tumbling(1)).allowedLateness(given)],
    ["maxElements", () => keyed().window(tumbling(1)).maxElements(given)],
    ["count", () => countTrigger(given)],
    ["count", () => everyCountTrigger(given)],
    ["size", () => keyed().countWindow(given)],
    ["everyMs", () => continuousTrigger(given, "event")],
    ["boundMs", () => boundedDisorder(wrong, given)],
    ["fromMs", () => selfJoin(given, 1)],
    ["toMs", () => selfJoin(1, given)],
  ];

  it.each(options)("as the option %s", (name, make) => {
    expect(make).toThrow(
      expect.objectContaining({
        code: "invalid-option",
        message: expect.stringMatching(new RegExp(`^${name} must be .*, not `)),
      }),
    );
  });
});

it.each(WRONG.filter(([, value]) => value !== undefined))(
  "%s is rejected for an optional number",
  async (_, value) => {
    const given = value as number;
    const rejected = { code: "invalid-option" };
    expect(() => tumbling(1, { offsetMs: given })).toThrow(expect.objectContaining(rejected));
    expect(() => sliding(1, 1, { offsetMs: given })).toThrow(expect.objectContaining(rejected));
    const idle = (): unknown => boundedDisorder(wrong, 0, { idleAfterMs: given });
    expect(idle).toThrow(expect.objectContaining(rejected));
    const expiring = createPipeline()
      .from(fromArray(rows(1)))
      .keyBy(() => "all")
      .process<never>(({ state }) => {
        const seen = state.value("seen", { ttlMs: given });
        return { onRecord: () => seen.set(true) };
      });
    await expect(run(expiring)).rejects.toMatchObject(rejected);
  },
);

it("punctuated treats null and undefined as no watermark, and rejects other non-numbers", async () => {
  const watermarked = (value: unknown): Promise<readonly Row[]> =>
    run(
      createPipeline().from(fromArray(rows(2)), {
        watermarks: punctuated(
          ({ at }) => at,
          () => value as number,
        ),
      }),
    );
  for (const none of [null, undefined, -Infinity]) expect(await watermarked(none)).toHaveLength(2);
  for (const value of ["5", new Date(5), Number.NaN]) {
    await expect(watermarked(value)).rejects.toMatchObject({
      code: "invalid-timestamp",
      message: expect.stringContaining("the watermark after it must be a number"),
    });
  }
});
