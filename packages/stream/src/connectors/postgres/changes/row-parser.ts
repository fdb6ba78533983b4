import { StreamError } from "../../../stream-error.ts";
import { reasonOf } from "../../failures.ts";
import type { Tuple } from "./pgoutput.ts";

export type ValueParser = (text: string) => unknown;
export type RowParser = (tuple: Tuple) => Record<string, unknown>;

/** Returns a function that builds a row as `pg` does for a query. It throws `invalid-record`. */
export function rowParser(
  table: string,
  columns: readonly { readonly name: string; readonly parse: ValueParser }[],
): RowParser {
  const nulls = Object.fromEntries(columns.map(({ name }) => [name, null]));
  return (tuple) => {
    const row: Record<string, unknown> = { ...nulls };
    let at = 0;
    for (const { name, parse } of columns) {
      const text = tuple[at++];
      try {
        if (text === undefined) throw new Error("the server omitted the value");
        if (text !== null) row[name] = parse(text);
      } catch (cause) {
        const message = `cannot parse the column ${name} of ${table}: ${reasonOf(cause)}`;
        throw new StreamError("invalid-record", message, { cause });
      }
    }
    return row;
  };
}
