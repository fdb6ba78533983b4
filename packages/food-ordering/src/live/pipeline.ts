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

/** Orders and revenue, and couriers, are counted by the minute. */
export const MINUTE_MS = 60_000;
/** Top dishes are those of the last five minutes, the current one included. */
export const DISHES_MS: number = 5 * MINUTE_MS;
/** An order is tried for five seconds after it got its time, and may be stored after ones that are younger. */
const MAX_DISORDER_MS = 10_000;
/** A shard without orders for so long does not hold the others' windows open. */
const IDLE_AFTER_MS = 60_000;
/** Of one that was out of reach longer than that, orders are still counted in their windows for so long. */
const ALLOWED_LATENESS_MS = 10 * MINUTE_MS;
/** A courier that comes later than that is not waited for. */
const MAX_DELAY_MS = 60 * MINUTE_MS;
/**
 * Windows are shown while they fill. Sums with each record: the sink keeps the last of a checkpoint, so
 * the minutes are always those of the totals. The best dishes are sorted, and so often only.
 */
const REFRESH_MS = 1_000;

/** An order, as far as it is counted. */
export interface PlacedOrder {
  readonly id: string;
  readonly district: string;
  readonly placedAtMs: number;
  readonly revenueCents: number;
  readonly dishes: readonly DishCount[];
  /** Whether a courier brings it. */
  readonly isDelivered: boolean;
}

/** How many of a dish were ordered. */
export interface DishCount {
  readonly dish: string;
  readonly quantity: number;
}

/** A courier was sent to an order. */
export interface SentCourier {
  readonly orderId: string;
  readonly sentAtMs: number;
}

/** Where the pipeline reads and writes. */
export interface LiveConnectors {
  readonly orders: Source<PlacedOrder>;
  readonly couriers: Source<SentCourier>;
  readonly rows: Sink<LiveRow>;
}

/** What is counted while it happens, in event time: orders and revenue, top dishes, couriers' delay. */
export function livePipeline({ orders, couriers, rows }: LiveConnectors): Pipeline {
  const pipeline = createPipeline();
  const placed = pipeline
    .from(orders, { watermarks: inBounds<PlacedOrder>(({ placedAtMs }) => placedAtMs) })
    .named("orders");
  const sent = pipeline
    .from(couriers, { watermarks: inBounds<SentCourier>(({ sentAtMs }) => sentAtMs) })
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
      // Their times are of two processes, whose clock may have been set back in between.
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

function inBounds<T>(timestampOf: (value: T) => number): ReturnType<typeof boundedDisorder<T>> {
  return boundedDisorder(timestampOf, MAX_DISORDER_MS, { idleAfterMs: IDLE_AFTER_MS });
}

/** What orders come to. */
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

/** From the placing of an order until a courier was sent. */
interface Delay {
  readonly district: string;
  readonly delayMs: number;
}

/** What delays come to. */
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
/** Of one window; what merchants call their dishes is up to them. Those that come beyond are not counted. */
export const MAX_DISHES = 10_000;

/** The dishes that are ordered most, the most first; equals by their names. */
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

/** All orders there ever were, and of these the ones that came too late for their minute; and what has windows. */
type Table = "totals" | "late" | "minutes" | "dishes" | "delays";
/** Of each district, but for the dishes. */
export type LiveRow = TableRow<Table>;

/** Windows that began longer before the newest one are forgotten. */
export const KEPT_MS: number = 24 * 60 * 60_000;
/** The counts, beside the locks and registrations. */
export const TABLES: KvTables<Table> = new KvTables<Table>({
  prefix: LIVE_PREFIX,
  windows: ["minutes", "dishes", "delays"],
  keptMs: KEPT_MS,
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
  const shards = Object.fromEntries(stores);
  return livePipeline({
    orders:
      events?.source(counted) ?? kvSource({ stores: shards, prefix: ORDERS, decode: placedOrder }),
    couriers: kvSource({ stores: shards, prefix: DELIVERIES, decode: sentCourier }),
    rows: TABLES.sink(counts, checkpoints),
  });
}

export function placedOrder({ value }: Pick<KeyValue, "value">): PlacedOrder {
  return counted(JSON.parse(utf8(value)) as Order);
}

function counted(order: Order): PlacedOrder {
  const { id, district, placedAt, totalCents, items, delivery = false } = order;
  const dishes = items.map(({ dish, quantity }) => ({ dish, quantity }));
  const placedAtMs = Date.parse(placedAt);
  return { id, district, placedAtMs, revenueCents: totalCents, dishes, isDelivered: delivery };
}

/** Undefined for one that was sent by a version that did not say when. */
export function sentCourier({ key, value }: KeyValue): SentCourier | undefined {
  const { dispatchedAt } = JSON.parse(utf8(value)) as Delivery;
  if (dispatchedAt === undefined) return undefined;
  return { orderId: utf8(key).slice(DELIVERIES.length), sentAtMs: Date.parse(dispatchedAt) };
}
