import { csvSplitter, type CsvSyntax, csvSyntaxOf } from "@quorate/records/internal";
import type { CsvFormat, RecordBatch } from "./input.ts";

/**
 * The options of each built-in parser. Keyed by the parser and not by the format, because a custom
 * input may replace the parser and keep the rest of the format.
 */
const dialects = new WeakMap<
  object,
  { readonly delimiter: string; readonly quoting: boolean | undefined }
>();

/** Returns a CSV parser whose rows the engine may scan instead. */
export function builtInParser(
  delimiter: string,
  quoting: boolean | undefined,
  escape: string | undefined,
): CsvFormat["fields"] {
  const parser = csvSplitter(delimiter, quoting, escape);
  dialects.set(parser, { delimiter, quoting });
  return parser;
}

/** Undefined unless the batch is CSV that can be scanned. */
export function syntaxOf({ csv, numbers }: RecordBatch): CsvSyntax | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- it is only a key
  const dialect = csv && dialects.get(csv.fields);
  return (
    dialect &&
    csvSyntaxOf({ delimiter: dialect.delimiter, columns: csv.columns }, dialect.quoting, numbers)
  );
}
