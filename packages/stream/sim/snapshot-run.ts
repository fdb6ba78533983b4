import { integerBetween, pause, pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  type SourceContext,
  type TableJoinChange,
} from "../src/index.ts";
import { Scenario } from "./scenario.ts";

/** A change without an ID truncates its table. Rows with equal IDs are joined. */
interface Change {
  readonly table: number;
  readonly id?: number;
  readonly at: number;
}

const IDS = 40;
const SNAPSHOT_ROWS = 2 * IDS;
const BATCH_ROWS = 10;
const TICKS = 60;
const SINK_RECORDS = 2;
const TIMEOUT_MS = 3_000;

/**
 * Joins two tables from one source, which starts with a snapshot that cannot be resumed and may
 * outlast every timeout. Updates and truncations follow. A second source is aligned with the first.
 * Runs end at any point, and the result must equal the join of the final tables.
 */
export async function checkSnapshot(random: Random): Promise<void> {
  await using scenario = new Scenario(random);
  const { clock } = scenario;
  const upTo = (max: number): number => integerBetween(random, 0, max);
  const truncations = new Set([upTo(5), upTo(60)].map((at) => SNAPSHOT_ROWS + BATCH_ROWS + at));
  const truncated = upTo(1);
  const changes = Array.from({ length: SNAPSHOT_ROWS + 50 }, (_, at): Change => {
    if (at < SNAPSHOT_ROWS) return { table: at % 2, id: at >> 1, at };
    return truncations.has(at) ? { table: truncated, at } : { table: upTo(1), id: upTo(IDS), at };
  });
  const batchMs = pick(random, [5, TIMEOUT_MS / 5]);

  async function* tables({
    subtask,
    positions,
    signal,
  }: SourceContext): AsyncGenerator<Batch<Change[]>> {
    if (subtask > 0) return;
    const from = Number(positions.get("") ?? 0);
    assert(from === 0 || from > SNAPSHOT_ROWS, "a checkpoint was taken inside the snapshot");
    for (let at = from; at < changes.length; at += BATCH_ROWS) {
      const defersCheckpoints = at < SNAPSHOT_ROWS;
      await pause(clock, defersCheckpoints && at > 0 ? batchMs : upTo(50), [signal]);
      const rows = changes.slice(at, at + BATCH_ROWS);
      const records = random.next() < 0.5 ? [rows] : rows.map((row) => [row]);
      yield { records, position: at + BATCH_ROWS, defersCheckpoints };
    }
  }

  async function* ticks({
    subtask,
    subtasks,
    positions,
    signal,
  }: SourceContext): AsyncGenerator<Batch<number>> {
    if (subtask < subtasks - 1) return;
    for (let at = Number(positions.get("ticks") ?? 0); at < TICKS; at += 4) {
      yield { records: [at, at + 1, at + 2, at + 3], split: "ticks", position: at + 4 };
      await pause(clock, 20, [signal]);
    }
  }

  const pipeline = createPipeline();
  const tickSink = new MemorySink<number>();
  pipeline
    .from({ open: ticks }, { watermarks: boundedDisorder<number>(Number, 0) })
    .keyBy(() => 0)
    .reduce((_, tick) => tick)
    .to(tickSink, "ticks");
  const all = pipeline
    .from({ open: tables }, { watermarks: boundedDisorder(([first]: Change[]) => first!.at, 0) })
    .flatMap((rows) => rows);
  const [left, right] = [0, 1].map((table) =>
    all.filter((row) => row.table === table).keyBy(({ id }) => `key ${id}`),
  );
  const rows = { idOf: ({ id }: Change) => id!, isTruncated: ({ id }: Change) => id === undefined };
  const joined = left!.tableJoin(right!, (a, b) => `${a.at} ${b.at}`, { left: rows, right: rows });
  const sink = new MemorySink<TableJoinChange<string>>();
  joined.to(sink, "joined");
  let deletions = 0;
  const write = (records: readonly TableJoinChange<string>[]): Promise<void> => {
    assert(records.length <= SINK_RECORDS + BATCH_ROWS, "a truncation ignored backpressure");
    const count = records.filter(({ after }) => after === undefined).length;
    deletions += count;
    return pause(clock, 30 * count, []);
  };
  joined.to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "slow");

  const options = {
    checkpointTimeoutMs: TIMEOUT_MS,
    stopTimeoutMs: TIMEOUT_MS,
    sinkRecords: SINK_RECORDS,
    maxDriftMs: pick(random, [5, Infinity]),
  };
  for (let incarnation = 0; incarnation < 4; incarnation++) {
    const run = scenario.start(
      pipeline,
      { ...options, checkpointIntervalMs: pick(random, [60, 500]) },
      pick(random, [0, 80]),
    );
    let isDone = false;
    void Promise.allSettled([run.done]).then(() => (isDone = true));
    const limit = incarnation === 3 ? Infinity : deletions + upTo(5);
    if (incarnation === 0) await scenario.wait(upTo(200));
    else await scenario.runUntil(() => isDone || deletions > limit);
    await scenario.until(random.next() < 0.8 ? run.stop() : run.cancel());
  }
  assert.equal(tickSink.committed.length, TICKS);
  assert.deepEqual(applied(sink.committed), joinOf(changes));
}

function applied(changes: readonly TableJoinChange<string>[]): ReadonlyMap<unknown, string> {
  const results = new Map<unknown, string>();
  for (const { leftId, before, after } of changes) {
    assert.equal(before, results.get(leftId));
    if (after === undefined) results.delete(leftId);
    else results.set(leftId, after);
  }
  return results;
}

function joinOf(changes: readonly Change[]): ReadonlyMap<unknown, string> {
  const [left, right] = [new Map<number, number>(), new Map<number, number>()];
  for (const { table, id, at } of changes) {
    const rows = table === 0 ? left : right;
    if (id === undefined) rows.clear();
    else rows.set(id, at);
  }
  return new Map(
    [...left].filter(([id]) => right.has(id)).map(([id, at]) => [id, `${at} ${right.get(id)}`]),
  );
}
