import { is, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";
import {
  type Aggregate,
  type ColumnsOf,
  defineAggregates,
  type Group,
  type Numeric,
} from "./aggregates.ts";
import type { Plan } from "../core/dataflow.ts";
import { Grouping } from "../core/grouping.ts";
import { Join } from "../core/join.ts";
import { guarded, rowBuilder, type RowFunction } from "../core/row-functions.ts";
import type { Value } from "../core/rows.ts";

/** What a function may return as a row, which has no optional columns, and the row that results. */
type Returned<S> = object & Record<keyof S, Value | undefined>;
type Stored<S> = { -readonly [C in keyof S]: NullIfUndefined<S[C]> } & {};
type NullIfUndefined<V> = V extends undefined ? null : V;

/** For columns of the left side, a column of the right side with a comparable type. */
type On<L, R> = { readonly [C in keyof L]?: ColumnsOf<R, Comparable<L[C]>> };
type Comparable<V> = V extends Numeric ? Numeric : V extends string ? string : V;

type Grouped<R, Key extends keyof R, A> = Stored<
  Pick<R, Key> & { [Name in keyof A]: A[Name] extends Aggregate<infer T> ? T : never }
>;

export const VIEW: Rule = { expected: "a view", accepts: (value) => value instanceof View };

/**
 * A query whose rows have the type `R`. Like a query in SQL, it can have duplicate rows.
 *
 * The functions are called again to remove a row, so they must depend only on their arguments, and
 * must not modify them. They also receive rows and pairs that exist only between two commits, such
 * as a new row with an earlier count of 0, and must not throw for those.
 *
 * The methods throw a `StreamError` with the code `invalid-option`.
 */
export class View<R> {
  /** @internal */
  readonly plan: Plan;

  /** @internal */
  constructor(plan: Plan) {
    this.plan = plan;
  }

  /** Keeps the rows that pass a test. Test for `null` first: `null < 1` is true in JavaScript. */
  filter<S extends R>(test: (row: R) => row is S): View<S>;
  filter(test: (row: Readonly<R>) => boolean | null): View<R>;
  filter(test: unknown): View<R> {
    validate.argument("test", test, is.function);
    const passes = guarded("filter", test as RowFunction);
    return new View({
      inputs: [this.plan],
      create: (emit) => ({
        inputs: [
          // `weight` copies of `row` are added, or removed if negative. They replace any `before`.
          (row, weight, before) => {
            const removed = before && passes(before) ? before : undefined;
            if (passes(row)) emit(row, weight, removed);
            else if (removed) emit(removed, -weight);
          },
        ],
      }),
    });
  }

  /** Computes a row from each row. It must always have the same columns; `undefined` is NULL. */
  select<S extends Returned<S>>(select: (row: Readonly<R>) => S): View<Stored<S>> {
    validate.argument("select", select, is.function);
    const build = rowBuilder("select", select as RowFunction);
    return new View({
      inputs: [this.plan],
      create: (emit) => ({
        inputs: [(row, weight, before) => emit(build(row), weight, before && build(before))],
      }),
    });
  }

  /**
   * Computes a row from each pair of rows whose columns are equal and not NULL.
   *
   * @param on Maps columns of this view to columns of `other`.
   */
  join<O, S extends Returned<S>>(
    other: View<O>,
    on: On<R, O>,
    select: (left: Readonly<R>, right: Readonly<O>) => S,
  ): View<Stored<S>> {
    return new View(this.#join("join", other, on, select));
  }

  /**
   * Same as `join`, but a row without a match is paired with `undefined`. Name the columns of the
   * right side, as in `region: right?.region`, because `...right` would then add none.
   */
  leftJoin<O, S extends Returned<S>>(
    other: View<O>,
    on: On<R, O>,
    select: (left: Readonly<R>, right: Readonly<O> | undefined) => S,
  ): View<Stored<S>> {
    return new View(this.#join("leftJoin", other, on, select));
  }

  /**
   * Returns a row for each distinct combination of `columns`, with those columns and the aggregates.
   * NULL forms a group too. Without columns, there is always exactly one row.
   */
  groupBy<A extends Record<string, Aggregate<unknown>>, Key extends keyof R & string = never>(
    columns: readonly Key[],
    aggregate: (group: Group<R, [Key] extends [never] ? null : never>) => A,
  ): View<Grouped<R, Key, A>> {
    validate.argument("columns", columns, is.arrayOf(is.nonEmptyString));
    validate.argument("aggregate", aggregate, is.function);
    const aggregates = defineAggregates(columns, aggregate);
    return new View({
      inputs: [this.plan],
      create: (emit, size) => new Grouping(columns, aggregates, emit, size),
    });
  }

  #join<O>(kind: "join" | "leftJoin", other: View<O>, on: object, select: unknown): Plan {
    validate.argument("other", other, VIEW);
    validate.argument("on", on, is.object('pairs of columns such as { customer: "id" }'));
    validate.argument("select", select, is.function);
    const definition = {
      on: { ...on },
      keepsUnmatched: kind === "leftJoin",
      build: rowBuilder(kind, select as RowFunction),
    };
    return {
      inputs: [this.plan, other.plan],
      create: (emit, size) => new Join(definition, emit, size),
    };
  }
}
