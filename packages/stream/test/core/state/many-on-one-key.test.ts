// Above 64 entries, a key's timers, sessions and waiting records use other code than below.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  type KeyedStream,
  MemorySink,
  runForTest,
  session,
} from "../../../src/index.ts";

const BOUND_MS = 4_000;
const times = fc
  .array(fc.nat(BOUND_MS), { minLength: 900, maxLength: 1_200 })
  .map((lags) => lags.map((lagMs, at) => BOUND_MS + 10 * at - lagMs));
const ascending = (all: readonly number[]): number[] => all.toSorted((a, b) => a - b);

/** Asserts the output for generated timestamps of one key, across checkpoints and crashes. */
async function check(
  build: (
    keyed: (accepts?: (ms: number) => boolean) => KeyedStream<number, number>,
  ) => DataStream<unknown>,
  expected: (all: readonly number[]) => readonly unknown[],
): Promise<void> {
  const property = fc.property(times, fc.nat(30), async (all, afterBatches) => {
    const watermarks = boundedDisorder((ms: number) => ms, BOUND_MS);
    const stream = createPipeline().from(fromArray(all, { batchSize: 37 }), { watermarks });
    const sink = new MemorySink();
    const pipeline = build((accepts = () => true) => stream.filter(accepts).keyBy(() => 0)).to(
      sink,
      "out",
    );
    await runForTest(pipeline, { checkpointEvery: 4, crashes: [{ afterBatches, at: "batch" }] });
    expect(sink.committed).toEqual(expected(all));
  });
  await fc.assert(property, { numRuns: 10, endOnFailure: true });
}

it("each timer fires once and in order, unless it was deleted", async () => {
  await check(
    (keyed) =>
      keyed().process((context) => ({
        onRecord(ms) {
          context.setTimer("event", ms);
          if (ms % 3 === 0) context.deleteTimer("event", ms);
        },
        onTimer: (ms) => context.emit(ms),
      })),
    (all) => ascending([...new Set(all)]).filter((ms) => ms % 3 !== 0),
  );
});

it.each([3, 12])("sessions with a gap of %i merge exactly if they overlap", async (gapMs) => {
  await check(
    (keyed) =>
      keyed()
        .window(session(gapMs))
        .process((all, _, emit) => emit(ascending(all))),
    (all) => {
      const sessions: number[][] = [];
      for (const ms of ascending(all)) {
        if (ms - (sessions.at(-1)?.at(-1) ?? -Infinity) < gapMs) sessions.at(-1)!.push(ms);
        else sessions.push([ms]);
      }
      return sessions;
    },
  );
});

it("a temporal join joins each record once, with the version of its time", async () => {
  const isVersion = (ms: number): boolean => ms % 2 === 0;
  await check(
    (keyed) => keyed().temporalJoin(keyed(isVersion), (ms, version) => [ms, version]),
    (all) => {
      const versions = ascending(all.filter(isVersion));
      return ascending(all).map((ms) => [ms, versions.findLast((version) => version <= ms)]);
    },
  );
});
