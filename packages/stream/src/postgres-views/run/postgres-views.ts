import type { Clock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import type { Pool } from "pg";
import { StreamError, validate } from "../../base/stream-error.ts";
import { POOL } from "../../connectors/postgres/option-rules.ts";
import { type Columns, KINDS, type RowOf } from "../definition/columns.ts";
import { Dataflow } from "../core/dataflow.ts";
import { VIEW, View } from "../definition/view.ts";
import {
  checkViewsOptions,
  KEEP_RULES,
  type KeepOptions,
  type Output,
  type PostgresViewsOptions,
} from "../definition/views-options.ts";
import { ViewsRun } from "./views-run.ts";
import { clockOf } from "../../connectors/shared/dependencies.ts";

/** Views that are kept up to date together. Its methods throw `invalid-option` or `invalid-graph`. */
export interface PostgresViews {
  /** Declares a table, named as in SQL, and the columns to read. Declare each table once. */
  table<const C extends Columns>(name: string, columns: C): View<RowOf<C>>;
  /** Keeps the rows of an existing table, named as in SQL, equal to those of a view. */
  keep<R>(table: string, view: View<R>, options: KeepOptions<keyof R & string>): void;
  /** Reads the tables, takes over from any run with the same name, and follows the changes. */
  run(): ViewsRun;
}

const KIND = is.oneOf(...Object.keys(KINDS).flatMap((kind) => [kind, `${kind}?`]));

/**
 * Keeps tables equal to queries on other tables of the same database. All outputs together always
 * equal their queries at one commit. The state is in memory, and every start reads the tables again.
 * A run opens three connections of its own, with the pool's settings, and one more during long work.
 *
 * @throws {StreamError} `invalid-option`
 */
export function postgresViews(
  pool: Pool,
  options: PostgresViewsOptions,
  dependencies?: { readonly clock?: Clock },
): PostgresViews {
  const clock = clockOf("postgresViews", dependencies);
  validate.argument("pool", pool, POOL);
  const settings = checkViewsOptions(options);
  const declared = new Map<string, Columns>();
  const outputs: Output[] = [];
  let hasRun = false;
  return {
    table(name, columns) {
      validate.argument("name", name, is.nonEmptyString);
      validate.argument("columns", columns, is.object());
      for (const [column, kind] of Object.entries(columns))
        validate.argument(`the kind of ${name}.${column}`, kind, KIND);
      if (declared.has(name)) invalid(`the table ${name} is declared twice. Reuse its first view`);
      declared.set(name, { ...columns });
      return new View({ table: name, columns: Object.keys(columns) });
    },
    keep(table, view, keepOptions) {
      validate.argument("table", table, is.nonEmptyString);
      validate.argument("view", view, VIEW);
      const { key, overwrite = false } = validate.options<KeepOptions>(
        "keep",
        keepOptions,
        KEEP_RULES,
      );
      if (hasRun) invalid("call keep before run");
      outputs.push({ table, plan: view.plan, key, overwrite });
    },
    run() {
      if (outputs.length === 0) invalid("call keep before run");
      // This dataflow is built only to find the tables that the outputs read.
      const used = new Dataflow(
        outputs.map(({ plan }) => plan),
        Infinity,
      ).tables;
      const tables = new Map([...declared].filter(([name]) => used.has(name)));
      if (tables.size < used.size) invalid("a view reads a table of another postgresViews");
      hasRun = true;
      return new ViewsRun({ ...settings, pool, clock, tables, outputs });
    },
  };
}

function invalid(message: string): never {
  throw new StreamError("invalid-graph", message);
}
