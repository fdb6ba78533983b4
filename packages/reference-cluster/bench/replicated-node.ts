/**
 * One of three nodes that do the equal peer's work on `replicate()`. One action stores an order,
 * appends it to its merchant's list and updates the counts. Each message gets a `NodeReport`.
 */
import type { Order } from "@quorate/food-ordering";
import { replicate } from "@quorate/raft";
import { serveValidatedOrders } from "./fastify-orders.ts";

export interface NodeReport {
  readonly isLeader: boolean;
  /** The sum of the counts of all districts. */
  readonly orders: number;
  readonly topDishes: readonly string[];
}

type Sales = Map<string, { orders: number; cents: number }>;

const MINUTE_MS = 60_000;
const TOP_DISHES = { minutes: 5, count: 5 };

function addSale(sales: Sales, key: string, cents: number): void {
  const before = sales.get(key) ?? { orders: 0, cents: 0 };
  sales.set(key, { orders: before.orders + 1, cents: before.cents + cents });
}

const [directory = "", listen = "", ...peers] = process.argv.slice(2);
const node = await replicate({
  directory,
  listen,
  peers,
  state: {
    orders: new Map<string, Order>(),
    merchants: new Map<string, string[]>(),
    totals: new Map() as Sales,
    minutes: new Map() as Sales,
    dishes: new Map<number, Map<string, number>>(),
  },
  actions: {
    place(state, order: Order) {
      const { id, merchantId, district, totalCents } = order;
      const minute = Math.floor(Date.parse(order.placedAt) / MINUTE_MS);
      state.orders.set(id, order);
      if (!state.merchants.has(merchantId)) state.merchants.set(merchantId, []);
      state.merchants.get(merchantId)!.push(id);
      addSale(state.totals, district, totalCents);
      addSale(state.minutes, `${minute}/${district}`, totalCents);
      if (!state.dishes.has(minute)) state.dishes.set(minute, new Map());
      const dishes = state.dishes.get(minute)!;
      for (const { dish, quantity } of order.items)
        dishes.set(dish, (dishes.get(dish) ?? 0) + quantity);
    },
  },
});
await node.ready({ timeoutMs: 60_000 });

function report(): Promise<NodeReport> {
  const first = Math.floor(Date.now() / MINUTE_MS) - TOP_DISHES.minutes;
  const { isLeader } = node.status();
  return node.read(({ totals, dishes }) => {
    const sums = new Map<string, number>();
    for (const [minute, counts] of dishes) {
      if (minute <= first) continue;
      for (const [dish, quantity] of counts) sums.set(dish, (sums.get(dish) ?? 0) + quantity);
    }
    const top = [...sums].toSorted((a, b) => b[1] - a[1]).slice(0, TOP_DISHES.count);
    const orders = [...totals.values()].reduce((sum, sales) => sum + sales.orders, 0);
    return { isLeader, orders, topDishes: top.map(([dish]) => dish) };
  });
}

process.on("message", () => void report().then((reply) => process.send!(reply)));
await serveValidatedOrders((order) => node.actions.place(order));
