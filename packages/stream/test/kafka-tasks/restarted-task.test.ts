import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Repartition, type Sent } from "../../src/kafka-tasks/repartition.ts";
import type { Channel } from "../../src/core/channels/channel.ts";
import { Inputs } from "../../src/core/operators/inputs.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";

const ROWS = Array.from({ length: 20 }, (_, at) => at);
const ignore = (): void => {};

/** A task whose join gets its orders through one edge, and its table through `depth` edges. */
function startTask(task: number, inboxes: readonly Sent[][], depth: number, nowMs: number) {
  const join = { watermarkMs: -Infinity, rowsInTime: 0 };
  const control = {
    watermark: (ms: number) => (join.watermarkMs = ms),
    idle: ignore,
    barrier: ignore,
    end: ignore,
  };
  const onRow = () => (join.rowsInTime += join.watermarkMs < 0 ? 1 : 0);
  const ports = new Inputs(control, [ignore, onRow]).channels as Channel<unknown>[];
  const uncommitted: Sent[] = [];
  const receivers: Channel<unknown>[] = [];
  const edge = (id: string, next: Channel<unknown>): Channel<unknown> => {
    const sideOutput = () => ({ record: (event: Sent) => uncommitted.push(event) });
    const context = {
      id,
      sideOutput,
      restored: [],
      codec: v8Codec,
      keep: ignore,
      horizonMs: Infinity,
      processingTime: { nowMs },
    };
    const exchange = { by: "key", keyOf: (row: number) => id + row } as const;
    const options = {
      exchange,
      task,
      tasks: inboxes.length,
      hasNewEdge: false,
      isLast: false,
      hasState: true,
      onHeld: ignore,
    };
    const [own, received] = new Repartition(context as never, next, options)
      .channels as Channel<unknown>[];
    receivers.push(received!);
    return own!;
  };
  const orders = edge("orders", ports[0]!);
  let table = ports[1]!;
  for (let at = 0; at < depth; at++) table = edge(`table ${at}`, table);
  const step = (): void => {
    for (const event of inboxes[task]!.splice(0)) for (const one of receivers) one.record(event, 0);
    for (const input of [orders, table, ...receivers]) input.barrier(1);
    for (const event of uncommitted.splice(0)) inboxes[event.target]!.push(event);
  };
  return { join, orders, table, step };
}

it("the backlog of a restarted task reaches a join before its watermark, through any number of edges", async () => {
  const turns = fc.array(fc.nat(11), { maxLength: 20 });
  const property = fc.property(
    fc.integer({ min: 2, max: 4 }),
    fc.integer({ min: 1, max: 3 }),
    turns,
    turns,
    (count, depth, before, after) => {
      const inboxes = Array.from({ length: count }, (): Sent[] => []);
      const tasks = inboxes.map((_, task) => startTask(task, inboxes, depth, 0));
      const rounds = Array.from({ length: 10 * count }, (_, at) => at);
      const run = (order: readonly number[]): void =>
        order.forEach((at) => tasks[at % count]!.step());
      for (const { table } of tasks) table.idle();
      run([...before, ...rounds]);
      // Task 0 is down while the others read table updates and orders.
      for (const { table, orders, step } of tasks.slice(1)) {
        table.watermark(-Infinity);
        table.idle();
        orders.watermark(100);
        step();
      }
      run(before.filter((at) => at % count > 0));
      const restarted = (tasks[0] = startTask(0, inboxes, depth, 1));
      for (const row of ROWS) restarted.table.record(row, 0);
      restarted.table.idle();
      restarted.orders.watermark(100);
      run([...after, ...rounds]);
      expect(tasks.map(({ join }) => join.watermarkMs)).toEqual(tasks.map(() => 100));
      expect(tasks.reduce((sum, { join }) => sum + join.rowsInTime, 0)).toBe(ROWS.length);
    },
  );
  await fc.assert(property, { numRuns: 200 });
});
