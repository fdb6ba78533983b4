import { isUtf8 } from "node:buffer";
import { RecordsError } from "./records-error.ts";

/* oxlint-disable no-control-regex */
/** Control characters, except whitespace, terminal codes, Ctrl-Z and Hive's delimiters 1 to 3. */
const CONTROL = /[\0\x04-\x06\x0e-\x19\x1c-\x1f]/;
const LEADING_ZEROS = /^\0+/;
/** bzip2, PDF, Parquet and ORC, whose bytes before the first line feed can pass for text. */
const SIGNATURE = /^(BZh[1-9]1AY&SY|%PDF-|PAR1\x15|ORC\n[^]{0,3}[\0-\x08\x0b\x0e-\x1f])/;
const SIGNATURE_BYTES = 10;
/* oxlint-enable no-control-regex */

/** Whether a signature could still match although `head` has a line feed, as ORC's does. */
export function isSignatureIncomplete(head: Buffer): boolean {
  return head.length < 8 && head.toString("latin1", 0, 4) === "ORC\n";
}

/**
 * Rejects binary data. Only a signature and the first line count, so that the result is the same
 * for a file and for a pipe that has delivered nothing else yet.
 *
 * @throws {RecordsError} `invalid-input`
 */
export function rejectBinaryData(head: Buffer): void {
  const lineFeed = head.indexOf("\n");
  const line = lineFeed < 0 ? head : head.subarray(0, lineFeed);
  const all = line.toString("latin1");
  // A log that was truncated while its writer kept it open starts with zeros.
  const text = all.replace(LEADING_ZEROS, "") || all;
  const isText = !text.includes("\0") && (isUtf8(line) || !CONTROL.test(text));
  if (isText && !SIGNATURE.test(head.toString("latin1", 0, SIGNATURE_BYTES))) return;
  const message =
    "the input is binary data, not text. Extract an archive, decompress anything but gzip and " +
    "zstd, save a workbook as CSV, and read Parquet with parquetFiles or " +
    'readParquet. For UTF-16 without a byte-order mark, set encoding: "utf-16le"; to read the ' +
    'bytes as they are, set compression: "none"';
  throw new RecordsError("invalid-input", message);
}
