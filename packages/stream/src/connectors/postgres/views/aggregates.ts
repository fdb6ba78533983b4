import { is, type Rule } from "@quorate/runtime/options";
import { validate } from "../../../stream-error.ts";
import type { TimeText } from "./columns.ts";
import { Average, Count, DistinctCount, Extreme, Sum } from "./core/accumulators.ts";
import type { Decimal } from "./core/decimal.ts";
import type { AggregateDefinition } from "./core/grouping.ts";

export type Numeric = number | bigint | Decimal;

/** The names of the columns whose values are a `T` or NULL. */
export type ColumnsOf<R, T> = { [C in keyof R]: R[C] extends T | null ? C : never }[keyof R] &
  string;

/** An aggregate whose result is a `T`. The property exists only for the compiler. */
export interface Aggregate<T> {
  readonly resultType: T;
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
}

type Unnamed = Omit<AggregateDefinition, "name">;

const GROUP: Readonly<Record<keyof Group<never>, (column: string) => Unnamed>> = {
  count: (column) => ({ column, create: () => new Count() }),
  countDistinct: (column) => on(column, (size) => new DistinctCount(size)),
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
