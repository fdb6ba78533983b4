import type { Writable } from "node:stream";
import { checkNesting, chunkSource, RECORD_FORMAT, TextReading } from "@quorate/records/internal";
import { type RecordFormat, textLines } from "@quorate/records";
import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { andThen } from "../../base/and-then.ts";
import type { Sink, Source } from "../../graph/connector.ts";
import { validate } from "../../base/stream-error.ts";
import {
  InvalidRecords,
  type OnInvalid,
  onInvalidOf,
  sourceError,
  type TextInput,
} from "../shared/decoding.ts";
import { encodeAll, strictString } from "../shared/encoding.ts";
import { chunksSink } from "./sinks.ts";
import { closedBy } from "./closable.ts";
import type { Intake } from "./intake.ts";
import {
  type Decoded,
  STREAM_SOURCE_RULES,
  streamSource,
  type StreamSourceOptions,
} from "./stream-source.ts";

/** Options for `linesSource`. */
export interface LinesSourceOptions<T> extends StreamSourceOptions {
  /** The format of the records, such as `jsonLines()` or `csvRows()`. */
  readonly format: RecordFormat<T>;
  /** Maximum size of a record. A larger one is invalid, and is not buffered. @default 1 MiB */
  readonly maxRecordBytes?: number;
  /** Called with each invalid record, which is then skipped. By default, the source fails. */
  readonly onInvalid?: OnInvalid<string>;
}

const RULES: OptionRules<LinesSourceOptions<unknown>> = {
  ...STREAM_SOURCE_RULES,
  format: required(RECORD_FORMAT),
  maxRecordBytes: is.number({ min: 1, max: Infinity }),
  onInvalid: is.function,
};

const BYTE_STREAM: Rule = {
  expected: "a readable stream or an async iterable of bytes",
  accepts: (value) => Symbol.asyncIterator in Object(value),
};

/** The name of the input in error messages. */
const NAME = "the stream";
const READ_BYTES = 64 * 1_024;
const CUT_RECORD: Decoded<never> = {
  records: [],
  dropped: { skipped: 1, reason: "the run stopped before the rest of a record arrived" },
};

/**
 * Reads the lines of `process.stdin`, a socket or a pipe. They cannot be replayed; see `afterLoss`.
 * The end of the run closes the stream.
 *
 * @throws {StreamError} `invalid-option`
 */
export function linesSource(bytes: AsyncIterable<Uint8Array | string>): Source<string>;
export function linesSource<T>(
  bytes: AsyncIterable<Uint8Array | string>,
  options: LinesSourceOptions<T>,
): Source<T>;
export function linesSource(
  bytes: AsyncIterable<Uint8Array | string>,
  options: LinesSourceOptions<unknown> = { format: textLines() },
): Source<unknown> {
  validate.argument("bytes", bytes, BYTE_STREAM);
  const checked = validate.options("linesSource", options, RULES);
  // The stream outlives each attempt, and is not read before the first one has set the ID.
  const input = { name: NAME, source: "", split: "" };
  const source = streamSource(
    (signal, intake) => decode(bytes, checked, input, signal, intake),
    merge,
    checked,
  );
  return {
    ...source,
    open(context) {
      input.source = context.id;
      return source.open(context);
    },
  };
}

/**
 * Writes each record as a line to `process.stdout` or another stream, at least once. If the reader
 * closes the pipe, as `| head` does, the run ends with `sink-failed`, caused by the `EPIPE`.
 *
 * @param encode Returns the line, without a line feed. It may be async. A result that is not a
 * string, and would be written as `undefined` or `[object Object]`, fails the run with
 * `sink-failed`.
 * @throws {StreamError} `invalid-option`
 */
export function linesSink<T>(
  writable: Writable,
  encode: (value: T) => string | PromiseLike<string> = strictString,
): Sink<T> {
  validate.argument("encode", encode, is.function);
  // `String` would turn an object into "[object Object]" before the check could reject it.
  const toLine =
    encode === String ? strictString : (value: T) => andThen(encode(value), strictString);
  return chunksSink<T>(writable, (values) =>
    andThen(
      encodeAll(values, toLine, () => undefined),
      (lines) => [lines.map((line) => `${line}\n`).join("")],
    ),
  );
}

async function* decode<T>(
  bytes: AsyncIterable<Uint8Array | string>,
  { format, maxRecordBytes = 2 ** 20, onInvalid }: LinesSourceOptions<T>,
  input: TextInput,
  signal: AbortSignal,
  intake: Intake,
): AsyncGenerator<Decoded<T>> {
  let isAtCut = false;
  const invalid = new InvalidRecords<string>(
    onInvalid && ((...details) => (isAtCut ? undefined : onInvalid(...details))),
  );
  const options = {
    format,
    maxRecordBytes,
    readBytes: READ_BYTES,
    isLive: true,
    check: checkNesting,
    onInvalid: onInvalidOf(input, invalid.onInvalid),
  };
  let text: TextReading<T> | undefined;
  try {
    text = await TextReading.open(
      () => chunkSource(closedBy(signal, intake, bytes)),
      { at: 0 },
      options,
    );
    invalid.skipTitles(NAME, text);
    for (let records = await text.read(); records; records = await text.read()) {
      yield { records, dropped: await invalid.take() };
    }
    // The rest of a stream that was closed early is no complete record.
    if (signal.aborted) return;
    isAtCut = intake.isCut;
    const last = { records: text.last(), dropped: await invalid.take() };
    if (!isAtCut) yield last;
    else if (last.records.length > 0 || last.dropped) yield CUT_RECORD;
  } catch (error) {
    if (!intake.isCut) throw sourceError(input, error);
    yield CUT_RECORD;
  } finally {
    text?.close();
  }
}

function merge<T>(parts: readonly Decoded<T>[]): Decoded<T> {
  const records = parts.flatMap((part) => part.records);
  const drops = parts.flatMap((part) => part.dropped ?? []);
  const total = (kind: "invalid" | "skipped"): number =>
    drops.reduce((sum, dropped) => sum + (dropped[kind] ?? 0), 0);
  const dropped = drops[0] && { ...drops[0], invalid: total("invalid"), skipped: total("skipped") };
  return { records, dropped };
}
