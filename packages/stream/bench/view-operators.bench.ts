import assert from "node:assert/strict";
import { type Bench, defineBench, measured, type Row, type Run } from "@quorate/bench";
import { D2, groupBy, groupByOperators, join, map, MultiSet, output } from "@tanstack/db-ivm";
import pg from "pg";
import { postgresViews, testView } from "../src/postgres.ts";

type Customer = { id: number; region: string };
type Order = { customer: number; cents: number };
type Sale = Order & { region: string };

/** Returns a function that applies a batch, and returns the revenue by region. */
type Engine = (customers: Customer[]) => (added: Order[], removed: Order[]) => Map<string, number>;

/** The guide's join and sum without a database. A change is the update of one order. */
const bench: Bench = defineBench(async (options) => {
  const [orders, durationMs] = options.quick ? [1_000, 10] : [50_000, 1_500];
  const rows: (Row | undefined)[] = [];
  for (const batch of [1_000, 10]) {
    rows.push(
      await measured(options, {
        case: `PostgreSQL views, operators, ${batch.toLocaleString("en-US")} per batch`,
        unit: "thousand changes/CPU s",
        ours: timed(withViews, orders, batch, durationMs),
        peers: { "@tanstack/db-ivm": timed(withDbIvm, orders, batch, durationMs) },
        goal: ({ ours, peers: { "@tanstack/db-ivm": peer } }) => ({
          goal: 5 * peer,
          met: ours >= 5 * peer,
        }),
      }),
    );
  }
  return rows;
});

export default bench;

function timed(engine: Engine, count: number, batch: number, durationMs: number): Run {
  return async () => {
    const customers = Array.from({ length: count / 10 }, (_, id) => ({
      id,
      region: `region ${id % 20}`,
    }));
    const orders = Array.from({ length: count }, (_, id) => ({
      customer: id % customers.length,
      cents: id % 9973,
    }));
    const apply = engine(customers);
    let revenue = apply(orders, []);
    let changes = 0;
    const startMs = cpuMs();
    for (; cpuMs() - startMs < durationMs; changes += batch) {
      const at = changes % count;
      const removed = orders.slice(at, at + batch);
      const added = removed.map(({ customer, cents }) => ({ customer, cents: cents + 1 }));
      orders.splice(at, batch, ...added);
      revenue = apply(added, removed);
    }
    const value = changes / (cpuMs() - startMs);
    const expected = new Map<string, number>();
    for (const { customer, cents } of orders) {
      const { region } = customers[customer]!;
      expected.set(region, (expected.get(region) ?? 0) + cents);
    }
    assert.deepEqual(revenue, expected);
    return { value };
  };
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

const withViews: Engine = (rows) => {
  const views = postgresViews(new pg.Pool(), { name: "bench" });
  const customers = views.table("customers", { id: "int", region: "text" });
  const orders = views.table("orders", { customer: "int", cents: "int" });
  const test = testView(
    orders
      .join(customers, { customer: "id" }, (order, { region }) => ({ ...order, region }))
      .groupBy(["region"], (group) => ({ cents: group.sum("cents") })),
  );
  test.insert(customers, ...rows);
  return (added, removed) => {
    for (const order of added) test.insert(orders, order);
    for (const order of removed) test.delete(orders, order);
    return new Map(test.rows().map(({ region, cents }) => [region, Number(cents)]));
  };
};

const withDbIvm: Engine = (rows) => {
  const graph = new D2();
  const customers = graph.newInput<[number, Customer]>();
  const orders = graph.newInput<[number, Order]>();
  const revenue = new Map<string, number>();
  orders.pipe(
    join(customers, "inner"),
    map(([, [order, customer]]): Sale => ({ ...order!, region: customer!.region })),
    groupBy(({ region }: Sale) => ({ region }), {
      cents: groupByOperators.sum(({ cents }: Sale) => cents),
    }),
    output((changes) => {
      for (const [[, { region, cents }], weight] of changes.getInner())
        if (weight > 0) revenue.set(region, cents);
    }),
  );
  graph.finalize();
  customers.sendData(new MultiSet(rows.map((row) => [[row.id, row], 1])));
  return (added, removed) => {
    orders.sendData(
      new MultiSet(
        [...added, ...removed].map((row, at) => [[row.customer, row], at < added.length ? 1 : -1]),
      ),
    );
    graph.run();
    return revenue;
  };
};
