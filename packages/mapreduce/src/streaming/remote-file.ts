/**
 * Reads a file that only Hadoop can open, such as one on HDFS or S3. Hadoop passes the bytes of
 * each line unchanged. With LF as the only record delimiter, standard input therefore equals the
 * file, except that Hadoop removes a UTF-8 byte-order mark and appends LF to an unterminated last
 * line. A task that gets a whole file undoes this and reads it like a local one.
 */
import { isAscii } from "node:buffer";
import { Readable } from "node:stream";
import { chunkSource, compressionOf, openText } from "@quorate/records/internal";
import type { Input, RecordBatch } from "../input/input.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { JobConf } from "./job-conf.ts";
import { checkFirstSplit, hasOtherEncoding, readPartialFile, withColumns } from "./partial-file.ts";
import type { TaskInput } from "./task-input.ts";

export const RECORD_DELIMITER = "textinputformat.record.delimiter";
export const MIN_SPLIT_SIZE = "mapreduce.input.fileinputformat.split.minsize";
/** The value of `MIN_SPLIT_SIZE` that turns splitting off: Java's `Long.MAX_VALUE`. */
export const WHOLE_FILES = "9223372036854775807";
/** The first split of a CSV file must have this size, so that it contains titles and header. */
export const MIN_CSV_SPLIT_BYTES: number = 2 ** 20;

/** A minimum split size from this value up exceeds the size of any file. */
const MAX_FILE_BYTES = 2 ** 50;
const BYTE_ORDER_MARK_BYTES = 3;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;
const USE_WHOLE_FILES = `use --whole-files (-D ${MIN_SPLIT_SIZE}=${WHOLE_FILES})`;

/** Hadoop selects a codec by the file name's extension. */
export function isDecompressedByHadoop(path: string): boolean {
  return /\.(gz|zst|bz2|deflate|lz4|snappy|lzo|lzo_deflate)$/.test(path);
}

/** @throws {MapReduceError} `invalid-job` unless the input's records are lines. */
export function checkReadsLines(input: Input, file: string): void {
  if (input.lines) return;
  throw new MapReduceError(
    "invalid-job",
    `Hadoop passes ${file} to a task as lines, but the job's input is not textLines, jsonLines ` +
      "or csvFiles; convert the file to one of those formats, or put it on a file system that " +
      "every node mounts and give its path as a file: URI",
  );
}

/** @throws {MapReduceError} if the records could differ from those of a local run. */
export async function* readRemoteFile(task: TaskInput): AsyncIterable<RecordBatch> {
  const { input, conf, stdin, options } = task;
  checkReadsLines(input, conf.inputFile);
  if (conf.get(RECORD_DELIMITER) !== "\n") {
    throw new MapReduceError(
      "invalid-job",
      `Hadoop replaces every CR in ${conf.inputFile} with LF, which can change its records; ` +
        `use -D ${RECORD_DELIMITER}=$'\\n', or generate the command with "quorate-mapreduce hadoop"`,
    );
  }
  const isCompressed = isDecompressedByHadoop(conf.inputFile);
  const minSplitBytes = Number(conf.get(MIN_SPLIT_SIZE) ?? 0);
  // Hadoop splits no compressed file, except bzip2 and indexed LZO.
  const isWhole =
    minSplitBytes >= MAX_FILE_BYTES || (isCompressed && !/\.(bz2|lzo)$/.test(conf.inputFile));
  if (!isWhole) checkSplittable(input, conf, minSplitBytes);
  if (conf.inputStart) return yield* readPartialFile(task);

  const stream = isWhole ? restoreFile(stdin, task) : checkPlainText(stdin, conf);
  // The input must not see the extension of a file that is already decompressed.
  const file = isCompressed ? `${conf.inputFile} (decompressed)` : conf.inputFile;
  const batches = withColumns(
    input.read({ file, start: 0, end: null }, { ...options, stream }),
    task,
  );
  yield* isWhole ? batches : checkFirstSplit(batches, task, USE_WHOLE_FILES);
}

function checkSplittable(input: Input, conf: JobConf, minSplitBytes: number): void {
  if (hasOtherEncoding(input)) throw cannotSplit(conf, `its encoding is ${input.lines!.encoding}`);
  if (!input.csv) return;
  if (input.csv.multiline !== false) {
    throw cannotSplit(conf, "quoted fields may contain newlines unless multiline is false");
  }
  if (minSplitBytes < MIN_CSV_SPLIT_BYTES) {
    throw cannotSplit(conf, `${MIN_SPLIT_SIZE} is below ${MIN_CSV_SPLIT_BYTES}`);
  }
}

function cannotSplit({ inputFile }: JobConf, reason: string): MapReduceError {
  const message = `Hadoop must not split ${inputFile}, because ${reason}; ${USE_WHOLE_FILES}`;
  return new MapReduceError("invalid-input", message);
}

/** The number of bytes that determine a file's compression, encoding and line ends. */
const HEAD_BYTES = 64 * 1_024;

/** Passes a first split through, and fails the job if the later splits are not UTF-8 lines. */
async function* checkPlainText(
  chunks: AsyncIterable<Uint8Array>,
  conf: JobConf,
): AsyncGenerator<Uint8Array> {
  const head: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    if (length >= HEAD_BYTES) {
      yield chunk;
      continue;
    }
    head.push(chunk);
    length += chunk.length;
    if (length >= HEAD_BYTES) yield await checkHead(Buffer.concat(head), conf);
  }
  if (length < HEAD_BYTES) yield await checkHead(Buffer.concat(head), conf);
}

async function checkHead(head: Buffer, conf: JobConf): Promise<Buffer> {
  // A final LF may be Hadoop's, and must not hide that the lines end with CR.
  const lineEndBytes = head.at(-1) !== LINE_FEED ? 0 : head.at(-2) === RETURN ? 2 : 1;
  const bytes = chunkSource(Readable.from([head.subarray(0, head.length - lineEndBytes)]));
  const compression = compressionOf(head);
  if (compression !== "none") throw cannotSplit(conf, `it is compressed with ${compression}`);
  const { encoding, lineEnd, source } = await openText(bytes);
  source.close();
  if (encoding !== "utf-8") throw cannotSplit(conf, `its encoding is ${encoding}`);
  if (lineEnd === "\r") throw cannotSplit(conf, "its lines end with CR");
  return head;
}

/** Yields the bytes of a whole file without the LF that Hadoop may have appended. */
async function* restoreFile(
  chunks: AsyncIterable<Uint8Array>,
  { input, conf }: TaskInput,
): AsyncGenerator<Uint8Array> {
  const size = isDecompressedByHadoop(conf.inputFile) ? undefined : conf.inputLength;
  const contents = size === undefined ? new ContentClues() : undefined;
  let last: Uint8Array = new Uint8Array();
  let total = 0;
  for await (const chunk of chunks) {
    if (chunk.length === 0) continue;
    yield last;
    last = chunk;
    total += chunk.length;
    contents?.add(chunk);
  }
  // Hadoop may have removed a byte-order mark of three bytes and appended one LF. If the file's
  // size is known, its difference from `total` shows which of these happened.
  const hadMark = size === undefined ? contents!.isNonAsciiUtf8 : total < size;
  if (hadMark && hasOtherEncoding(input)) {
    throw new MapReduceError(
      "invalid-input",
      `${conf.inputFile} is UTF-8, not ${input.lines!.encoding}, and Hadoop removes the ` +
        "byte-order mark that would override the encoding option; remove the option",
    );
  }
  const isAppended =
    size === undefined
      ? contents!.isLineFeedAppended(total)
      : total === size + 1 || total === size + 1 - BYTE_ORDER_MARK_BYTES;
  yield isAppended && last.at(-1) === LINE_FEED ? last.subarray(0, -1) : last;
}

/** Infers what Hadoop changed in a compressed file, whose decompressed size is unknown. */
class ContentClues {
  /** Undefined once the bytes are known not to be UTF-8. */
  #decoder: InstanceType<typeof TextDecoder> | undefined = new TextDecoder("utf-8", {
    fatal: true,
  });
  #isAscii = true;
  /** The last three bytes. */
  #tail: number[] = [];
  /** The number of line feeds seen. The count is exact only up to 2. */
  #lineFeeds = 0;

  add(chunk: Uint8Array): void {
    this.#tail = [...this.#tail, ...chunk.subarray(-3)].slice(-3);
    const first = chunk.indexOf(LINE_FEED);
    if (first >= 0) this.#lineFeeds += chunk.includes(LINE_FEED, first + 1) ? 2 : 1;
    this.#isAscii &&= isAscii(chunk);
    try {
      if (!this.#isAscii) this.#decoder?.decode(chunk, { stream: true });
    } catch {
      this.#decoder = undefined;
    }
  }

  get isNonAsciiUtf8(): boolean {
    return !this.#isAscii && this.#decoder !== undefined;
  }

  /**
   * An appended LF changes the records only in UTF-16, where it makes the length odd, and in a file
   * that has no other LF. Removing a real LF in those cases is harmless, unless it ends an empty
   * line or follows a CR.
   */
  isLineFeedAppended(total: number): boolean {
    const [beforePrevious, previous] = this.#tail.length === 3 ? this.#tail : [];
    if (total <= 1) return false;
    if (this.#lineFeeds === 1) return true;
    const endsWithUtf16Return = beforePrevious === 0 && previous === RETURN;
    const endsLine = previous === LINE_FEED || previous === RETURN || previous === undefined;
    return total % 2 === 1 && (!endsLine || endsWithUtf16Return);
  }
}
