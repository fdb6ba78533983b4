import { isUtf8 } from "node:buffer";
import { RecordsError } from "./records-error.ts";

/* oxlint-disable no-control-regex */
/** Control characters, except whitespace, terminal codes, Ctrl-Z and Hive's delimiters 1 to 3. */
const CONTROL = /[\0\x04-\x06\x0e-\x19\x1c-\x1f]/;
const LEADING_ZEROS = /^\0+/;
/* oxlint-enable no-control-regex */

/**
 * Rejects binary data. Only the first line counts, so that the result is the
 * same for a file and for a pipe that has delivered nothing else yet.
 *
 * @throws {RecordsError} `invalid-input`
 */
export function rejectBinaryData(head: Buffer): void {
  const lineFeed = head.indexOf("\n");
  const line = lineFeed < 0 ? head : head.subarray(0, lineFeed);
  const all = line.toString("latin1");
  // A log that was truncated while its writer kept it open starts with zeros.
  const text = all.replace(LEADING_ZEROS, "") || all;
  if (!text.includes("\0") && (isUtf8(line) || !CONTROL.test(text))) return;
  const message =
    "the input is binary data, not text: its first line has zero bytes or control characters. " +
    "Extract an archive, save a workbook as CSV, and read Parquet with parquetFiles or " +
    'readParquet. For UTF-16 without a byte-order mark, set encoding: "utf-16le"; to read the ' +
    'bytes as they are, set compression: "none"';
  throw new RecordsError("invalid-input", message);
}
