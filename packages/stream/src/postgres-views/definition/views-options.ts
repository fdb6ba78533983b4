import { getHeapStatistics } from "node:v8";
import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Pool } from "pg";
import { exponentialDelay, type RestartStrategy } from "../../run/restart-strategy.ts";
import { validate } from "../../base/stream-error.ts";
import { SLOT_NAME, TABLE_NAME, TIMEOUT } from "../../connectors/postgres/option-rules.ts";
import type { Columns } from "./columns.ts";
import type { Plan } from "../core/dataflow.ts";

/** Options for `postgresViews`. */
export interface PostgresViewsOptions {
  /** Identifies the program. A run takes over from an earlier one with the same name. */
  readonly name: string;
  /** The publication of the tables. It is created if missing. @default the name */
  readonly publication?: string;
  /**
   * The table that records who owns the outputs and how fresh they are. It is created if missing.
   *
   * @default "quorate_stream_views"
   */
  readonly statusTable?: string;
  /** The pause between two commits of the outputs, in ms. @default 100 */
  readonly commitIntervalMs?: number;
  /** Interval at which the status is written while no output changes, in ms. @default 10000 */
  readonly heartbeatMs?: number;
  /**
   * Limit for the estimated memory of the views. A rebuild beyond it fails with `state-failed`.
   *
   * @default about half of the heap limit
   */
  readonly maxStateBytes?: number;
  /**
   * Longest silence after which the run or the server drops a connection, in ms.
   *
   * @default 60000
   */
  readonly timeoutMs?: number;
  /**
   * Longest time for which rebuilds give way to the application's locks, in ms. The next one then
   * blocks them until it has finished.
   *
   * @default 300000
   */
  readonly maxGiveWayMs?: number;
  /** The delay before each rebuild. @default exponentialDelay() */
  readonly restart?: RestartStrategy;
}

/** Options for `PostgresViews.keep`. */
export interface KeepOptions<Column extends string = string> {
  /** The columns that identify a row, and have a unique index. Empty for a view of one row. */
  readonly key: readonly Column[];
  /** Whether to replace the rows of a table that these views have never written. @default false */
  readonly overwrite?: boolean;
}

export interface Output extends Required<KeepOptions> {
  readonly table: string;
  readonly plan: Plan;
}

export interface ViewsSettings extends Required<PostgresViewsOptions> {
  readonly pool: Pool;
  readonly clock: Clock;
  readonly tables: ReadonlyMap<string, Columns>;
  readonly outputs: readonly Output[];
}

/** The most that V8's heap limit includes for short-lived objects, by default. */
const YOUNG_GENERATION_BYTES = 192 * 2 ** 20;

const RULES: OptionRules<PostgresViewsOptions> = {
  name: required(SLOT_NAME),
  publication: SLOT_NAME,
  statusTable: TABLE_NAME,
  commitIntervalMs: TIMEOUT,
  heartbeatMs: is.positiveNumber,
  maxStateBytes: is.number({ min: 1, max: Infinity }),
  timeoutMs: TIMEOUT,
  maxGiveWayMs: is.number({ min: 0, max: Infinity }),
  restart: is.object("a restart strategy such as exponentialDelay()", ["delayMs"]),
};

export const KEEP_RULES: OptionRules<KeepOptions> = {
  key: required(is.arrayOf(is.nonEmptyString)),
  overwrite: is.boolean,
};

export function checkViewsOptions(options: PostgresViewsOptions): Required<PostgresViewsOptions> {
  const checked = validate.options("postgresViews", options, RULES);
  const heapBytes = getHeapStatistics().heap_size_limit;
  return {
    publication: checked.name,
    statusTable: "quorate_stream_views",
    commitIntervalMs: 100,
    heartbeatMs: 10_000,
    maxStateBytes: Math.floor(Math.max(heapBytes - YOUNG_GENERATION_BYTES, heapBytes / 4) / 2),
    timeoutMs: 60_000,
    maxGiveWayMs: 300_000,
    restart: exponentialDelay(),
    ...checked,
  };
}
