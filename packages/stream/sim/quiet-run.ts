import { integerBetween, pause, pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  type SourceContext,
  tumbling,
} from "../src/index.ts";
import { Scenario } from "./scenario.ts";

const BOUND_MS = 300;
const INPUT_MS = 4_000;

/**
 * Writes records at any rhythm, each within the bound of its timestamp, and then goes quiet. With
 * `followClock`, all windows must close with all their records, despite outages, stale responses,
 * backlogs, a slow sink and a restart.
 */
export async function checkQuietStream(random: Random): Promise<void> {
  await using scenario = new Scenario(random);
  const { clock } = scenario;
  const upTo = (max: number): number => integerBetween(random, 0, max);
  const startMs = clock.wallTime();
  const splits = Array.from({ length: 1 + upTo(2) }, (_, at) => {
    const spanMs = pick(random, [10, INPUT_MS, INPUT_MS]);
    const log = Array.from(
      { length: pick(random, [0, 1, 5, 25]) },
      () => startMs + INPUT_MS - upTo(spanMs),
    )
      .toSorted((a, b) => a - b)
      .map((writtenAtMs) => ({ writtenAtMs, timeMs: writtenAtMs - upTo(BOUND_MS) }));
    return { split: `${at}`, log, downAtMs: startMs + upTo(INPUT_MS), downMs: upTo(2_000) };
  });

  async function* open(context: SourceContext): AsyncGenerator<Batch<number>> {
    const { subtask, subtasks, positions, signal, followsClock } = context;
    const own = splits
      .filter((_, at) => at % subtasks === subtask)
      .map((one) => ({ ...one, position: Number(positions.get(one.split) ?? 0) }));
    for (const { split, position } of own) yield { records: [], split, position };
    while (own.length > 0 && !signal.aborted) {
      const one = pick(random, own);
      const askedAtMs = clock.wallTime();
      await pause(clock, pick(random, [50, 50, 100, 700]), [signal]);
      if (askedAtMs > one.downAtMs && askedAtMs < one.downAtMs + one.downMs) continue;
      const unread = one.log
        .slice(one.position)
        .filter(({ writtenAtMs }) => writtenAtMs <= askedAtMs);
      const records = unread.slice(0, 4).map(({ timeMs }) => timeMs);
      one.position += records.length;
      const caughtUpAtMs = followsClock && records.length === unread.length ? askedAtMs : undefined;
      yield { records, split: one.split, position: one.position, caughtUpAtMs };
    }
  }

  const sink = new MemorySink<number>();
  const pipeline = createPipeline();
  const options = { followClock: true, everyMs: pick(random, [1, 250]) };
  const times = pipeline.from(
    { open },
    { watermarks: boundedDisorder<number>(Number, BOUND_MS, options) },
  );
  const slow = {
    write: () => pause(clock, pick(random, [0, 0, 600]), []),
    prepare() {},
    commit() {},
  };
  times.to({ recover() {}, open: () => slow }, "slow");
  times
    .keyBy((ms) => ms % 3)
    .window(tumbling(100))
    .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
    .to(sink, "counts");

  const first = scenario.start(pipeline, { checkpointIntervalMs: 1_000 });
  await scenario.wait(upTo(INPUT_MS));
  await scenario.until(random.next() < 0.5 ? first.stop() : first.cancel());
  await scenario.wait(upTo(2_000));
  const second = scenario.start(pipeline, { checkpointIntervalMs: 1_000 });
  const expected = splits.flatMap(({ log }) => log).length;
  const total = (): number => sink.committed.reduce((sum, count) => sum + count, 0);
  await scenario.runUntil(() => total() >= expected);
  await scenario.until(second.stop());
  assert.equal(total(), expected);
}
