import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Aggregate,
  continuousTrigger,
  createPipeline,
  fromArray,
  MemorySink,
  outputTag,
  session,
  sliding,
  tumbling,
  type WindowAssigner,
} from "../../../src/index.ts";
import { BOUND_MS, type Event, events, inBound, sorted } from "../../events.ts";
import { naiveSessions, naiveWindows, type Sum } from "../../naive.ts";
import { backends } from "../../backends.ts";

describe.each(backends)("state $name", ({ runForTest, runs }) => {
  const summing: Aggregate<Event, number, number> = {
    create: () => 0,
    add: (sum, { value }) => sum + value,
    result: (sum) => sum,
    merge: (one, other) => one + other,
  };

  interface Outcome {
    readonly sums: readonly Sum[];
    readonly late: readonly Event[];
  }

  async function windowed(
    input: readonly Event[],
    assigner: WindowAssigner,
    allowedLatenessMs = 0,
  ): Promise<Outcome> {
    const sums = new MemorySink<Sum>();
    const late = new MemorySink<Event>();
    const lateTag = outputTag<Event>("late");
    const pipeline = createPipeline();
    const results = pipeline
      .from(fromArray(input, { batchSize: 7 }), { watermarks: inBound })
      .keyBy(({ key }) => key)
      .window(assigner)
      .allowedLateness(allowedLatenessMs)
      .lateTo(lateTag)
      .aggregate(summing, (sum, { key, startMs, endMs }) => ({ key, startMs, endMs, sum }));
    results.to(sums, "sums");
    results.sideOutput(lateTag).to(late, "late");
    await runForTest(pipeline);
    return { sums: sums.committed, late: late.committed };
  }

  describe("windows match a batch job for any input within the disorder bound", () => {
    const cases: [string, WindowAssigner, (input: readonly Event[]) => readonly Sum[]][] = [
      ["tumbling", tumbling(30), (input) => naiveWindows(input, 30, 30)],
      ["sliding", sliding(30, 10), (input) => naiveWindows(input, 30, 10)],
      ["sliding with gaps", sliding(10, 30), (input) => naiveWindows(input, 10, 30)],
      [
        "sliding, with 150 windows per record",
        sliding(150, 1),
        (input) => naiveWindows(input, 150, 1),
      ],
      ["session", session(8), (input) => naiveSessions(input, 8)],
    ];
    it.each(cases)("%s", async (_, assigner, reference) => {
      await fc.assert(
        fc.property(events(), async (input) => {
          const { sums, late } = await windowed(input, assigner);
          expect(sorted(sums)).toEqual(sorted(reference(input)));
          expect(late).toEqual([]);
        }),
        runs(),
      );
    });

    it("sliding: handles 50,000 windows per record without quadratic cost", async () => {
      const input = Array.from({ length: 30 }, (_, n) => ({ key: "a", atMs: n, value: 1, n }));
      const { sums } = await windowed(input, sliding(50_000, 1));
      expect(sums).toHaveLength(50_029);
      expect(sums.filter(({ sum }) => sum === 30)).toHaveLength(50_000 - 29);
    });

    it("session: records exactly one gap apart are in separate sessions, in any order", async () => {
      for (const between of [124, 100]) {
        const times = [
          { key: "b", atMs: 96 },
          { key: "a", atMs: between },
          { key: "b", atMs: 104 },
        ].map((one, n) => ({ ...one, value: 1, n }));
        const { sums } = await windowed(times, session(8));
        expect(sums.filter(({ key }) => key === "b")).toEqual([
          { key: "b", startMs: 96, endMs: 104, sum: 1 },
          { key: "b", startMs: 104, endMs: 112, sum: 1 },
        ]);
      }
    });

    it("count: groups the records of a key in arrival order", async () => {
      await fc.assert(
        fc.property(events(), fc.integer({ min: 1, max: 5 }), async (input, count) => {
          const sink = new MemorySink<[string, number[]]>();
          const pipeline = createPipeline();
          pipeline
            .from(fromArray(input))
            .keyBy(({ key }) => key)
            .countWindow(count)
            .aggregate<number[], number[], [string, number[]]>(
              { create: () => [], add: (all, { n }) => [...all, n], result: (all) => all },
              (all, { key }) => [key, all],
            )
            .to(sink, "sink");
          await runForTest(pipeline);
          const expected = ["a", "b", "c"].flatMap((key) => {
            const of = input.filter((event) => event.key === key).map(({ n }) => n);
            return Array.from({ length: Math.ceil(of.length / count) }, (_, at) => [
              key,
              of.slice(at * count, (at + 1) * count),
            ]);
          });
          expect(sorted(sink.committed)).toEqual(sorted(expected));
        }),
        runs(),
      );
    });

    it("reduce works on values that are null", async () => {
      const sink = new MemorySink<number | null>();
      const pipeline = createPipeline();
      pipeline
        .from(fromArray<number | null>([null, 1, null]))
        .keyBy(() => "all")
        .countWindow(3)
        .reduce((before, value) => value ?? before)
        .to(sink, "sink");
      await runForTest(pipeline);
      expect(sink.committed).toEqual([1]);
    });
  });

  describe("late records", () => {
    it("are exactly those whose tumbling window the watermark has passed", async () => {
      await fc.assert(
        fc.property(events(120), fc.nat(60), async (input, latenessMs) => {
          const { sums, late } = await windowed(input, tumbling(30), latenessMs);
          const expected = tooLate(input, 30, latenessMs);
          expect(late).toEqual(expected);
          const inTime = input.filter((event) => !expected.includes(event));
          expect(sorted(lastOfEach(sums))).toEqual(sorted(naiveWindows(inTime, 30, 30)));
        }),
        runs(),
      );
    });

    it("within the allowed lateness make the window emit its updated result", async () => {
      const input = [5, 100, 7].map((atMs, n) => ({ key: "a", atMs, value: 1, n }));
      const { sums } = await windowed(input, tumbling(30), 100);
      expect(sums.map(({ startMs, sum }) => [startMs, sum])).toEqual([
        [0, 1],
        [0, 2],
        [90, 1],
      ]);
    });
  });

  describe("triggers", () => {
    it("continuous: fires at each interval of event time and at the end", async () => {
      const input = [1, 12, 13, 25, 200].map((atMs, n) => ({ key: "a", atMs, value: 1, n }));
      const sink = new MemorySink<[number, number]>();
      const pipeline = createPipeline();
      pipeline
        .from(fromArray(input), { watermarks: inBound })
        .keyBy(({ key }) => key)
        .window(tumbling(100))
        .trigger(continuousTrigger(10, "event"))
        .aggregate<number, number, [number, number]>(summing, (sum, { startMs }) => [startMs, sum])
        .to(sink, "sink");
      await runForTest(pipeline);
      const first = sink.committed.filter(([startMs]) => startMs === 0).map(([, sum]) => sum);
      expect(first[0]).toBe(4 - 1 - 2 + 3);
      expect(first.at(-1)).toBe(4);
      expect(sink.committed.at(-1)).toEqual([200, 1]);
    });

    it("continuous: fires only for late records after the end, on either clock", async () => {
      for (const domain of ["event", "processing"] as const) {
        const input = [1, 95, 130, 96, 160, 400].map((atMs, n) => ({
          key: "a",
          atMs,
          value: 1,
          n,
        }));
        const sink = new MemorySink<[number, number]>();
        const pipeline = createPipeline();
        pipeline
          .from(fromArray(input, { batchSize: 1 }), { watermarks: inBound })
          .keyBy(({ key }) => key)
          .window(tumbling(100))
          .trigger(continuousTrigger(domain === "event" ? 50 : 5_000, domain))
          .allowedLateness(1_000)
          .aggregate<number, number, [number, number]>(summing, (sum, { startMs }) => [
            startMs,
            sum,
          ])
          .to(sink, "sink");
        await runForTest(pipeline, { batchMs: 2_000 });
        const first = sink.committed.filter(([startMs]) => startMs === 0).map(([, sum]) => sum);
        // One early result at event time 50 (none by processing time), one at the end, and one for
        // the late record.
        expect(first).toEqual(domain === "event" ? [2, 2, 3] : [2, 3]);
      }
    });

    it("continuous: a processing-time window fires for the last time at its end", async () => {
      const input = [1, 2, 3, 4, 5, 6].map((atMs, n) => ({ key: "a", atMs, value: 1, n }));
      const sink = new MemorySink<[number, number]>();
      const pipeline = createPipeline();
      pipeline
        .from(fromArray(input, { batchSize: 1 }))
        .keyBy(({ key }) => key)
        .window(tumbling(40, { domain: "processing" }))
        .trigger(continuousTrigger(20, "processing"))
        .aggregate<number, number, [number, number]>(summing, (sum, { startMs }) => [startMs, sum])
        .to(sink, "sink");
      await runForTest(pipeline, { batchMs: 10 });
      expect(sink.committed.filter(([startMs]) => startMs === 0)).toEqual([
        [0, 2],
        [0, 4],
      ]);
    });

    it("processing-time windows follow the clock and ignore event time", async () => {
      const input = [9, 1, 5, 3].map((atMs, n) => ({ key: "a", atMs, value: 1, n }));
      const sink = new MemorySink<[number, number]>();
      const pipeline = createPipeline();
      pipeline
        .from(fromArray(input, { batchSize: 1 }))
        .keyBy(({ key }) => key)
        .window(tumbling(20, { domain: "processing" }))
        .aggregate<number, number, [number, number]>(summing, (sum, { startMs }) => [startMs, sum])
        .to(sink, "sink");
      await runForTest(pipeline, { batchMs: 10 });
      expect(sink.committed).toEqual([
        [0, 2],
        [20, 2],
      ]);
    });
  });

  /**
   * Flink's rule: a window expires when the watermark reaches its last millisecond
   * plus the lateness.
   */
  function tooLate(input: readonly Event[], sizeMs: number, latenessMs: number): readonly Event[] {
    let watermarkMs = -Infinity;
    return input.filter(({ atMs }) => {
      const lastMs = (Math.floor(atMs / sizeMs) + 1) * sizeMs - 1;
      const isLate = lastMs + latenessMs <= watermarkMs;
      watermarkMs = Math.max(watermarkMs, atMs - BOUND_MS - 1);
      return isLate;
    });
  }

  function lastOfEach(sums: readonly Sum[]): readonly Sum[] {
    return [...new Map(sums.map((sum) => [`${sum.key} ${sum.startMs}`, sum])).values()];
  }
});

describe("a continuous processing-time trigger", () => {
  it("fires once after a pause of days, not once per missed interval", () => {
    const trigger = continuousTrigger(1_000, "processing");
    const timers: number[] = [];
    const context = {
      window: { startMs: 0, endMs: 60_000 },
      count: 1,
      watermarkMs: 10,
      processingTimeMs: 5 * 86_400_000 + 1,
      setTimer: (_: string, timeMs: number) => void timers.push(timeMs),
    };
    expect(trigger.onTimer("processing", 1_000, context)).toBe("fire");
    expect(timers).toEqual([5 * 86_400_000 + 1_000]);
  });

  it("with repeats: false, fires again only after a new record", () => {
    const trigger = continuousTrigger(1_000, "processing", { repeats: false });
    const timers: number[] = [];
    const context = {
      window: { startMs: 0, endMs: Infinity },
      count: 1,
      watermarkMs: 0,
      processingTimeMs: 1_000,
      setTimer: (_domain: string, timeMs: number) => void timers.push(timeMs),
    };
    expect(trigger.onTimer("processing", 1_000, context)).toBe("fire");
    expect(timers).toEqual([]);
    expect(trigger.onRecord(1, 20, context)).toBe("continue");
    expect(timers).toContain(2_000);
  });
});
