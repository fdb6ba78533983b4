import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { defineBench, isSelected, measured, type Row, type Sample } from "@quorate/bench";
import { OrderCluster } from "./order-cluster.ts";
import type { OrderLoad } from "./order-work.ts";

const PREFIX = "orders from a client";
const CASES: readonly [
  name: string,
  operation: OrderLoad["operation"],
  callers: number,
  operations: number,
][] = [
  ["actions, 1,000 in flight", "action", 1_000, 20_000],
  ["actions, 64 in flight", "action", 64, 20_000],
  ["actions and a listener, 64 in flight", "listened", 64, 20_000],
  ["a single action", "action", 1, 1_500],
  ["queries, 64 in flight", "query", 64, 20_000],
  ["a single query", "query", 1, 2_000],
];

/** The CPU time of all processes for one operation, made by a client and made on the leader. */
export default defineBench(async (options) => {
  const cases = CASES.filter(([name]) => isSelected(options, `${PREFIX}: ${name}`));
  if (cases.length === 0) return [];
  const orders = options.quick ? 100 : 10_000;
  const directory = await mkdtemp(join(options.dataDirectory, "orders-"));
  const cluster = await OrderCluster.start(directory, orders);
  const rows: (Row | undefined)[] = [];
  try {
    for (const [name, operation, callers, count] of cases) {
      const operations = options.quick ? 20 : count;
      const cost = (run: "runOnClient" | "runOnLeader") => async (): Promise<Sample> => {
        const before = await cluster.cpuMicroseconds();
        await cluster[run]({ operation, callers, orders }, operations);
        return { value: ((await cluster.cpuMicroseconds()) - before) / operations };
      };
      const [ours, onLeader] = [cost("runOnClient"), cost("runOnLeader")];
      for (const warmUp of [ours, onLeader]) await warmUp();
      const work = { case: `${PREFIX}: ${name}`, unit: "µs of CPU", ours };
      rows.push(await measured(options, { ...work, peers: { "calls on the leader": onLeader } }));
    }
    return rows;
  } finally {
    await cluster.stop();
  }
});
