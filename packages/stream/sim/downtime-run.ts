import { type Clock, integerBetween, pause, pick, type Random } from "@quorate/runtime";
import { createSimulation, type Simulation } from "@quorate/simulation";
import assert from "node:assert/strict";
import type { Graph } from "../src/graph/graph.ts";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  type Source,
  type SourceContext,
  tumbling,
} from "../src/index.ts";
import { PipelineRun } from "../src/run/pipeline-run.ts";
import { checkRunOptions } from "../src/run/run-options.ts";
import { ModelledCheckpoints } from "./modelled-checkpoints.ts";
import { simulatedSubtasks } from "./simulated-subtasks.ts";
import { textCodec } from "./text-codec.ts";

export const DOWNTIME_SHAPES = ["union", "intervalJoin", "tableJoin"] as const;
/** Joins whose table passes other operators first. */
export const STAGED_SHAPES = ["tableJoinById", "tableJoinAfterKeyBy"] as const;
type Shape = (typeof DOWNTIME_SHAPES | typeof STAGED_SHAPES)[number];

const POLL_MS = 100;
/** Longer than a live record takes to arrive, so an uninterrupted run has no late record. */
const DISORDER_MS = 300;
const WINDOW_MS = 200;
const UP_MS = 2_000;
const CYCLE_MS = 6_000;
const END_MS = CYCLE_MS + UP_MS;
/** A record is the time at which it is written. */
const ORDERS = Array.from({ length: END_MS / 100 }, (_, at) => at * 100);

/**
 * Combines a busy source with one that is quiet before a stop and gets records during the downtime.
 * All input is in order, so each record must reach its window, and windows must close on the way.
 */
export async function checkDowntime(random: Random, shape: Shape): Promise<void> {
  const world = createSimulation({ seed: random.next() });
  try {
    await new DowntimeRun(world, random, shape).check();
  } finally {
    await world[Symbol.asyncDispose]();
  }
}

class DowntimeRun {
  readonly #world: Simulation;
  readonly #random: Random;
  readonly #shape: Shape;
  readonly #refunds: readonly number[];
  readonly #partitions: number;
  readonly #idleAfterMs: number | undefined;
  readonly #sink = new MemorySink<number>();
  readonly #checkpoints = new ModelledCheckpoints();

  constructor(world: Simulation, random: Random, shape: Shape) {
    this.#world = world;
    this.#random = random;
    this.#shape = shape;
    this.#refunds = ORDERS.filter((ms) => ms === 0 || (ms > UP_MS && random.next() < 0.5));
    this.#partitions = integerBetween(random, 1, 3);
    this.#idleAfterMs = pick(random, [150, 150, 700, 700, Infinity, undefined]);
  }

  async check(): Promise<void> {
    const random = this.#random;
    const { clock } = this.#world;
    const subtasks = integerBetween(random, 1, 2);
    const first = this.#start(subtasks, 0);
    await this.#until(pause(clock, UP_MS, []).then(() => first.stop()));
    if (this.#shape.startsWith("tableJoin") || Number.isFinite(this.#idleAfterMs))
      assert(this.#sink.committed.length > 0, "a quiet source held the windows back");
    await this.#until(pause(clock, CYCLE_MS - UP_MS, []));
    const second = this.#start(pick(random, [subtasks, subtasks, 3]), pick(random, [0, 800]));
    await this.#until(second.done);
    const total = this.#sink.committed.reduce((sum, count) => sum + count, 0);
    const expected = this.#refunds.length + (this.#shape === "union" ? ORDERS.length : 0);
    assert(total === expected, `after a downtime, windows have ${total} of ${expected} records`);
  }

  async #until(work: Promise<unknown>): Promise<void> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await this.#world.runUntil(() => isSettled, { withinMs: 10 * END_MS });
    await work;
  }

  #start(subtasks: number, openMs: number): PipelineRun {
    const { clock } = this.#world;
    const fail = (error: Error): void => this.#world.fail(error);
    const common = { clock, random: this.#random, delayMs: 1, cover: () => {}, fail };
    const graph = this.#graph(openMs);
    const options = checkRunOptions({
      checkpoints: this.#checkpoints.in({ ...common, fails: () => undefined }),
      checkpointIntervalMs: 1_500,
      keyGroups: 4,
      tickMs: POLL_MS,
      codec: textCodec,
      clock,
      onDropped: ({ total }) => fail(new Error(`${total} records of ordered input were dropped`)),
    });
    const subtasksOf = simulatedSubtasks(graph, options, {
      ...common,
      subtasks,
      batchRecords: 20,
      credits: 8,
      isDuplicated: () => false,
      onSent: () => {},
      onCommitted: () => {},
    });
    return new PipelineRun(graph, options, subtasksOf);
  }

  #graph(openMs: number): Graph {
    const pipeline = createPipeline();
    const idleAfterMs = this.#idleAfterMs;
    const watermarks = boundedDisorder(same, DISORDER_MS, idleAfterMs ? { idleAfterMs } : {});
    const orders = pipeline.from(this.#source(ORDERS, openMs), { watermarks });
    const options = this.#shape.startsWith("tableJoin") ? {} : { watermarks };
    combine(this.#shape, orders, pipeline.from(this.#source(this.#refunds, 0), options))
      .keyBy((ms) => ms % 3)
      .window(tumbling(WINDOW_MS))
      .aggregate({ create: () => 0, add: (count) => count + 1, result: same })
      .to(this.#sink, "counts");
    return pipeline.checkedGraph();
  }

  #source(times: readonly number[], openMs: number): Source<number> {
    const { clock } = this.#world;
    const logs = Array.from({ length: this.#partitions }, (_, partition) =>
      times.filter((_ms, at) => at % this.#partitions === partition),
    );
    const connectMs = pick(this.#random, [0, 30]);
    return {
      async open(context) {
        await pause(clock, openMs, []);
        return follow(logs, context, clock, connectMs);
      },
    };
  }
}

/** Unites two streams of times, or joins those that are equal. */
export function combine(
  shape: Shape,
  left: DataStream<number>,
  right: DataStream<number>,
): DataStream<number> {
  if (shape === "union") return left.union(right);
  if (shape === "tableJoin") return left.keyBy(same).tableJoin(right.keyBy(same), same);
  if (shape === "tableJoinAfterKeyBy") {
    return combine(
      "tableJoin",
      left,
      right.keyBy((ms) => ms + 1).reduce((_, ms) => ms),
    );
  }
  if (shape === "tableJoinById") {
    const rows = { idOf: (ms: number): number => ms + 1 };
    return left
      .keyBy(same)
      .tableJoin(right.keyBy(same), same, { left: rows, right: rows })
      .map(({ after }) => after as number);
  }
  return left.keyBy(same).intervalJoin(right.keyBy(same), { fromMs: 0, toMs: 0 }, same);
}

async function* follow(
  logs: readonly (readonly number[])[],
  { subtask, subtasks, positions, signal }: SourceContext,
  clock: Clock,
  connectMs: number,
): AsyncGenerator<Batch<number>> {
  const own = logs
    .map((log, at) => ({ log, split: `${at}`, position: Number(positions.get(`${at}`) ?? 0) }))
    .filter((_, at) => at % subtasks === subtask);
  await pause(clock, connectMs, [signal]);
  for (const { split, position } of own) yield { records: [], split, position, hasMore: true };
  while (own.length > 0 && !signal.aborted) {
    const nowMs = clock.now();
    for (const one of own) {
      const records = one.log.slice(one.position).filter((ms) => ms <= nowMs);
      one.position += records.length;
      yield { records, split: one.split, position: one.position, hasMore: false };
    }
    if (nowMs > END_MS) return;
    await pause(clock, POLL_MS, [signal]);
  }
}

function same(value: number): number {
  return value;
}
