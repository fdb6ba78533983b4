import { is } from "@quorate/runtime/options/internal";
import { shown } from "../codec/codec.ts";
import { jsonText } from "../codec/json-text.ts";
import { utf8 } from "../codec/text.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { Output, RecordWriter } from "./output.ts";
import { PART_FILE_RULES, PartFile, type PartFileOptions } from "./part-file.ts";

const NEWLINE = 0x0a;

/** Converts records into the lines of a part file. */
export interface LineFormat<R> {
  /** The file name extension, such as `.csv`. */
  readonly extension: string;
  /** Text at the start of every file, even one without records. No line feed is added to it. */
  readonly preamble?: string;
  /** Writes one record, without the line feed that follows it. */
  write(record: R, file: PartFile): void;
}

/**
 * Writes each string or `Uint8Array` as a line that ends with LF. Bytes are written unchanged,
 * which is fastest. Line breaks are not escaped, so a record that has them becomes several lines.
 */
export function textFiles(options: PartFileOptions = {}): Output<string | Uint8Array> {
  return lineOutput<string | Uint8Array>(validate.options("textFiles", options, PART_FILE_RULES), {
    extension: "",
    write: (record, file) => {
      if (typeof record === "string") file.writeText(record);
      else if (is.bytes.accepts(record)) file.write(record);
      else
        throw unwritable(
          "textFiles takes strings or bytes (jsonLinesFiles takes any value)",
          record,
        );
    },
  });
}

/**
 * Writes each record as one line, formatted by `JSON.stringify`. `undefined` becomes `null`. A
 * value that loses data in JSON, such as a `Set` or `NaN`, fails the job with `output-failed`.
 */
export function jsonLinesFiles<R>(options: PartFileOptions = {}): Output<R> {
  const checked = validate.options("jsonLinesFiles", options, PART_FILE_RULES);
  const output = <T>(write: LineFormat<T>["write"]): Output<T> =>
    lineOutput(checked, { extension: ".jsonl", write });
  return {
    ...output<R>((record, file) => file.writeText(jsonText(record, "output-failed") ?? "null")),
    forInputRecords: (areJson) =>
      output<Uint8Array>((record, file) => {
        if (areJson) file.write(record);
        else file.writeText(JSON.stringify(utf8.read(record, 0, record.length)));
      }),
  };
}

/** Creates the error for a record that an output cannot write. */
export function unwritable(expectation: string, record: unknown): MapReduceError {
  return new MapReduceError("output-failed", `${expectation}, not ${shown(record)}`);
}

export function lineOutput<R>(options: PartFileOptions, format: LineFormat<R>): Output<R> {
  return {
    open: (target): RecordWriter<R> => {
      const file = new PartFile(target, format.extension, options);
      file.writeText(format.preamble ?? "");
      return {
        write: (record) => {
          format.write(record, file);
          file.writeByte(NEWLINE);
        },
        get bytes() {
          return file.bytes;
        },
        releasable: file,
        close: () => file.close(),
        abandon: () => file.abandon(),
      };
    },
  };
}
