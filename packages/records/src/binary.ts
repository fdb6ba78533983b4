import { isUtf8 } from "node:buffer";
import { RecordsError } from "./records-error.ts";

const EXTRACT = "extract it first";
const DECOMPRESS = "decompress it first";
const CONVERT = "convert it to CSV or JSON lines";

/** Signatures, matched against the first bytes read as Latin-1. */
/* oxlint-disable no-control-regex */
const FORMATS: readonly (readonly [signature: RegExp, name: string, advice: string])[] = [
  [/^PK\x03\x04/, "a ZIP archive or an Excel workbook", "extract it, or save the sheet as CSV"],
  [/^\xd0\xcf\x11\xe0/, "an Excel 97-2003 workbook", "save the sheet as CSV"],
  [/^BZh[1-9](1AY&SY|\x17rE8P)/, "compressed with bzip2", DECOMPRESS],
  [/^\xfd7zXZ/, "compressed with xz", DECOMPRESS],
  [/^\x04\x22\x4d\x18/, "compressed with LZ4", DECOMPRESS],
  [/^(\xff\x06\0\0sNaPpY|\x82SNAPPY\0)/, "compressed with Snappy", DECOMPRESS],
  [/^\x1f\x8b/, "compressed with gzip a second time", DECOMPRESS],
  [/^\x28\xb5\x2f\xfd/, "compressed with zstd a second time", DECOMPRESS],
  [/^7z\xbc\xaf/, "a 7z archive", EXTRACT],
  [/^Rar!\x1a\x07/, "a RAR archive", EXTRACT],
  [/^[^\n]{257}ustar( {2})?\0/, "a tar archive", EXTRACT],
  [/^%PDF-/, "a PDF document", "export its data as CSV"],
  [
    /^PAR1[\0-\x08\x0e-\x1f]/,
    "a Parquet file",
    "read the uncompressed file with parquetFiles (quorate/mapreduce) or readParquet " +
      "(quorate/records/parquet)",
  ],
  [/^ORC[^]{0,4}[\0-\x08\x0b\x0e-\x1f]/, "an ORC file", CONVERT],
  [/^(ARROW1\0|FEA1\0|\xff{4}[^]{2}\0\0)/, "an Arrow or Feather file", CONVERT],
  [/^Obj\x01/, "an Avro file", CONVERT],
  [/^SEQ[\x04-\x06]/, "a Hadoop SequenceFile", "convert it with hadoop fs -text"],
  [/^SQLite format 3\0/, "an SQLite database", "export the table as CSV"],
  [/^(\x89PNG|\xff\xd8\xff|GIF8[79]a)/, "an image", "check the path"],
  [/^(\xff\xfe\0\0|\0\0\xfe\xff)/, "encoded as UTF-32", "convert it to UTF-8"],
];
/** Control characters, except whitespace, terminal codes, Ctrl-Z and Hive's delimiters 1 to 3. */
const CONTROL = /[\0\x04-\x06\x0e-\x19\x1c-\x1f]/;
const LEADING_ZEROS = /^\0+/;
/* oxlint-enable no-control-regex */

const SIGNATURE_BYTES = 512;
const ORC_SIGNATURE_BYTES = 8;

/** Whether a signature could still match although `head` has a line feed. Only ORC's has one. */
export function isSignatureIncomplete(head: Buffer): boolean {
  return head.length < ORC_SIGNATURE_BYTES && head.toString("latin1", 0, 4) === "ORC\n";
}

/** @throws {RecordsError} `invalid-input` if `head` starts like a known binary format. */
export function rejectBinaryFormat(head: Buffer): void {
  const start = head.toString("latin1", 0, SIGNATURE_BYTES);
  const format = FORMATS.find(([signature]) => signature.test(start));
  if (!format) return;
  const [, name, advice] = format;
  throw new RecordsError("invalid-input", `the input is ${name}, not UTF-8 text; ${advice}`);
}

/**
 * Rejects binary data of an unknown format. Only the first line counts, so that the result is the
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
    'If it is UTF-16 without a byte-order mark, set encoding: "utf-16le"; to read it as it is, ' +
    'set compression: "none"';
  throw new RecordsError("invalid-input", message);
}
