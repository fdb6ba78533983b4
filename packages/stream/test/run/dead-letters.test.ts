import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DeadLetter,
  deadLetter,
  fromArray,
  MemorySink,
  outputTag,
  type Pipeline,
  runForTest,
  runPipeline,
} from "../../src/index.ts";

/** Records fail in the watermark strategy, in a map, or in a keyed operator after an exchange. */
interface Event {
  readonly id: number;
  readonly fails?: "strategy" | "map" | "sum" | "own";
}

interface World {
  readonly pipeline: Pipeline;
  readonly sums: MemorySink<string>;
  readonly letters: MemorySink<DeadLetter>;
  readonly own: MemorySink<DeadLetter<Event>>;
}

function world(events: readonly Event[]): World {
  const fails = (event: Event, where: Event["fails"]): Event => {
    if (event.fails === where) throw new Error(`${where} fails on ${event.id}`);
    return event;
  };
  const sums = new MemorySink<string>();
  const letters = new MemorySink<DeadLetter>();
  const own = new MemorySink<DeadLetter<Event>>();
  const tag = outputTag<DeadLetter<Event>>("own");
  const pipeline = createPipeline();
  const strategy = boundedDisorder<Event>((event) => fails(event, "strategy").id, 0);
  const source = fromArray(events, { batchSize: 3, splits: ({ id }) => String(id % 4) });
  const mapped = pipeline
    .from(source, { watermarks: strategy })
    .named("events")
    .map((event) => fails(event, "own"))
    .named("own")
    .onError(deadLetter(tag));
  mapped.sideOutput(tag).to(own, "own letters");
  mapped
    .map((event) => fails(event, "map"))
    .named("map")
    .keyBy(({ id }) => id % 3)
    .aggregate(
      { create: () => 0, add: (n, event) => n + (fails(event, "sum").id && 1), result: (n) => n },
      (n, key) => `${key} ${n}`,
    )
    .named("sum")
    .to(sums, "sums");
  pipeline.deadLettersTo(letters, "letters");
  return { pipeline, sums, letters, own };
}

const ids = (letters: readonly DeadLetter[]): readonly number[] =>
  letters.map(({ record }) => (record as Event).id).toSorted((a, b) => a - b);

describe("dead letters of a whole pipeline", () => {
  it("come once from every operator without its own policy, across crashes and at any parallelism", async () => {
    const event = fc.record(
      {
        fails: fc.constantFrom("strategy" as const, "map" as const, "sum" as const, "own" as const),
      },
      { requiredKeys: [] },
    );
    const crash = fc.record({
      afterBatches: fc.integer({ min: 1, max: 12 }),
      at: fc.constantFrom("batch" as const, "before-commit" as const),
    });
    await fc.assert(
      fc.property(
        fc.array(event, { maxLength: 60, size: "max" }),
        fc.array(crash, { maxLength: 3 }),
        fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 1, maxLength: 4 }),
        fc.nat(),
        async (kinds, crashes, parallelism, seed) => {
          const events = kinds.map((kind, at) => ({ id: at + 1, ...kind }));
          const { pipeline, sums, letters, own } = world(events);
          await runForTest(pipeline, { crashes, parallelism, seed, checkpointEvery: 2 });
          const failed = (...where: readonly Event["fails"][]): readonly number[] =>
            events.filter(({ fails }) => where.includes(fails)).map(({ id }) => id);
          expect(ids(letters.committed)).toEqual(failed("strategy", "map", "sum"));
          expect(ids(own.committed)).toEqual(failed("own"));
          expect(sums.committed).toHaveLength(failed(undefined).length);
          for (const { record, operator, message } of letters.committed) {
            const { id, fails } = record as Event;
            expect(operator).toBe(fails === "strategy" ? "events" : fails);
            expect(message).toBe(`${fails} fails on ${id}`);
          }
        },
      ),
      { numRuns: 150 },
    );
  });

  it("have the record's location, are counted, appear in the graph and override the run's policy", async () => {
    const { pipeline, letters } = world([{ id: 4 }, { id: 8, fails: "map" }]);
    const run = runPipeline(pipeline, { onError: "fail" });
    expect(await run.done).toBe("finished");
    expect(letters.committed).toEqual([
      {
        record: { id: 8, fails: "map" },
        timestampMs: 8,
        operator: "map",
        message: "map fails on 8",
        place: { source: "events", split: "0", position: undefined, index: 1 },
      },
    ]);
    const metrics = await run.metrics();
    expect(metrics.operators.get("map")?.failedRecords).toBe(1);
    expect(metrics.operators.get("letters")?.recordsIn).toBe(1);
    expect(pipeline.explain()).toContain('["letters gathered: deadLetters"]');
  });

  it("have one sink", () => {
    const { pipeline, letters } = world([]);
    expect(() => pipeline.deadLettersTo(letters, "more")).toThrow("already go to letters");
  });
});
