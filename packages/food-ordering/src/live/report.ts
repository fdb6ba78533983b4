import type { PipelineProcess } from "./pipeline-process.ts";
import { type KvClient, KvError } from "@quorate/kv";
import type { ReadRow } from "@quorate/kv/stream";
import {
  addedSales,
  type Delays,
  type DishCount,
  DISHES_MS,
  MINUTE_MS,
  NO_SALES,
  type Sales,
  TABLES,
} from "./pipeline.ts";

/** The live counts. All values are from the same checkpoint. */
export interface LiveReport extends Sales {
  /** The ID of the checkpoint, or 0 before the first one. */
  readonly checkpoint: number;
  /** The number of orders that arrived after their window had closed. `orders` includes them. */
  readonly late: number;
  /** All-time totals per district. */
  readonly districts: readonly DistrictTotal[];
  /** Sales per district and minute, oldest first. */
  readonly minutes: readonly DistrictMinute[];
  /** The most ordered dishes of the last five minutes. */
  readonly topDishes: readonly DishCount[];
  /** Courier delays per district and minute, oldest first. */
  readonly courierDelays: readonly DistrictDelay[];
}

export interface DistrictTotal extends Sales {
  readonly district: string;
  /** The part of the total that arrived after its window had closed. */
  readonly late: Sales;
}

/** The sales of one district in one minute. */
export interface DistrictMinute extends Sales {
  /** The start of the minute: ISO 8601, UTC. */
  readonly start: string;
  readonly district: string;
}

/** The couriers dispatched for one district in one minute. */
export interface DistrictDelay {
  readonly start: string;
  readonly district: string;
  readonly couriers: number;
  /** The mean time from order to dispatch. */
  readonly meanMs: number;
  readonly maxMs: number;
}

type ReportKv = Pick<KvClient, "range">;

/**
 * Reads the counts at a single revision of their store.
 *
 * @param lastMinutes The number of minutes to include, up to the newest.
 * @param nowMs The Unix time at which the five minutes of `topDishes` end.
 * @throws {KvError} `unavailable`.
 */
export async function liveReport(
  kv: ReportKv,
  lastMinutes: number,
  nowMs: number = Date.now(),
): Promise<LiveReport> {
  const { startMs: newestMs, revision } = await TABLES.newest(kv, "minutes");
  const last = { revision, fromMs: newestMs - (lastMinutes - 1) * MINUTE_MS };
  const dishesFromMs = nowMs - (nowMs % MINUTE_MS) + MINUTE_MS - DISHES_MS;
  const [checkpoint, totals, lates, minutes, delays, [dishes]] = await Promise.all([
    TABLES.checkpoint(kv, revision),
    TABLES.rows<Sales>(kv, "totals", { revision }),
    TABLES.rows<Sales>(kv, "late", { revision }),
    TABLES.rows<Sales>(kv, "minutes", last),
    TABLES.rows<Delays>(kv, "delays", last),
    TABLES.rows<readonly DishCount[]>(kv, "dishes", { revision, fromMs: dishesFromMs }),
  ]);
  const late = new Map(lates.map(({ of, value }) => [of, value]));
  const place = ({ startMs, of }: ReadRow<unknown>) => {
    return { start: new Date(startMs).toISOString(), district: of };
  };
  return {
    checkpoint,
    ...totals.map(({ value }) => value).reduce(addedSales, NO_SALES),
    late: lates.reduce((sum, { value: { orders } }) => sum + orders, 0),
    districts: totals.map(({ of, value }) => {
      return { district: of, ...value, late: late.get(of) ?? NO_SALES };
    }),
    minutes: minutes.map((row) => ({ ...place(row), ...row.value })),
    topDishes: dishes?.value ?? [],
    courierDelays: delays.map((row) => {
      const { couriers, totalMs, maxMs } = row.value;
      return { ...place(row), couriers, meanMs: totalMs / couriers, maxMs };
    }),
  };
}

/** The live counts and the state of the process that computes them. */
export interface LiveStatus extends LiveReport {
  readonly process: LiveProcess;
}

/** The state of the process that runs the live pipeline. */
export interface LiveProcess extends PipelineProcess {}

/** The state of the live pipeline's process, and its lag. */
export interface StreamerStatus extends LiveProcess {
  /** The number of stored orders that are not counted yet. Absent if the counts cannot be read. */
  readonly ordersBehind?: number;
}

/** Matches the timeout of the other queries in a status request. */
const COUNTS_TIMEOUT_MS = 500;

/** Returns the number of counted orders, or undefined if the store does not respond in time. */
export async function countedOrders(kv: ReportKv): Promise<number | undefined> {
  try {
    const totals = await TABLES.rows<Sales>(kv, "totals", { timeoutMs: COUNTS_TIMEOUT_MS });
    return totals.reduce((sum, { value }) => sum + value.orders, 0);
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return undefined;
  }
}
