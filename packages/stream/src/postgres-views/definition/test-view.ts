import { StreamError, validate } from "../../base/stream-error.ts";
import { addToBag, type Bag } from "../core/bag.ts";
import { Dataflow } from "../core/dataflow.ts";
import { negativeCount, type Row, valueAt } from "../core/rows.ts";
import { VIEW, type View } from "./view.ts";

/** A view whose tables are changed by hand. An update is a `delete` and an `insert`. */
export interface ViewTest<R> {
  insert<T>(table: View<T>, ...rows: readonly Readonly<T>[]): void;
  delete<T>(table: View<T>, ...rows: readonly Readonly<T>[]): void;
  /** Returns the view's current rows, in no particular order. */
  rows(): R[];
}

/**
 * Computes a view without a database, from tables that are empty at first.
 *
 * @throws {StreamError} `invalid-option` or `invalid-graph`
 */
export function testView<R>(view: View<R>): ViewTest<R> {
  validate.argument("view", view, VIEW);
  const dataflow = new Dataflow([view.plan], Infinity);
  const result: Bag = new Map();
  const change =
    (weight: number): ViewTest<R>["insert"] =>
    (table, ...rows) => {
      validate.argument("table", table, VIEW);
      const { plan } = table;
      if (!("table" in plan))
        throw new StreamError("invalid-option", "only a result of views.table can be changed");
      for (const row of rows) {
        const declared = plan.columns.map((column) => [column, valueAt(row as Row, column)]);
        dataflow.tables.get(plan.table)?.(Object.fromEntries(declared), weight);
      }
    };
  return {
    insert: change(1),
    delete: change(-1),
    rows() {
      for (const { row, weight } of dataflow.take()[0]!.values())
        if (addToBag(result, row, weight, dataflow.size) < 0) throw negativeCount();
      return [...result.values()].flatMap(({ row, weight }) =>
        Array.from({ length: weight }, () => ({ ...row }) as R),
      );
    },
  };
}
