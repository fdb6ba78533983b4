import type { PipelineProcess } from "@quorate/cluster/stream";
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

/** What the streaming process has counted, all of one checkpoint. */
export interface LiveReport extends Sales {
  /** Of the checkpoint; 0 before there is one. */
  readonly checkpoint: number;
  /** Of these, orders that came too late for their minute. */
  readonly late: number;
  /** All orders there ever were. */
  readonly districts: readonly DistrictTotal[];
  /** The oldest first. */
  readonly minutes: readonly DistrictMinute[];
  /** What was ordered most in the last five minutes. */
  readonly topDishes: readonly DishCount[];
  /** The oldest first. */
  readonly courierDelays: readonly DistrictDelay[];
}

export interface DistrictTotal extends Sales {
  readonly district: string;
  /** Of these, what came too late for its minute. */
  readonly late: Sales;
}

/** The orders of one minute. */
export interface DistrictMinute extends Sales {
  /** When the minute starts: ISO 8601, UTC. */
  readonly start: string;
  readonly district: string;
}

/** The couriers that were sent in one minute. */
export interface DistrictDelay {
  readonly start: string;
  readonly district: string;
  readonly couriers: number;
  /** From the order until they were sent. */
  readonly meanMs: number;
  readonly maxMs: number;
}

/** What is needed of the store. */
type ReportKv = Pick<KvClient, "range">;

/**
 * Reads the counts at one revision of their store.
 *
 * @param lastMinutes how many minutes to tell, up to the newest
 * @throws {KvError} `unavailable`.
 */
export async function liveReport(kv: ReportKv, lastMinutes: number): Promise<LiveReport> {
  const { startMs: newestMs, revision } = await TABLES.newest(kv, "minutes");
  const last = { revision, fromMs: newestMs - (lastMinutes - 1) * MINUTE_MS };
  const dishesFromMs = newestMs + MINUTE_MS - DISHES_MS;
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

/** What the streaming process has counted, and how it is. */
export interface LiveStatus extends LiveReport {
  readonly process: LiveProcess;
}

/** How the process is that counts. */
export interface LiveProcess extends PipelineProcess {}

/** How the streaming process is, and how far behind the orders. */
export interface StreamerStatus extends LiveProcess {
  /** Orders that are in the shards and not in the counts yet; absent while these cannot be read. */
  readonly ordersBehind?: number;
}

/** For a status, whose other parts take half a second at most. */
const COUNTS_TIMEOUT_MS = 500;

/** How many orders are counted; undefined when nobody answers in time. */
export async function countedOrders(kv: ReportKv): Promise<number | undefined> {
  try {
    const totals = await TABLES.rows<Sales>(kv, "totals", { timeoutMs: COUNTS_TIMEOUT_MS });
    return totals.reduce((sum, { value }) => sum + value.orders, 0);
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    return undefined;
  }
}
