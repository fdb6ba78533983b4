import { is, required, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";
import type { TimeText } from "./columns.ts";
import { Average, Count, DistinctCount, Extreme, Sum } from "../core/accumulators.ts";
import { Collection, FIELD_TYPES, type SortKey } from "../core/collection.ts";
import type { Decimal } from "../core/decimal.ts";
import type { AggregateDefinition } from "../core/grouping.ts";
import type { Opaque } from "../core/opaque.ts";

export type Numeric = number | bigint | Decimal;

/** The names of the columns whose values are a `T` or NULL. */
export type ColumnsOf<R, T> = { [C in keyof R]: R[C] extends T | null ? C : never }[keyof R] &
  string;

/** An aggregate whose result is a `T`. The property exists only for the compiler. */
export interface Aggregate<T> {
  readonly resultType: T;
}

/** The SQL types as which a value can be collected. */
type FieldType<V> = V extends number
  ? "numeric" | "float8"
  : V extends Numeric
    ? "numeric"
    : V extends boolean
      ? "boolean"
      : V extends TimeText
        ? "date" | "timestamp"
        : V extends string | Opaque
          ? "text" | "jsonb"
          : V extends null
            ? never
            : "jsonb";
type Fields<R> = { readonly [C in keyof R]?: FieldType<R[C]> };
/** The type in a collected row of a value `V` that is collected as the SQL type `Type`. */
type Field<V, Type> = V extends null | readonly unknown[]
  ? V
  : Type extends "jsonb"
    ? Opaque
    : Type extends "text" | "timestamp"
      ? string
      : V;
type Collected<R, F> = readonly { readonly [C in keyof F & keyof R]: Field<R[C], F[C]> }[];

type SortColumn<R> =
  | ColumnsOf<R, Numeric | TimeText | boolean>
  | `${ColumnsOf<R, string>} collate "C"`;

interface CollectOptions<R> {
  /** As in SQL, such as `["at desc nulls last", "id"]`. */
  readonly orderBy: readonly `${SortColumn<R>}${"" | " asc" | " desc"}${"" | " nulls first" | " nulls last"}`[];
  /** Limit for the rows of one group. Beyond it, the run fails with `record-failed`. Default: 10,000. */
  readonly maxRows?: number;
}

type Total<V> = V extends number ? bigint : V;

/**
 * The aggregates of `View.groupBy`. As in SQL, they ignore NULL, and all but the counts are NULL
 * without a value. `Empty` is `null` if the group can have no rows.
 */
export interface Group<R, Empty = never> {
  /** Counts the rows, or the values of a column. */
  count(column?: keyof R & string): Aggregate<number>;
  countDistinct(column: keyof R & string): Aggregate<number>;
  /** Adds up integers to a `bigint`, or decimals. A `number` with a fraction is an error. */
  sum<C extends ColumnsOf<R, Numeric>>(column: C): Aggregate<Total<R[C]> | Empty>;
  /** Takes the same values as `sum`. */
  avg<C extends ColumnsOf<R, Numeric>>(column: C): Aggregate<Decimal | Extract<R[C], null> | Empty>;
  /** Takes numbers or times, but no text, whose order depends on a collation. */
  min<C extends ColumnsOf<R, Numeric | TimeText>>(column: C): Aggregate<R[C] | Empty>;
  max<C extends ColumnsOf<R, Numeric | TimeText>>(column: C): Aggregate<R[C] | Empty>;
  /**
   * Lists the group's rows, as `jsonb_agg(jsonb_build_object('id', id::numeric, …) ORDER BY …)` does.
   *
   * @param fields The SQL type of each column to collect, which decides its form in JSON.
   */
  collect<const F extends Fields<R>>(
    fields: F,
    options: CollectOptions<R>,
  ): Aggregate<Collected<R, F> | Empty>;
}

type Unnamed = Omit<AggregateDefinition, "name">;

const DEFAULT_MAX_ROWS = 10_000;
/** Captures the column, the collation, `desc`, and `first` or `last` of an `orderBy` item. */
const SORT_KEY = /^(.+?)( collate "C")?(?: asc|( desc))?(?: nulls (first|last))?$/s;

const GROUP: Readonly<Record<keyof Group<never>, (column: never, options: never) => Unnamed>> = {
  collect,
  count: (column) => ({ column, create: () => new Count() }),
  countDistinct: (column) => on(column, (size) => new DistinctCount(column, size)),
  sum: (column) => on(column, () => new Sum(column)),
  avg: (column) => on(column, () => new Average(column)),
  min: (column) => on(column, (size) => new Extreme("min", column, size)),
  max: (column) => on(column, (size) => new Extreme("max", column, size)),
};

const AGGREGATE: Rule = is.object('an aggregate such as group.sum("cents")', ["create"]);

function on(column: string, create: Unnamed["create"]): Unnamed {
  validate.argument("the column of an aggregate", column, is.nonEmptyString);
  return { column, create };
}

function collect(types: Readonly<Record<string, string>>, options: never): Unnamed {
  validate.argument("the fields of collect", types, is.object('types such as { id: "numeric" }'));
  const fields = Object.entries(types);
  for (const [column, type] of fields)
    validate.argument(`the type of ${column}`, type, is.oneOf(...Object.keys(FIELD_TYPES)));
  const { orderBy, maxRows = DEFAULT_MAX_ROWS } = validate.options<{
    orderBy: string[];
    maxRows?: number;
  }>("collect", options, {
    orderBy: required(is.arrayOf(is.nonEmptyString)),
    maxRows: is.integer({ min: 1 }),
  });
  const order = orderBy.map((text): SortKey => {
    // As in PostgreSQL, NULLs come first by default only in descending order.
    const [, column = "", collation, desc, nulls = desc && "first"] = SORT_KEY.exec(text)!;
    return {
      column,
      isBytewise: !!collation,
      isDescending: !!desc,
      hasNullsFirst: nulls === "first",
    };
  });
  return {
    column: undefined,
    reads: [...Object.keys(types), ...order.map(({ column }) => column)],
    create: (size) => new Collection({ fields, order, maxRows }, size),
  };
}

export function defineAggregates(
  columns: readonly string[],
  choose: (group: never) => object,
): readonly AggregateDefinition[] {
  const chosen = choose(GROUP as never);
  validate.argument("the aggregates of groupBy", chosen, is.object());
  return Object.entries(chosen).map(([name, aggregate]) => {
    validate.argument(name, aggregate, AGGREGATE);
    const expected = "different from the grouping columns";
    validate.argument("the name of an aggregate", name, {
      expected,
      accepts: () => !columns.includes(name),
    });
    return { name, ...(aggregate as Unnamed) };
  });
}
