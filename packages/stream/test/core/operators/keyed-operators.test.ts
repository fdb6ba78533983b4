import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  countEvictor,
  createPipeline,
  type DataStream,
  type Evictor,
  fromArray,
  type KeyedStream,
  MemorySink,
  session,
  timeEvictor,
  tumbling,
} from "../../../src/index.ts";
import { type Event, events, inBound, sorted } from "../../events.ts";
import { backends } from "../../backends.ts";

describe.each(backends)("state $name", ({ runForTest, runs }) => {
  async function run<Out>(
    input: readonly Event[],
    build: (keyed: KeyedStream<string, Event>) => DataStream<Out>,
  ): Promise<readonly Out[]> {
    const sink = new MemorySink<Out>();
    const pipeline = createPipeline();
    const keyed = pipeline
      .from(fromArray(input, { batchSize: 5 }), { watermarks: inBound })
      .keyBy(({ key }) => key);
    build(keyed).to(sink, "sink");
    await runForTest(pipeline, { checkpointEvery: 2, crashes: [{ afterBatches: 3, at: "batch" }] });
    return sink.committed;
  }

  describe("deduplicate", () => {
    it("keeps the first record of each key", async () => {
      await fc.assert(
        fc.property(events(), async (input) => {
          const first = await run(input, (keyed) => keyed.deduplicate({ keep: "first" }));
          const isFirst = ({ key, n }: Event): boolean =>
            input.every((other) => other.key !== key || other.n >= n);
          expect(first).toEqual(input.filter(isFirst));
        }),
        runs(50),
      );
    });

    it("with keep: last, emits each key's newest record last", async () => {
      await fc.assert(
        fc.property(events(), async (input) => {
          const all = await run(input, (keyed) => keyed.deduplicate({ keep: "last" }));
          const lastOut = new Map(all.map((event) => [event.key, event]));
          for (const key of ["a", "b", "c"]) {
            const of = input.filter((event) => event.key === key);
            const newest = of.toSorted((a, b) => a.atMs - b.atMs || a.n - b.n).at(-1);
            expect(lastOut.get(key)).toEqual(newest);
            const times = all.filter((event) => event.key === key).map(({ atMs }) => atMs);
            expect(times).toEqual(times.toSorted((a, b) => a - b));
          }
        }),
        runs(50),
      );
    });

    it("treats a key as new after its time to live, and not before", async () => {
      const times = [0, 40, 99, 100, 120, 150, 260];
      const input = times.map((atMs, n) => ({ key: "a", atMs, value: 0, n }));
      const pipeline = createPipeline();
      const sink = new MemorySink<Event>();
      pipeline
        .from(fromArray(input, { batchSize: 1 }))
        .keyBy(({ key }) => key)
        .deduplicate({ keep: "first", ttl: { ttlMs: 100 } })
        .to(sink, "sink");
      // Batches arrive at 0, 30, 60, 90, 120, 150 and 180 ms of processing time.
      await runForTest(pipeline, { batchMs: 30 });
      expect(sink.committed.map(({ n }) => n)).toEqual([0, 4]);
    });
  });

  describe("topN", () => {
    it("emits each record that enters the top n, with its rank", async () => {
      await fc.assert(
        fc.property(events(), fc.integer({ min: 1, max: 4 }), async (input, n) => {
          const ranked = await run(input, (keyed) =>
            keyed.topN({ n, scoreOf: ({ value }) => value }),
          );
          const best = (of: readonly Event[], key: string): readonly Event[] =>
            of
              .filter((event) => event.key === key)
              .toSorted((a, b) => b.value - a.value || a.n - b.n)
              .slice(0, n);
          const expected = input.flatMap((value, at) => {
            const rank = best(input.slice(0, at + 1), value.key).indexOf(value) + 1;
            return rank > 0 ? [{ key: value.key, rank, value }] : [];
          });
          expect(ranked).toEqual(expected);
          for (const key of ["a", "b", "c"]) {
            const out = ranked.map(({ value }) => value);
            expect(best(out, key)).toEqual(best(input, key));
          }
        }),
        runs(50),
      );
    });
  });

  describe("windows that store their elements", () => {
    it("pass all elements to process in arrival order", async () => {
      await fc.assert(
        fc.property(events(), async (input) => {
          const windows = await run(input, (keyed) =>
            keyed
              .window(tumbling(30))
              .process<string>((elements, { key, startMs }, emit) =>
                emit(`${key} ${startMs} ${elements.map(({ n }) => n).join()}`),
              ),
          );
          expect(sorted(windows)).toEqual(sorted(tumblingBy30(input).map(textOf)));
        }),
        runs(50),
      );
    });

    const evictors: [string, Evictor<unknown>, (of: readonly Event[]) => readonly Event[]][] = [
      ["the last three elements", countEvictor(3), (of) => of.slice(-3)],
      [
        "the elements of the last 10 ms",
        timeEvictor(10),
        (of) => of.filter(({ atMs }) => atMs > Math.max(...of.map((one) => one.atMs)) - 10),
      ],
      [
        "all elements if it runs after the function",
        countEvictor(1, { when: "after" }),
        (of) => of,
      ],
    ];
    it.each(evictors)("an evictor leaves %s", async (_, evictor, left) => {
      await fc.assert(
        fc.property(events(), async (input) => {
          const sums = await run(input, (keyed) =>
            keyed
              .window(tumbling(30))
              .evictor(evictor)
              .aggregate(
                {
                  create: (): number[] => [],
                  add: (all, { n }) => [...all, n],
                  result: (all) => all.join(),
                },
                (all, { key, startMs }) => `${key} ${startMs} ${all}`,
              ),
          );
          const expected = tumblingBy30(input).map((one) => textOf({ ...one, of: left(one.of) }));
          expect(sorted(sums)).toEqual(sorted(expected));
        }),
        runs(50),
      );
    });

    it("countWindow(size, slide) emits the last size records after every slide records", async () => {
      await fc.assert(
        fc.property(
          events(),
          fc.integer({ min: 1, max: 5 }),
          fc.integer({ min: 1, max: 5 }),
          async (input, size, slide) => {
            const windows = await run(input, (keyed) =>
              keyed
                .countWindow(size, slide)
                .process<string>((elements, { key }, emit) =>
                  emit(`${key} ${elements.map(({ n }) => n).join()}`),
                ),
            );
            const expected = ["a", "b", "c"].flatMap((key) => {
              const of = input.filter((event) => event.key === key).map(({ n }) => n);
              return Array.from({ length: Math.floor(of.length / slide) }, (_, at) => {
                const end = (at + 1) * slide;
                return `${key} ${of.slice(Math.max(0, end - size), end).join()}`;
              });
            });
            expect(sorted(windows)).toEqual(sorted(expected));
          },
        ),
        runs(50),
      );
    });

    it("name the window and key that exceed maxElements, including after a merge", async () => {
      const input = [0, 1, 10, 11, 5].map((atMs, n) => ({ key: "a", atMs, value: 1, n }));
      const build = (maxElements: number) => (keyed: KeyedStream<string, Event>) =>
        keyed
          .window(session(6))
          .maxElements(maxElements)
          .process<number>((elements, _, emit) => emit(elements.length));
      await expect(run(input, build(5))).resolves.toEqual([5]);
      await expect(run(input, build(4))).rejects.toMatchObject({
        code: "window-too-large",
        message: expect.stringContaining("window 0 to 17 of key a has 4 elements"),
      });
    });
  });

  interface Group {
    readonly key: string;
    readonly startMs: number;
    readonly of: readonly Event[];
  }

  function tumblingBy30(input: readonly Event[]): readonly Group[] {
    return ["a", "b", "c"].flatMap((key) =>
      [0, 30, 60, 90, 120, 150, 180].flatMap((startMs) => {
        const of = input.filter(
          (event) => event.key === key && event.atMs >= startMs && event.atMs < startMs + 30,
        );
        return of.length > 0 ? [{ key, startMs, of }] : [];
      }),
    );
  }

  function textOf({ key, startMs, of }: Group): string {
    return `${key} ${startMs} ${of.map(({ n }) => n).join()}`;
  }
});
