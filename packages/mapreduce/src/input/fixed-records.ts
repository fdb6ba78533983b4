import { type ByteSource, TEXT_OPTION_RULES, unpacked } from "@quorate/records/internal";
import type { Compression } from "@quorate/records";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkAborted } from "../check-aborted.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import {
  compressionNamed,
  type FileFormat,
  FileInput,
  type FileInputDependencies,
  type FileOptions,
} from "./file-input.ts";
import {
  BATCH_BYTES,
  MAX_BATCH_RECORDS,
  type Input,
  type ReadOptions,
  type RecordBatch,
  type Split,
} from "./input.ts";
import type { OpenedFile } from "../disk/opened-file.ts";

export interface FixedRecordOptions extends FileOptions {
  /** Size of each record: an integer from 1 to 64 MiB. */
  readonly recordBytes: number;
}

const MAX_RECORD_BYTES = 64 * 1_024 * 1_024;

const RULES: OptionRules<FixedRecordOptions> = {
  recordBytes: required(is.integer({ min: 1, max: MAX_RECORD_BYTES })),
  compression: TEXT_OPTION_RULES.compression,
};

/**
 * Reads files of consecutive fixed-size records. Compression is detected only from the file's
 * extension, because a record can start with any bytes. A file that ends in the middle of a record
 * fails with `invalid-input`.
 */
export function fixedRecords(
  paths: string | readonly string[],
  options: FixedRecordOptions,
  dependencies: FileInputDependencies = {},
): Input {
  const format = new FixedFormat(validate.options("fixedRecords", options, RULES));
  return new FileInput(paths, format, dependencies);
}

class FixedFormat implements FileFormat {
  readonly alignment: number;
  readonly #compression: "auto" | Compression;

  constructor({ recordBytes, compression = "auto" }: FixedRecordOptions) {
    this.alignment = recordBytes;
    this.#compression = compression;
  }

  canSplit(path: string): boolean {
    return this.#compressionOf(path) === "none";
  }

  read(file: OpenedFile, split: Split, options: ReadOptions): AsyncIterable<RecordBatch> {
    const compression = this.#compressionOf(split.file);
    const bytes = file.from(split.start, split.end ?? undefined);
    const source = compression === "none" ? bytes : unpacked(bytes, compression);
    return readFixed(source, split, this.alignment, options);
  }

  #compressionOf(path: string): Compression {
    const compression = this.#compression === "auto" ? compressionNamed(path) : this.#compression;
    return compression === "auto" ? "none" : compression;
  }
}

async function* readFixed(
  source: ByteSource,
  split: Split,
  recordBytes: number,
  { maxRecordBytes, signal }: ReadOptions,
): AsyncIterable<RecordBatch> {
  if (recordBytes > maxRecordBytes) {
    throw new MapReduceError(
      "record-too-large",
      `records of ${recordBytes} bytes are longer than maxRecordBytes, ${maxRecordBytes}`,
      { place: { file: split.file, offset: split.start } },
    );
  }
  const end = split.end ?? Infinity;
  const capacity = Math.ceil(
    Math.min(BATCH_BYTES / recordBytes, MAX_BATCH_RECORDS, (end - split.start) / recordBytes),
  );
  const bytes = Buffer.allocUnsafe(capacity * recordBytes);
  const starts = new Uint32Array(capacity);
  const ends = new Uint32Array(capacity);
  for (let index = 0; index < capacity; index += 1) {
    starts[index] = index * recordBytes;
    ends[index] = (index + 1) * recordBytes;
  }
  try {
    for (let offset = split.start; offset < end;) {
      checkAborted(signal);
      const filled = await fill(source, bytes.subarray(0, Math.min(bytes.length, end - offset)));
      if (filled % recordBytes !== 0) {
        throw new MapReduceError(
          "invalid-input",
          `the file ends in the middle of a record, after ${filled % recordBytes} of ${recordBytes} bytes`,
          { place: { file: split.file, offset: offset + filled - (filled % recordBytes) } },
        );
      }
      if (filled === 0) return;
      yield { bytes, starts, ends, count: filled / recordBytes, offset };
      offset += filled;
    }
  } finally {
    source.close();
  }
}

/** Fills `into` and returns the byte count, which is smaller only at the end of the source. */
async function fill(source: ByteSource, into: Uint8Array): Promise<number> {
  let filled = 0;
  while (filled < into.length) {
    const read = source.read(into.subarray(filled));
    const count = typeof read === "number" ? read : await read;
    if (count === 0) break;
    filled += count;
  }
  return filled;
}
