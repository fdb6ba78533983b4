import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Sink } from "@quorate/stream";
import type { KvClient } from "../client/kv-client.ts";
import { scan, SCAN_RULES, type ScanOptions } from "../client/scan.ts";
import { validate } from "../kv-error.ts";
import { withPrefix } from "../prefix.ts";
import { utf8 } from "../byte-string.ts";
import { jsonSink, type KvSinkOptions } from "./kv-sink.ts";

/** The new value of a table row, which replaces the previous one. */
export interface TableRow<Table extends string = string> {
  readonly table: Table;
  /** The start of the window. Omit it in tables without windows. */
  readonly startMs?: number;
  /** The row's key within the table or window, such as a customer or a district. */
  readonly of?: string;
  /** Stored as JSON. The run fails if JSON would lose data, as of a `Set` or `NaN`. */
  readonly value: unknown;
}

/** A row as `KvTables.rows` returns it. */
export interface ReadRow<T> {
  /** 0 in tables without windows. */
  readonly startMs: number;
  /** Empty if the table has one row per window. */
  readonly of: string;
  readonly value: T;
}

/** Options for `KvTables`. */
export interface KvTablesOptions<Table extends string> {
  /** The prefix of the tables' keys. No other key may have it. */
  readonly prefix: string;
  /** The tables that have rows per window. */
  readonly windows: readonly Table[];
  /** Windows that start more than this long before the newest one are deleted, in ms. */
  readonly retentionMs: number;
}

/** Pads any timestamp, so that key order equals time order. */
const TIME_DIGITS = 15;
const RULES: OptionRules<KvTablesOptions<string>> = {
  prefix: required(is.string),
  windows: required(is.arrayOf(is.string)),
  retentionMs: required(is.number({ min: 0, max: Infinity })),
};
const ROWS_RULES = { ...SCAN_RULES, fromMs: is.number({ min: -Infinity, max: Infinity }) };

/**
 * Stores a pipeline's totals and recent windows in a store, where any process can read them.
 *
 * @example
 * ```ts fragment
 * const tables = new KvTables({ prefix: "counts/", windows: ["minutes"], retentionMs: 86_400_000 });
 * // In the pipeline: rows of { table: "minutes", startMs, of: district, value }
 * stream.to(tables.sink(client, checkpoints), "counts");
 * // Anywhere else:
 * const { startMs, revision } = await tables.newest(client, "minutes");
 * const lastHour = await tables.rows(client, "minutes", { fromMs: startMs - 3_600_000, revision });
 * ```
 */
export class KvTables<Table extends string = string> {
  readonly #options: KvTablesOptions<Table>;

  constructor(options: KvTablesOptions<Table>) {
    this.#options = validate.options("KvTables", options, RULES);
  }

  /** Creates the sink that writes the tables. `checkpoints` is the run's checkpoint store. */
  sink(
    store: KvSinkOptions<never>["store"],
    checkpoints: KvSinkOptions<never>["checkpoints"],
  ): Sink<TableRow<Table>> {
    const { prefix, windows, retentionMs } = this.#options;
    const options: KvSinkOptions<TableRow<Table>> = {
      store,
      prefix,
      checkpoints,
      keyOf,
      encode: ({ value }) => JSON.stringify(value),
      outdated: (rows) => {
        const newestMs = rows.reduce((ms, { startMs = ms }) => Math.max(ms, startMs), -Infinity);
        if (newestMs <= retentionMs) return [];
        return windows.map((table) => [`${table}/`, `${table}/${timeKey(newestMs - retentionMs)}`]);
      },
    };
    return jsonSink(options, ({ value }) => value);
  }

  /**
   * Returns the rows of a table, oldest window first. Windows that start before `fromMs` are
   * skipped.
   *
   * @throws {KvError} `unavailable`.
   */
  async rows<T>(
    kv: Pick<KvClient, "range">,
    table: Table,
    options?: { readonly fromMs?: number } & ScanOptions,
  ): Promise<readonly ReadRow<T>[]> {
    const { fromMs = 0, ...how } = validate.options("rows", options, ROWS_RULES);
    const hasWindows = this.#options.windows.includes(table);
    const prefix = `${this.#options.prefix}${table}/`;
    const first = hasWindows ? timeKey(Math.max(0, fromMs)) : "";
    const keys = { ...withPrefix(prefix), key: prefix + first };
    const found: ReadRow<T>[] = [];
    for await (const { key, value } of scan(kv, keys, how)) {
      const rest = utf8(key).slice(prefix.length);
      const end = hasWindows ? rest.indexOf("/") : -1;
      const startMs = hasWindows ? Number(rest.slice(0, end)) : 0;
      found.push({ startMs, of: rest.slice(end + 1), value: JSON.parse(utf8(value)) as T });
    }
    return found;
  }

  /**
   * Returns the start of a table's newest window, and the revision at which it was read.
   *
   * @throws {KvError} `unavailable`.
   */
  async newest(
    kv: Pick<KvClient, "range">,
    table: Table,
  ): Promise<{ readonly startMs: number; readonly revision: number }> {
    const prefix = `${this.#options.prefix}${table}/`;
    const sort = { target: "key", order: "descending" } as const;
    const { kvs, revision } = await kv.range(withPrefix(prefix), {
      limit: 1,
      sort,
      skipCount: true,
    });
    const time = kvs[0] && utf8(kvs[0].key).slice(prefix.length).split("/")[0];
    return { startMs: Number(time ?? 0), revision };
  }

  /**
   * Returns the ID of the last checkpoint written, or 0 if there is none.
   *
   * @throws {KvError} `unavailable`.
   */
  async checkpoint(kv: Pick<KvClient, "range">, revision?: number): Promise<number> {
    const key = withPrefix(`${this.#options.prefix}checkpoint`);
    const { kvs } = await kv.range(key, revision === undefined ? {} : { revision });
    return kvs.map(({ value }) => Number(utf8(value))).find((id) => id > 0) ?? 0;
  }
}

/** `TABLE/OF`, or `TABLE/TIME/OF`. */
function keyOf({ table, startMs, of = "" }: TableRow): string {
  return startMs === undefined ? `${table}/${of}` : `${table}/${timeKey(startMs)}/${of}`;
}

function timeKey(startMs: number): string {
  return String(startMs).padStart(TIME_DIGITS, "0");
}
