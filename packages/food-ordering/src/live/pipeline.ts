import { type KeyValue, type KvClient, utf8 } from "@quorate/kv";
import { kvSource, KvTables, type TableRow } from "@quorate/kv/stream";
import {
  type Aggregate,
  boundedDisorder,
  continuousTrigger,
  createPipeline,
  everyCountTrigger,
  outputTag,
  type Pipeline,
  type Sink,
  sliding,
  type Source,
  tumbling,
} from "@quorate/stream";
import { DELIVERIES, type Delivery } from "../deliveries.ts";
import type { OrderEvents } from "../events.ts";
import { type Order, ORDERS } from "../orders.ts";
import { LIVE_PREFIX } from "./prefix.ts";

/** The window size for orders, revenue and courier delays. */
export const MINUTE_MS = 60_000;
/** The window size for top dishes. It includes the current minute. */
export const DISHES_MS: number = 5 * MINUTE_MS;
/**
 * An order is retried for 5 s after it gets its timestamp, so it can be stored after newer ones.
 */
const MAX_DISORDER_MS = 10_000;
/** A shard with no orders for this long no longer holds back the watermark. */
const IDLE_AFTER_MS = 60_000;
/**
 * Late orders, such as those of a shard that was unreachable, still update their windows for this
 * long.
 */
const ALLOWED_LATENESS_MS = 10 * MINUTE_MS;
/** A courier that is dispatched later than this is not joined with its order. */
const MAX_DELAY_MS = 60 * MINUTE_MS;
/**
 * The refresh interval of the top dishes, which need a sort. Sums are emitted for every record
 * instead, so that minutes and totals agree in every checkpoint.
 */
const REFRESH_MS = 1_000;

/** The fields of an order that the pipeline uses. */
export interface PlacedOrder {
  readonly id: string;
  readonly district: string;
  readonly placedAtMs: number;
  readonly revenueCents: number;
  readonly dishes: readonly DishCount[];
  /** Whether the order needs a courier. */
  readonly isDelivered: boolean;
}

/** The ordered quantity of a dish. */
export interface DishCount {
  readonly dish: string;
  readonly quantity: number;
}

/** The dispatch of a courier. */
export interface SentCourier {
  readonly orderId: string;
  readonly sentAtMs: number;
}

/** The sources and the sink of the pipeline. */
export interface LiveConnectors {
  readonly orders: Source<PlacedOrder>;
  readonly couriers: Source<SentCourier>;
  readonly rows: Sink<LiveRow>;
}

/**
 * Builds the operators, which use event time: orders and revenue, top dishes and courier delays.
 */
export function livePipeline({ orders, couriers, rows }: LiveConnectors): Pipeline {
  const pipeline = createPipeline();
  const placed = pipeline
    .from(orders, { watermarks: watermarksBy<PlacedOrder>(({ placedAtMs }) => placedAtMs) })
    .named("orders");
  const sent = pipeline
    .from(couriers, { watermarks: watermarksBy<SentCourier>(({ sentAtMs }) => sentAtMs) })
    .named("couriers");

  const byDistrict = placed.keyBy(({ district }) => district);
  const totals = byDistrict
    .aggregate(sales, (value, of): LiveRow => ({ table: "totals", of, value }))
    .named("totals");

  const tooLate = outputTag<PlacedOrder>("too late");
  const minutes = byDistrict
    .window(tumbling(MINUTE_MS))
    .trigger(everyCountTrigger(1))
    .allowedLateness(ALLOWED_LATENESS_MS)
    .lateTo(tooLate)
    .aggregate(sales, (value, { key: of, startMs }): LiveRow => {
      return { table: "minutes", startMs, of, value };
    })
    .named("minutes");
  const late = minutes
    .sideOutput(tooLate)
    .keyBy(({ district }) => district)
    .aggregate(sales, (value, of): LiveRow => ({ table: "late", of, value }))
    .named("late");

  const dishes = placed
    .keyBy(() => "all")
    .window(sliding(DISHES_MS, MINUTE_MS))
    .trigger(continuousTrigger(REFRESH_MS, "processing", { repeats: false }))
    .allowedLateness(ALLOWED_LATENESS_MS)
    .aggregate(topDishes, (value, { startMs }): LiveRow => {
      return { table: "dishes", startMs, value };
    })
    .named("dishes");

  const delay = placed
    .filter(({ isDelivered }) => isDelivered)
    .keyBy(({ id }) => id)
    .intervalJoin(
      sent.keyBy(({ orderId }) => orderId),
      // The timestamps come from two processes, so a dispatch can appear to precede its order.
      { fromMs: -MAX_DISORDER_MS, toMs: MAX_DELAY_MS },
      ({ district, placedAtMs }, { sentAtMs }): Delay => {
        return { district, delayMs: Math.max(0, sentAtMs - placedAtMs) };
      },
    )
    .named("courier of an order")
    .keyBy(({ district }) => district)
    .window(tumbling(MINUTE_MS))
    .trigger(everyCountTrigger(1))
    .allowedLateness(ALLOWED_LATENESS_MS)
    .aggregate(delays, (value, { key: of, startMs }): LiveRow => {
      return { table: "delays", startMs, of, value };
    })
    .named("delays");

  return totals.union(minutes, late, dishes, delay).named("rows").to(rows, "live");
}

function watermarksBy<T>(timestampOf: (value: T) => number): ReturnType<typeof boundedDisorder<T>> {
  return boundedDisorder(timestampOf, MAX_DISORDER_MS, { idleAfterMs: IDLE_AFTER_MS });
}

/** The number and revenue of some orders. */
export interface Sales {
  readonly orders: number;
  readonly revenueCents: number;
}

export const NO_SALES: Sales = { orders: 0, revenueCents: 0 };

export function addedSales(one: Sales, other: Sales): Sales {
  return {
    orders: one.orders + other.orders,
    revenueCents: one.revenueCents + other.revenueCents,
  };
}

const sales: Aggregate<PlacedOrder, Sales, Sales> = {
  create: () => NO_SALES,
  add: (before, { revenueCents }) => addedSales(before, { orders: 1, revenueCents }),
  result: (total) => total,
};

/** The time from placing an order to dispatching its courier. */
interface Delay {
  readonly district: string;
  readonly delayMs: number;
}

/** The totals of some courier delays. */
export interface Delays {
  readonly couriers: number;
  readonly totalMs: number;
  readonly maxMs: number;
}

const delays: Aggregate<Delay, Delays, Delays> = {
  create: () => ({ couriers: 0, totalMs: 0, maxMs: 0 }),
  add: ({ couriers, totalMs, maxMs }, { delayMs }) => ({
    couriers: couriers + 1,
    totalMs: totalMs + delayMs,
    maxMs: Math.max(maxMs, delayMs),
  }),
  result: (total) => total,
};

const TOP = 5;
/**
 * Maximum distinct dishes per window, because callers choose the names. Further dishes are not
 * counted.
 */
export const MAX_DISHES = 10_000;

/** The most ordered dishes, by descending quantity and then by name. */
export const topDishes: Aggregate<PlacedOrder, Map<string, number>, readonly DishCount[]> = {
  create: () => new Map(),
  add: (counts, { dishes }) => {
    for (const { dish, quantity } of dishes) {
      const before = counts.get(dish);
      if (before !== undefined || counts.size < MAX_DISHES) {
        counts.set(dish, (before ?? 0) + quantity);
      }
    }
    return counts;
  },
  result: (counts) =>
    [...counts]
      .map(([dish, quantity]) => ({ dish, quantity }))
      .toSorted((a, b) => b.quantity - a.quantity || (a.dish < b.dish ? -1 : 1))
      .slice(0, TOP),
};

/** `totals` and `late` cover all time. The other tables have one row per window. */
type Table = "totals" | "late" | "minutes" | "dishes" | "delays";
/** A result row. Rows are keyed by district, except in `dishes`. */
export type LiveRow = TableRow<Table>;

/** Windows that start this long before the newest one are deleted. */
export const RETENTION_MS: number = 24 * 60 * 60_000;
/** The result tables, in the coordination store. */
export const TABLES: KvTables<Table> = new KvTables<Table>({
  prefix: LIVE_PREFIX,
  windows: ["minutes", "dishes", "delays"],
  retentionMs: RETENTION_MS,
});

/** The stores that the pipeline reads and writes. */
export interface LiveSources {
  /** A client for each shard, by shard name. */
  readonly stores: ReadonlyMap<string, KvClient>;
  /** The store for the result tables. */
  readonly counts: KvClient;
  /** The checkpoint storage that the pipeline will run with. */
  readonly checkpoints: Parameters<KvTables<Table>["sink"]>[1];
  /** If set, orders are read from the message queue instead of the shards. */
  readonly events?: OrderEvents | undefined;
}

/**
 * Builds the pipeline that counts the orders of all shards. If its checkpoints or its tables are
 * lost, it recounts all orders.
 */
export function orderPipeline({ stores, counts, checkpoints, events }: LiveSources): Pipeline {
  const shards = { stores: Object.fromEntries(stores), allowOverwrites: true, bulk: true };
  return livePipeline({
    orders:
      events?.source(toPlacedOrder) ?? kvSource({ ...shards, prefix: ORDERS, decode: placedOrder }),
    couriers: kvSource({ ...shards, prefix: DELIVERIES, decode: sentCourier }),
    rows: TABLES.sink(counts, checkpoints),
  });
}

export function placedOrder({ value }: Pick<KeyValue, "value">): PlacedOrder {
  return toPlacedOrder(JSON.parse(utf8(value)) as Order);
}

function toPlacedOrder(order: Order): PlacedOrder {
  const { id, district, placedAt, totalCents, items, delivery = false } = order;
  const dishes = items.map(({ dish, quantity }) => ({ dish, quantity }));
  const placedAtMs = Date.parse(placedAt);
  return { id, district, placedAtMs, revenueCents: totalCents, dishes, isDelivered: delivery };
}

/** Decodes a delivery. Returns undefined if it has no timestamp, as in data of early versions. */
export function sentCourier({ key, value }: KeyValue): SentCourier | undefined {
  const { dispatchedAt } = JSON.parse(utf8(value)) as Delivery;
  if (dispatchedAt === undefined) return undefined;
  return { orderId: utf8(key).slice(DELIVERIES.length), sentAtMs: Date.parse(dispatchedAt) };
}
