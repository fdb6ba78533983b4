import { StreamError } from "../../../base/stream-error.ts";
import { reasonOf } from "../../shared/failures.ts";
import type { Tuple } from "./pgoutput.ts";

export type ValueParser = (text: string) => unknown;
export type RowParser = (tuple: Tuple) => Record<string, unknown>;
/** The only columns to read, by table and name. */
export type DeclaredColumns = ReadonlyMap<string, ReadonlyMap<string, ValueParser>>;

/**
 * Returns a function that builds a row as `pg` does for a query, without the columns that have no
 * parser. It throws `invalid-record`.
 */
export function rowParser(
  table: string,
  columns: readonly { readonly name: string; readonly parse: ValueParser | undefined }[],
): RowParser {
  const nulls = Object.fromEntries(
    columns.filter(({ parse }) => parse).map(({ name }) => [name, null]),
  );
  return (tuple) => {
    const row: Record<string, unknown> = { ...nulls };
    let at = 0;
    for (const { name, parse } of columns) {
      const text = tuple[at++];
      if (!parse) continue;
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
