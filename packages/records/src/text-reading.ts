import { is, messageOf } from "@quorate/runtime/options/internal";
import { type ByteSource, skip } from "./byte-source.ts";
import { type DecodingAnchor, DecodingSource } from "./decoding.ts";
import {
  RECORD_FORMAT,
  type RecordFormat,
  type RecordReader,
  recordReader,
  textOptionsOf,
} from "./formats.ts";
import { type Arrival, IncompleteHead } from "./lookahead.ts";
import { HEAD_BYTES, openArrivingText } from "./open-text.ts";
import { lineOf, type RecordBatch, RecordCutter } from "./record-cutter.ts";
import { isInputError, type RecordLocation, RecordsError, validate } from "./records-error.ts";

export interface TextReadingOptions<T> {
  readonly format: RecordFormat<T>;
  /** Bytes requested per read. */
  readonly readBytes: number;
  /** A longer record is rejected without being held in memory. */
  readonly maxRecordBytes: number;
  /**
   * Called for each record that is invalid or too large, which is then skipped. `raw` is empty for
   * a record that is too large.
   *
   * @default the error is thrown
   */
  readonly onInvalid?: ((error: RecordsError, raw: string) => void) | undefined;
  /** Called with each decoded record and its size. If it throws, the record is invalid. */
  readonly check?: (value: unknown, bytes: number) => void;
  /** See `TextOptions.isLive`. */
  readonly isLive?: boolean;
}

/** Opens an input at an offset. An input that is only read from its start may ignore the offset. */
export type BytesFrom = (position: number) => ByteSource;

/** A position from which reading can resume. It can be stored as JSON. */
export interface TextPosition {
  /** Offset in the file, or in the resulting UTF-8 if the file is compressed or decoded. */
  readonly at: number;
  /** The number of line ends before `at`, if known. */
  readonly line?: number | undefined;
  /** Lets a file that is not UTF-8 resume near `at`. Without it, decoding starts at the top. */
  readonly anchor?: DecodingAnchor | undefined;
}

interface Opened {
  readonly source: ByteSource;
  readonly decoder: DecodingSource | undefined;
  readonly position: TextPosition;
  /** Bytes before `position` that `source` has not delivered yet. */
  readonly bytesToSkip: number;
  readonly lineEnd: "\n" | "\r";
  readonly isPlain: boolean;
  readonly isCompressed: boolean;
}

const SHOWN_CHARACTERS = 80;
const CR = 13;
const LF = 10;

/** Reads the records of one input, starting at any position that an earlier reading returned. */
export class TextReading<T> {
  readonly #options: TextReadingOptions<T>;
  readonly #reader: RecordReader<T>;
  readonly #source: ByteSource;
  readonly #decoder: DecodingSource | undefined;
  readonly #cutter: RecordCutter;
  readonly #lineEnd: "\n" | "\r";
  #bytesToSkip: number;
  /** Whether the input is uncompressed UTF-8, so that positions are offsets in the file. */
  readonly isPlain: boolean;
  /** Whether a reading from `openGrowing` continues when the file grows. False if compressed. */
  readonly canGrow: boolean;
  /** The number of titles and other rows skipped above a CSV header, not counting blank rows. */
  readonly skippedRows: number;

  private constructor(options: TextReadingOptions<T>, reader: RecordReader<T>, opened: Opened) {
    const { position, lineEnd } = opened;
    const { maxRecordBytes, onInvalid } = options;
    this.#options = options;
    this.#reader = reader;
    this.#source = opened.source;
    this.#decoder = opened.decoder;
    this.#lineEnd = lineEnd;
    this.#bytesToSkip = opened.bytesToSkip;
    this.isPlain = opened.isPlain;
    this.canGrow = !opened.isCompressed;
    this.skippedRows = reader.skippedRows ?? 0;
    this.#cutter = new RecordCutter({
      lineEnd,
      delimiter: reader.delimiter,
      isMultiline: reader.isMultiline,
      escape: reader.escape,
      skipsBlank: reader.skipsBlank ?? false,
      offset: position.at,
      line: position.line ?? NaN,
      maxRecordBytes,
      onTooLarge:
        onInvalid &&
        ((offset, bytes) => {
          const reason = `a record of ${bytes} bytes is longer than maxRecordBytes, ${maxRecordBytes}`;
          const place = placeAt(offset, this.#cutter.line + 1);
          onInvalid(new RecordsError("record-too-large", reason, { place }), "");
        }),
    });
  }

  /**
   * Opens a complete file or a live input.
   *
   * @throws {RecordsError} `invalid-input` if the input does not have the format.
   */
  static async open<T>(
    bytesFrom: BytesFrom,
    position: TextPosition,
    options: TextReadingOptions<T>,
  ): Promise<TextReading<T>> {
    const arrival = options.isLive ? "live" : "complete";
    const opened = await openAt(bytesFrom, position, options, arrival);
    return new TextReading(options, ...opened);
  }

  /**
   * Opens a file that is still being appended to. `read` then returns undefined at the current end
   * and continues once the file has grown, even from the middle of a character.
   *
   * @param isQuiet Whether the file has not grown for a while. If so, lone CRs count as line ends,
   *   and a CSV file is read with the layout that fits its rows so far.
   * @returns Undefined while the file is too short to determine its encoding, line end or header.
   * @throws {RecordsError} `invalid-input` if the file does not have the format.
   */
  static async openGrowing<T>(
    bytesFrom: BytesFrom,
    position: TextPosition,
    options: TextReadingOptions<T>,
    isQuiet = false,
  ): Promise<TextReading<T> | undefined> {
    try {
      const opened = await openAt(bytesFrom, position, options, isQuiet ? "quiet" : "growing");
      return new TextReading(options, ...opened);
    } catch (error) {
      if (error instanceof IncompleteHead) return undefined;
      throw error;
    }
  }

  /** The position after the records returned so far. */
  get position(): TextPosition {
    const { position: at, line } = this.#cutter;
    const position = Number.isNaN(line) ? { at } : { at, line };
    const anchor = this.canGrow ? this.#decoder?.anchorBefore(at) : undefined;
    return anchor ? { ...position, anchor } : position;
  }

  /** Whether part of an incomplete record has been read. */
  get isInRecord(): boolean {
    return this.#cutter.isInRecord || (this.#decoder?.isInLine ?? false);
  }

  /**
   * Reads once and returns the records that are now complete, or undefined at the end of the input.
   *
   * @param records The array to append to. After an error, it holds the records before that error.
   * @throws {RecordsError}
   */
  async read(records: T[] = []): Promise<T[] | undefined> {
    const cutter = this.#cutter;
    if (this.#bytesToSkip > 0) this.#bytesToSkip = await skip(this.#source, this.#bytesToSkip);
    if (this.#bytesToSkip > 0) return undefined;
    const read = this.#source.read(cutter.room(this.#options.readBytes));
    const count = typeof read === "number" ? read : await read;
    if (count === 0) return undefined;
    cutter.filled(count);
    for (let batch = cutter.cut(); batch.count > 0; batch = cutter.cut()) {
      this.#decodeBatch(batch, records);
    }
    return records;
  }

  /**
   * Returns the last record if it has no line end. Call this after `read` has returned undefined,
   * and only if the input will not grow.
   *
   * @throws {RecordsError}
   */
  last(): T[] {
    const cutter = this.#cutter;
    const records: T[] = [];
    if (this.#decoder?.isInLine) {
      const rest = this.#decoder.flush().subarray(this.#bytesToSkip);
      this.#bytesToSkip = 0;
      cutter.filled(rest.copy(cutter.room(rest.length)));
      // The cutter has to scan these bytes for quotes, although they contain no line end.
      this.#decodeBatch(cutter.cut(), records);
    }
    this.#decodeBatch(cutter.last(), records);
    return records;
  }

  /**
   * Returns the size of the line end at the opening position, or 0 if other text is there. Returns
   * undefined if that has not arrived completely. No record can be read afterwards.
   */
  async lineEndBytes(): Promise<number | undefined> {
    if (this.#bytesToSkip > 0) return undefined;
    const next = Buffer.alloc(2);
    for (let filled = 0; filled < next.length;) {
      const count = await this.#source.read(next.subarray(filled));
      if (count === 0) return undefined;
      filled += count;
      if (next[0] !== CR) return Number(next[0] === LF);
    }
    return next[1] === LF ? 2 : Number(this.#lineEnd === "\r");
  }

  close(): void {
    this.#source.close();
  }

  #decodeBatch(batch: RecordBatch, into: T[]): void {
    const { onInvalid, check } = this.#options;
    if (batch.count === 0) return;
    this.#reader.use(batch);
    // Lines are counted from the previous invalid record, so that many errors take linear time.
    let counted = { index: 0, line: batch.line };
    for (let index = 0; index < batch.count; index++) {
      try {
        const value = this.#reader.value(index);
        if (value === undefined) continue;
        check?.(value, batch.ends[index]! - batch.starts[index]!);
        into.push(value);
      } catch (cause) {
        const starts = batch.starts.subarray(counted.index);
        const rest = { ...batch, starts, line: counted.line };
        const line = lineOf(rest, index - counted.index, this.#lineEnd);
        counted = { index, line: line - 1 };
        const start = batch.starts[index]!;
        const raw = Buffer.from(batch.bytes.subarray(start, batch.ends[index])).toString();
        const reason = `${messageOf(cause)}: ${raw.slice(0, SHOWN_CHARACTERS)}`;
        const place = placeAt(batch.offset + start, line);
        if (isInputError(cause)) throw new RecordsError("invalid-input", reason, { cause, place });
        const error = new RecordsError("invalid-record", reason, { cause, place });
        if (!onInvalid) throw error;
        onInvalid(error, raw);
      }
    }
  }
}

function placeAt(offset: number, line: number): RecordLocation {
  return Number.isNaN(line) ? { offset } : { offset, line };
}

/** Reads the head of the input, then moves to `position`. Closes the input if that fails. */
async function openAt<T>(
  bytesFrom: BytesFrom,
  position: TextPosition,
  { format, readBytes }: TextReadingOptions<T>,
  arrival: Arrival,
): Promise<readonly [RecordReader<T>, Opened]> {
  validate.argument("format", format, RECORD_FORMAT);
  validate.argument("readBytes", readBytes, is.integer({ min: 1 }));
  validate.argument("position.at", position.at, is.integer({ min: 0 }));
  let source = bytesFrom(0);
  try {
    const text = await openArrivingText(source, textOptionsOf(format), arrival);
    source = text.source;
    const reader = await recordReader(format, text);
    source = reader.source;
    const isPlain = text.start !== undefined;
    const isCompressed = text.compression !== "none";
    const first = (text.start ?? 0) + reader.above.bytes;
    let { decoder } = text;
    let at = first;
    // Near the start, skipping is as cheap as seeking, and keeps a provisional CSV layout checked.
    if (position.at > first + HEAD_BYTES && !isCompressed) {
      const { anchor } = position;
      if (isPlain) {
        source.close();
        source = bytesFrom(position.at);
        at = position.at;
      } else if (anchor && anchor.at <= position.at) {
        source.close();
        const canGrow = arrival === "growing" || arrival === "quiet";
        decoder = new DecodingSource(bytesFrom(anchor.fileAt), text.encoding, anchor, canGrow);
        source = decoder;
        at = anchor.at;
      }
    }
    // A stored position can lie in a last line without a line end, which the decoder holds back.
    const missing = position.at > at ? await skip(source, position.at - at) : 0;
    const opened: Opened = {
      source,
      decoder,
      position:
        position.at > first
          ? position
          : { at: first, line: text.hasSyntheticLines ? undefined : reader.above.lines },
      bytesToSkip: missing,
      lineEnd: reader.lineEnd ?? text.lineEnd,
      isPlain,
      isCompressed,
    };
    return [reader, opened];
  } catch (error) {
    source.close();
    throw error;
  }
}
