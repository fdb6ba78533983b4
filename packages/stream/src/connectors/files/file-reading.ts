import {
  checkNesting,
  type ByteSource,
  type TextPosition,
  TextReading,
} from "@quorate/records/internal";
import { RecordsError } from "@quorate/records";
import type { Batch } from "../../core/sources/batch.ts";
import { InvalidRecords, onInvalidOf, sourceError, type TextInput } from "../shared/decoding.ts";
import {
  extendedBody,
  type FilePosition,
  fileSource,
  Fingerprint,
  isLongerThan,
  placeOf,
  secondLineStart,
  SUM_BYTES,
} from "./file-identity.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { InputFile } from "./input-disk.ts";
import { warnOfFile } from "./file-warnings.ts";

/**
 * Time without growth after which a followed file is taken as it is, in ms. Before that, a
 * compressed file or an ambiguous header is assumed to be incomplete.
 */
const QUIET_MS = 1_000;

/** The result of one read. */
export interface Read<T> extends Pick<Batch<T>, "records" | "positionBefore" | "dropped"> {
  readonly position: FilePosition;
  /** Whether to read again. Otherwise the file has to grow first, or reach `retryAtQuietMs`. */
  readonly hasMore: boolean;
  /** Set if more can be read once the file has not changed for this long. */
  readonly retryAtQuietMs?: number;
}

/** A file of a source. */
export interface FileInput extends TextInput {
  /** Whether a writer may still complete the last line, so that a later run must read it. */
  readonly isLiveLog: boolean;
  /** Whether a later run must read the rest, if the file is compressed and ends too early. */
  readonly mayBeUnfinished: boolean;
  /** Waits until the file has settled. Resolves to false if it has changed since the scan. */
  readonly settles?: (() => Promise<boolean>) | undefined;
}

/** An open file that is read from a position up to its current end. */
export class FileReading<T> {
  readonly #input: FileInput;
  readonly #file: InputFile;
  readonly #settings: FilesSourceSettings<T>;
  readonly #invalid: InvalidRecords<string>;
  readonly sizeAtOpen: number;
  #fingerprint: Fingerprint;
  #position: FilePosition;
  #text: TextReading<T> | undefined;
  /** Whether `#text` was opened as a complete file, and so cannot continue after its end. */
  #isComplete = false;
  /** The highest file offset that has been read. */
  #offset = 0;
  /** Whether the last read left nothing, not even half a line, to read until the file changes. */
  isExhausted = false;
  /** Whether the file has grown while its last line was awaited. */
  #isGrowing = false;
  /** Where the current read started. */
  #from: TextPosition = { at: 0 };

  constructor(
    input: FileInput,
    file: InputFile,
    fingerprint: Fingerprint,
    position: FilePosition,
    settings: FilesSourceSettings<T>,
  ) {
    this.#input = input;
    this.#file = file;
    this.#fingerprint = fingerprint;
    this.sizeAtOpen = fingerprint.size;
    this.#position = position;
    this.#settings = settings;
    this.#invalid = new InvalidRecords(settings.onInvalid);
  }

  /** Whether reading has reached bytes that were appended after the file was opened. */
  get isPastOpeningSize(): boolean {
    return this.#offset > this.sizeAtOpen;
  }

  /** The offset at which the next read starts. */
  get resumesAt(): number {
    return (this.#position.inside?.from ?? this.#position).at;
  }

  /** Whether the open file still has the bytes that were read or `scanned`, whatever its name is now. */
  async isIntact(scanned?: FilePosition): Promise<boolean> {
    const fingerprint = await Fingerprint.of(this.#file);
    if (scanned && !fingerprint.matchesStart(scanned)) return false;
    return fingerprint.matches(this.#file, this.#position);
  }

  /**
   * Reads the next records.
   *
   * @param quietMs Time since the file last changed.
   * @param isRemoved Whether the file has left the directory, so that its last line is final.
   * @throws {StreamError} `invalid-record`
   */
  async read(quietMs: number, isRemoved = false): Promise<Read<T>> {
    const { follow, settledAfterMs } = this.#settings;
    try {
      return await this.#read(isRemoved ? Infinity : quietMs, isRemoved);
    } catch (error) {
      const isCutOff = error instanceof RecordsError && error.code === "invalid-input";
      const mayGrow = follow ? !isRemoved && quietMs < settledAfterMs : this.#input.mayBeUnfinished;
      if (!isCutOff || !mayGrow || !this.#fingerprint.isCompressed) {
        throw sourceError(this.#input, error);
      }
      // The writer of a compressed file has probably stalled.
      this.#closeText();
      if (follow) return this.#nothing(settledAfterMs);
      warnOfFile(
        this.#input,
        `is left for the next run, as it may be unfinished: ${error.message}`,
      );
      return this.#nothing();
    }
  }

  async close(): Promise<void> {
    this.#closeText();
    await this.#file.close();
  }

  async #read(quietMs: number, isRemoved: boolean): Promise<Read<T>> {
    const { follow, settledAfterMs } = this.#settings;
    this.isExhausted = false;
    const text = this.#text ?? (await this.#open(quietMs, isRemoved));
    if (!(text instanceof TextReading)) return text;
    // Titles above a header are counted by the read that starts at 0.
    const isFirst = this.resumesAt === 0;
    this.#from = isFirst ? { at: 0 } : text.position;
    const records = await text.read();
    // A torn file that is opened again has only its cut line left.
    const isEnd = this.#position.isTorn === true && this.#position.isEnd && records?.length === 0;
    if (records) return { ...(await this.#advance(text, records, isEnd)), hasMore: true };
    if (this.#position.isTorn) return this.#advance(text, [], true);
    if (!follow) return this.#atEnd(text);
    if (isRemoved || this.#isComplete || !text.canGrow) return this.#finish(text);
    if (!text.isInRecord) return this.#advance(text, [], true);
    if (this.#isFinished(quietMs)) return this.#finish(text);
    const read = await this.#advance(text, [], false);
    return this.#position.isRotated ? { ...read, retryAtQuietMs: settledAfterMs } : read;
  }

  get #leavesLastLine(): boolean {
    const isLive = this.#input.isLiveLog && !this.#fingerprint.isCompressed;
    return isLive || this.#settings.lastLine === "wait" || this.#isGrowing;
  }

  /** Without `follow`, decides about a last line that has no line end. */
  async #atEnd(text: TextReading<T>): Promise<Read<T>> {
    if (this.#leavesLastLine) {
      const read = await this.#advance(text, [], !text.isInRecord || !this.#isGrowing);
      return text.isInRecord
        ? { ...read, position: { ...read.position, hasOpenLine: true } }
        : read;
    }
    const { settles } = this.#input;
    if (!settles || !text.isInRecord || !text.canGrow || (await settles()))
      return this.#finish(text);
    this.#isGrowing = true;
    const read = await this.#advance(text, [], false);
    this.#closeText();
    return { ...read, hasMore: true };
  }

  /** Opens the text, or returns an empty read if there is nothing to read yet. */
  async #open(quietMs: number, isRemoved: boolean): Promise<TextReading<T> | Read<T>> {
    const { follow, settledAfterMs } = this.#settings;
    // A file that was empty at the scan may have become a copy, which only the next scan can tell.
    if (this.#position.head === "" && !this.#position.isCompressed) return this.#nothing();
    const isQuiet = !follow || quietMs >= QUIET_MS;
    // A file that has grown since it was opened may turn out to be compressed.
    if (follow && this.#fingerprint.isShorterThan(Infinity)) await this.#refreshFingerprint();
    if (this.#fingerprint.isCompressed && !isQuiet) return this.#nothing(QUIET_MS);
    const start = await this.#start();
    this.isExhausted = !start;
    if (!start) return this.#nothing();
    if (start.at === 0 && this.#position.startsInLine) return this.#skipFirstLine();
    const isFinal = follow ? isRemoved || this.#isFinished(quietMs) : !this.#leavesLastLine;
    this.#isComplete = isFinal || this.#fingerprint.isCompressed;
    this.#text = await this.#openText(start, isQuiet);
    if (this.#text) return this.#text;
    if (this.#fingerprint.size === 0) return this.#nothing();
    if (!follow) {
      const position = { ...this.#position, isEnd: true, hasOpenLine: true };
      return { ...this.#nothing(), position };
    }
    if (!isQuiet) return this.#nothing(QUIET_MS);
    return this.#nothing(this.#position.isRotated ? settledAfterMs : undefined);
  }

  async #skipFirstLine(): Promise<Read<T>> {
    const at = await secondLineStart(this.#file);
    if (at === undefined)
      return { ...this.#nothing(), position: { ...this.#position, isEnd: true } };
    const { inside } = this.#position;
    await this.#refreshFingerprint();
    const skipped = { at, ...this.#fingerprint.identity(at), line: 1, isEnd: false };
    this.#position = inside
      ? { ...this.#position, inside: { ...inside, from: { at, line: 1 } } }
      : { ...this.#position, ...skipped };
    return { ...this.#nothing(), hasMore: true };
  }

  /** A writer may complete its last line after the log was renamed, but not much later. */
  #isFinished(quietMs: number): boolean {
    return this.#position.isRotated === true && quietMs >= this.#settings.settledAfterMs;
  }

  /** Returns where to resume, or `undefined` if an unterminated last line has not grown. */
  async #start(): Promise<TextPosition | undefined> {
    const { at, last, inside, decodedBytes } = this.#position;
    if (last && !inside) {
      const bytes = decodedBytes ?? at;
      if ((await this.#file.size()) === bytes) return undefined;
      if (!last.isEmpty && this.#settings.lastLine !== "read") return this.#afterLastLine(last);
      if (!(await isLongerThan(this.#file, bytes))) return undefined;
    }
    return this.#inText(inside?.from ?? last ?? this.#position);
  }

  #inText(start: TextPosition): TextPosition {
    const { head, decodedBytes } = this.#position;
    // Offsets in a plain file include the byte-order mark, but those in decompressed text do not.
    const conversion = Number(this.#fingerprint.isCompressed) - Number(decodedBytes !== undefined);
    const shift = head.startsWith("efbbbf") && start.at > 0 ? 3 * conversion : 0;
    return { at: Math.max(0, start.at - shift), line: start.line, anchor: start.anchor };
  }

  /** Returns `undefined` while the end of the line that was read is incomplete. */
  async #afterLastLine(last: TextPosition): Promise<TextPosition | undefined> {
    const start = this.#inText(this.#position);
    const bytesFrom = (at: number): ByteSource => fileSource(this.#file, at);
    const { format, readBytes, maxRecordBytes } = this.#settings;
    const options = { format, readBytes, maxRecordBytes };
    const text = await (this.#fingerprint.isCompressed
      ? TextReading.open(bytesFrom, start, options)
      : TextReading.openGrowing(bytesFrom, start, options, true));
    const bytes = await text?.lineEndBytes().finally(() => text.close());
    if (bytes === undefined) return undefined;
    const { at, line, anchor } = start;
    if (bytes > 0) return { at: at + bytes, line: line === undefined ? line : line + 1, anchor };
    const problem = "has a line that grew after it was read, so its record was incomplete";
    warnOfFile(this.#input, `${problem}. The whole line is read as another record`);
    this.#position = { ...this.#position, isLog: true };
    this.#isGrowing = this.#input.settles !== undefined;
    return this.#inText(last);
  }

  /** Returns `undefined` if the file is too short to determine its encoding or header. */
  #openText(start: TextPosition, isQuiet: boolean): Promise<TextReading<T> | undefined> {
    const read = async (into: Uint8Array, at: number): Promise<number> => {
      const count = await this.#file.read(into, at);
      this.#offset = Math.max(this.#offset, at + count);
      return count;
    };
    const bytesFrom = (at: number): ByteSource => fileSource({ read }, at);
    const { follow, format, readBytes, maxRecordBytes } = this.#settings;
    const onInvalid = onInvalidOf(this.#input, this.#invalid.onInvalid);
    // For a small file, a full buffer would cost more than reading it.
    const { isCompressed, size } = this.#fingerprint;
    const bytes = isCompressed || follow ? readBytes : Math.min(readBytes, 2 * size + 1);
    const options = { format, readBytes: bytes, maxRecordBytes, onInvalid, check: checkNesting };
    return this.#isComplete
      ? TextReading.open(bytesFrom, start, options)
      : TextReading.openGrowing(bytesFrom, start, options, isQuiet);
  }

  /** Reads a last line that has no line end. If the file grows later, the text is opened again. */
  async #finish(text: TextReading<T>): Promise<Read<T>> {
    const before = text.position;
    const records = text.last();
    const read = await this.#advance(text, records, true);
    this.isExhausted = true;
    const last = records.length > 0 ? before : { ...before, isEmpty: true };
    if (read.position.at > before.at) this.#position = { ...read.position, last };
    this.#closeText();
    return { ...read, position: this.#position };
  }

  async #advance(text: TextReading<T>, read: readonly T[], isEnd: boolean): Promise<Read<T>> {
    const from = this.#from;
    const skip = this.#position.inside?.skip ?? 0;
    const { at, line, anchor } = text.position;
    if (from.at === 0) this.#invalid.skipTitles(this.#input.name, text);
    const end = text.isPlain ? at : this.#offset;
    // Converted text can be shorter than its bytes, so `at` would leave read bytes unidentified.
    const identified = this.#fingerprint.isCompressed ? (isEnd ? Infinity : at) : end;
    if (this.#fingerprint.isShorterThan(this.#fingerprint.isCompressed ? at : end))
      await this.#refreshFingerprint();
    this.isExhausted = isEnd && (!text.isInRecord || this.#position.isTorn === true);
    const tail = await this.#tail(at, end);
    // The checksums of the first and the last bytes cover a short file.
    const hasBody = end > 2 * SUM_BYTES && !this.#fingerprint.isCompressed;
    const body = hasBody && (await extendedBody(this.#file, this.#position.body, end));
    this.#position = {
      ...placeOf(this.#position),
      at,
      // Until the first record is read, all known bytes identify the file.
      ...this.#fingerprint.identity(at === 0 ? Infinity : identified),
      isEnd,
      ...(tail && { tail }),
      ...(line !== undefined && { line }),
      ...(anchor && { anchor }),
      ...(!text.isPlain && { decodedBytes: this.#offset }),
      ...(body && { body }),
      ...(this.#position.isLog && { isLog: true }),
      ...(skip > read.length &&
        !isEnd && { inside: { from: text.position, skip: skip - read.length } }),
    };
    const position = this.#position;
    const dropped = await this.#invalid.take();
    const positionBefore = (index: number): FilePosition => {
      return { ...position, isEnd: false, inside: { from, skip: skip + index } };
    };
    const records = skip > 0 ? read.slice(skip) : read;
    return { records, position, positionBefore, dropped, hasMore: false };
  }

  /** @param end The file offset that corresponds to the text offset `at`. */
  async #tail(at: number, end: number): Promise<FilePosition["tail"]> {
    const { tail } = this.#position;
    // The checksum of the first bytes already covers all that was read.
    if (Math.max(at, end) <= SUM_BYTES) return undefined;
    if (tail?.end === end) return tail;
    return (await this.#fingerprint.tail(this.#file, end)) ?? tail;
  }

  #nothing(retryAtQuietMs?: number): Read<T> {
    const read = { records: [], position: this.#position, hasMore: false };
    return retryAtQuietMs === undefined ? read : { ...read, retryAtQuietMs };
  }

  async #refreshFingerprint(): Promise<void> {
    this.#fingerprint = await Fingerprint.of(this.#file);
  }

  #closeText(): void {
    this.#text?.close();
    this.#text = undefined;
  }
}
