import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Aggregate,
  boundedDisorder,
  createPipeline,
  type DataStream,
  fileCheckpoints,
  fromArray,
  type KeyedStream,
  MemorySink,
  type Pipeline,
  runPipeline,
  type RunOptions,
  session,
  sliding,
  tumbling,
  type WindowAssigner,
} from "../../src/index.ts";

interface Sale {
  readonly atMs: number;
  readonly key: string;
  readonly amount: number;
}

type Lines = readonly string[];

/** A pipeline and a plain script that return the same lines, in any order. */
export interface Workload {
  readonly ours: () => Promise<Lines>;
  readonly script: () => Lines;
  /** A tumbling window over the same records. */
  readonly tumbling?: () => Promise<Lines>;
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const START_MS = Date.UTC(2026, 4, 1);

const SUM: Aggregate<Sale, number, number> = {
  create: () => 0,
  add: (sum, { amount }) => sum + amount,
  merge: (one, other) => one + other,
  result: (sum) => sum,
};

/** The sum of the last hour, every minute, for 50 keys. */
export function slidingSums(records: number, hasMerge: boolean): Workload {
  const sales = salesOf(records, 10, (at) => at % 50);
  const { merge: _, ...unmerged } = SUM;
  const run = (assigner: WindowAssigner): Promise<Lines> =>
    linesOf((pipeline) => sums(keyed(pipeline, sales), assigner, hasMerge ? SUM : unmerged));
  return {
    ours: () => run(sliding(HOUR_MS, MINUTE_MS)),
    tumbling: () => run(tumbling(MINUTE_MS)),
    script() {
      const byKey = new Map<string, Map<number, number>>();
      for (const { atMs, key, amount } of sales) {
        if (!byKey.has(key)) byKey.set(key, new Map());
        addTo(byKey.get(key)!, Math.floor(atMs / MINUTE_MS), amount);
      }
      return [...byKey].flatMap(([key, minutes]) => {
        const windows = new Map<number, number>();
        for (const [minute, sum] of minutes)
          for (let back = 0; back < 60; back++) addTo(windows, minute - back, sum);
        return Array.from(windows, ([minute, sum]) => `${key} ${minute * MINUTE_MS} ${sum}`);
      });
    },
  };
}

/** Hourly sums with two records per key, one in each of two runs. The script stores JSON. */
export function resumedSums(keys: number, root: string): Workload {
  const sales = salesOf(2 * keys, 1, (at) => at % keys);
  const add = (totals: Map<string, number>, some: readonly Sale[]): [string, number][] => {
    for (const { atMs, key, amount } of some)
      addTo(totals, `${key} ${atMs - (atMs % HOUR_MS)}`, amount);
    return [...totals];
  };
  return {
    async ours() {
      const directory = mkdtempSync(join(root, "checkpoints-"));
      const run = (some: readonly Sale[], closeWindowsAtEnd: boolean): Promise<Lines> =>
        linesOf((pipeline) => sums(keyed(pipeline, some), tumbling(HOUR_MS), SUM), {
          checkpoints: fileCheckpoints({ directory }),
          closeWindowsAtEnd,
        });
      await run(sales.slice(0, keys), false);
      return run(sales, true);
    },
    script() {
      const file = join(root, "sums.json");
      writeFileSync(file, JSON.stringify(add(new Map(), sales.slice(0, keys))), { flush: true });
      const stored = new Map(JSON.parse(readFileSync(file, "utf8")) as [string, number][]);
      return add(stored, sales.slice(keys)).map(([window, sum]) => `${window} ${sum}`);
    },
  };
}

/** Each order has its own key, and one payment five seconds later. */
export function paidOrders(count: number): Workload {
  const orders = salesOf(count, 10, (at) => at);
  const payments = orders.map((order) => ({ ...order, atMs: order.atMs + 5_000 }));
  const line = (order: Sale, payment: Sale): string => `${order.key} ${payment.atMs - order.atMs}`;
  return {
    ours: () =>
      linesOf((pipeline) =>
        keyed(pipeline, orders).intervalJoin(
          keyed(pipeline, payments, "payments"),
          { fromMs: 0, toMs: MINUTE_MS },
          line,
        ),
      ),
    script() {
      const byKey = Map.groupBy(orders, ({ key }) => key);
      const lines: string[] = [];
      for (const payment of payments) {
        for (const order of byKey.get(payment.key) ?? []) {
          const afterMs = payment.atMs - order.atMs;
          if (afterMs >= 0 && afterMs <= MINUTE_MS) lines.push(line(order, payment));
        }
      }
      return lines;
    },
  };
}

/** Sessions of ten records, of which 1,000 are active at a time. */
export function sessionSums(records: number): Workload {
  const sales = salesOf(records, 10, (at) => (at % 1_000) + 1_000 * (Math.floor(at / 10_000) % 3));
  return {
    ours: () => linesOf((pipeline) => sums(keyed(pipeline, sales), session(MINUTE_MS), SUM)),
    script() {
      const open = new Map<string, { startMs: number; lastMs: number; sum: number }>();
      const lines: string[] = [];
      for (const { atMs, key, amount } of sales) {
        const last = open.get(key);
        if (last && atMs - last.lastMs < MINUTE_MS) {
          last.lastMs = atMs;
          last.sum += amount;
          continue;
        }
        if (last) lines.push(`${key} ${last.startMs} ${last.sum}`);
        open.set(key, { startMs: atMs, lastMs: atMs, sum: amount });
      }
      for (const [key, { startMs, sum }] of open) lines.push(`${key} ${startMs} ${sum}`);
      return lines;
    },
  };
}

function salesOf(length: number, everyMs: number, userAt: (at: number) => number): Sale[] {
  return Array.from({ length }, (_, at) => ({
    atMs: START_MS + at * everyMs,
    key: `user${userAt(at)}`,
    amount: at % 997,
  }));
}

function keyed(
  pipeline: Pipeline,
  sales: readonly Sale[],
  name = "sales",
): KeyedStream<string, Sale> {
  return pipeline
    .from(fromArray(sales), { watermarks: boundedDisorder(({ atMs }) => atMs, 1_000) })
    .named(name)
    .keyBy(({ key }) => key);
}

function sums(
  sales: KeyedStream<string, Sale>,
  assigner: WindowAssigner,
  aggregate: Aggregate<Sale, number, number>,
): DataStream<string> {
  return sales
    .window(assigner)
    .aggregate(aggregate, (sum, { key, startMs }) => `${key} ${startMs} ${sum}`)
    .named("sums");
}

async function linesOf(
  build: (pipeline: Pipeline) => DataStream<string>,
  options: RunOptions = {},
): Promise<Lines> {
  const pipeline = createPipeline();
  const sink = new MemorySink<string>();
  build(pipeline).to(sink, "lines");
  await runPipeline(pipeline, options).done;
  return sink.committed;
}

function addTo<K>(totals: Map<K, number>, key: K, amount: number): void {
  totals.set(key, (totals.get(key) ?? 0) + amount);
}
