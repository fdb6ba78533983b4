// This file is outside `stream` and exports its views, so that `declaration: true` fails if their
// types need a name that the package does not export.
import { type Decimal, type PostgresViews, testView, type View } from "@quorate/stream/postgres";
import { expectTypeOf } from "vitest";

declare const views: PostgresViews;
declare function rowOf<R>(view: View<R>): R;

export const customers = views.table("customers", {
  id: "bigint",
  region: "text?",
  isActive: "boolean",
});
export const orders = views.table("orders", {
  customer: "int",
  price: "numeric",
  tip: "int?",
  day: "date",
});

export const joined = orders
  .filter(({ day }) => day >= "2030")
  .join(customers, { customer: "id" }, (order, { region }) => ({ ...order, region }));

export const revenue = joined.groupBy(["region"], (group) => ({
  orders: group.count(),
  total: group.sum("price"),
  tips: group.sum("tip"),
  mean: group.avg("customer"),
}));
expectTypeOf(rowOf(revenue)).toEqualTypeOf<{
  region: string | null;
  orders: number;
  total: Decimal;
  tips: bigint | null;
  mean: Decimal;
}>();
views.keep("revenue", revenue, { key: ["region"] });

export const overall = orders.groupBy([], (g) => ({
  days: g.countDistinct("day"),
  top: g.max("price"),
}));
expectTypeOf(rowOf(overall)).toEqualTypeOf<{ days: number; top: Decimal | null }>();

export const prices = customers.leftJoin(orders, { id: "customer" }, ({ id }, order) => ({
  id,
  price: order?.price,
}));
expectTypeOf(rowOf(prices)).toEqualTypeOf<{ id: bigint; price: Decimal | null }>();

export const regions = customers.groupBy(["region"], () => ({}));
export const latest = joined.groupBy(["customer"], (group) => ({ day: group.max("day") }));
export const test = testView(latest);
export const day = rowOf(orders).day;
export const run = views.run();
test.insert(customers, { id: 1n, region: null, isActive: true });

// @ts-expect-error There is no such kind.
views.table("t", { id: "integer" });
// @ts-expect-error The column is not declared.
orders.filter((order) => order.cents > 0);
// @ts-expect-error The column can be NULL.
orders.filter((order) => order.tip > 0);
// @ts-expect-error The left side has no such column.
orders.join(customers, { customer: "id", client: "id" }, (order) => order);
// @ts-expect-error The right side has no such column.
orders.join(customers, { customer: "key" }, (order) => order);
// @ts-expect-error A number never equals text.
orders.join(customers, { customer: "region" }, (order) => order);
// @ts-expect-error There may be no match.
orders.leftJoin(customers, { customer: "id" }, (_, customer) => ({ id: customer.id }));
// @ts-expect-error A row without a match would lack columns.
orders.leftJoin(customers, { customer: "id" }, (order, customer) => ({ ...order, ...customer }));
// @ts-expect-error The rows would have different columns.
orders.select(({ tip, price }) => (tip === null ? { price } : { price, tip }));
// @ts-expect-error A Date is not a value.
orders.select((order) => ({ day: new Date(order.day) }));
// @ts-expect-error The function is async.
orders.select(async (order) => order);
// @ts-expect-error There is no such column.
orders.groupBy(["region"], () => ({}));
// @ts-expect-error Text has no sum.
joined.groupBy([], (group) => ({ sum: group.sum("region") }));
// @ts-expect-error The order of text depends on a collation.
joined.groupBy([], (group) => ({ first: group.min("region") }));
// @ts-expect-error The key is not a column of the view.
views.keep("revenue", revenue, { key: ["customer"] });
// @ts-expect-error A column is missing.
test.insert(customers, { id: 1n, region: null });
// @ts-expect-error The column is not nullable.
test.insert(customers, { id: null, region: null, isActive: true });
