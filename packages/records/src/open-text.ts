import { type Begun, begun, type ByteSource, chunksOf, chunkSource } from "./byte-source.ts";
import { RecordsError } from "./records-error.ts";
import { type Compression, compressionOf, unpacked } from "./unpack.ts";

export interface TextOptions {
  /** What it is packed with. @default "auto": what the first bytes say */
  readonly compression?: "auto" | Compression | undefined;
  /**
   * How letters are written, by any name that `TextDecoder` knows: "windows-1252", "utf-16le",
   * "shift_jis". @default what a byte-order mark says, else UTF-8
   */
  readonly encoding?: string | undefined;
  /**
   * Whether bytes come as they are made, by a pipe or a socket: then all is told from what is there once
   * there is a line. @default false
   */
  readonly isLive?: boolean | undefined;
}

/** Text from its beginning: UTF-8, without a byte-order mark. */
export interface OpenedText {
  readonly source: ByteSource;
  /** Its first bytes, at most `HEAD_BYTES`, which `source` begins with. */
  readonly head: Uint8Array;
  /** There is no more text than that. */
  readonly isWhole: boolean;
  readonly compression: Compression;
  /** As `TextDecoder` names it. */
  readonly encoding: string;
  /** A lone carriage return where there is no line feed. */
  readonly lineEnd: "\n" | "\r";
  /**
   * Where the text begins in its file, behind the mark; undefined when it was unpacked or decoded, so
   * that it can be read only from its beginning.
   */
  readonly start: number | undefined;
}

/** As much is looked at to tell how a text is written. */
export const HEAD_BYTES: number = 64 * 1_024;

/**
 * Opens what people have as text: unpacked, decoded, without its byte-order mark. The source that is
 * returned closes `bytes`; if this throws, they are left open.
 *
 * @throws {RecordsError} `invalid-input` for what is no text, named by its first bytes; `invalid-option`
 *   for an encoding that nobody knows.
 */
export async function openText(bytes: ByteSource, options: TextOptions = {}): Promise<OpenedText> {
  const { compression: wanted = "auto", isLive } = options;
  const begin = (source: ByteSource): Promise<Begun> => begun(source, HEAD_BYTES, isLive);
  let { head, isWhole, source } = await begin(bytes);
  const compression = wanted === "auto" ? compressionOf(head) : wanted;
  if (wanted === "auto") refuseBinary(head);
  if (compression !== "none") {
    ({ head, isWhole, source } = await begin(unpacked(source, compression)));
  }
  const { encoding, mark } = encodingOf(head, options.encoding);
  // What was looked at is there at once.
  if (mark > 0) void source.read(new Uint8Array(mark));
  head = head.subarray(mark);
  if (encoding !== "utf-8") {
    ({ head, isWhole, source } = await begin(chunkSource(decoded(source, encoding))));
  }
  const lineEnd = head.includes(RETURN) && !head.includes(LINE_FEED) ? "\r" : "\n";
  const start = compression === "none" && encoding === "utf-8" ? mark : undefined;
  return { source, head, isWhole, compression, encoding, lineEnd, start };
}

/**
 * @throws {RecordsError} `invalid-option`
 *
 * @internal
 */
export function checkTextOptions({ encoding }: TextOptions): void {
  if (encoding !== undefined) decoderOf(encoding);
}

/** Whether a file can be read from any place, as its text is what its bytes are. `head`: 16 bytes at least. */
export function isPlainText(
  head: Uint8Array,
  { compression, encoding }: TextOptions = {},
): boolean {
  const isPacked = compression && compression !== "auto" ? compression : compressionOf(head);
  return isPacked === "none" && encodingOf(head, encoding).encoding === "utf-8";
}

const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/** So many bytes tell UTF-16 that has no mark. */
const ZEROS_BYTES = 16;

/** Of byte-order marks, and of UTF-16 without one: every other byte of its ASCII is 0. */
function encodingOf(
  head: Uint8Array,
  wanted: string | undefined,
): { readonly encoding: string; readonly mark: number } {
  const [first, second, third] = head;
  if (first === 0xef && second === 0xbb && third === 0xbf) return { encoding: "utf-8", mark: 3 };
  if (first === 0xff && second === 0xfe) return { encoding: "utf-16le", mark: 2 };
  if (first === 0xfe && second === 0xff) return { encoding: "utf-16be", mark: 2 };
  if (wanted !== undefined) return { encoding: decoderOf(wanted).encoding, mark: 0 };
  const [even, odd] = [0, 1].map((from) =>
    head.subarray(0, ZEROS_BYTES).filter((byte, at) => at % 2 === from && byte === 0),
  );
  const isHalfZero = head.length >= ZEROS_BYTES && even!.length + odd!.length === ZEROS_BYTES / 2;
  if (isHalfZero && even!.length === 0) return { encoding: "utf-16le", mark: 0 };
  if (isHalfZero && odd!.length === 0) return { encoding: "utf-16be", mark: 0 };
  return { encoding: "utf-8", mark: 0 };
}

function decoderOf(encoding: string): InstanceType<typeof TextDecoder> {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  } catch (cause) {
    const message = `encoding is ${JSON.stringify(encoding)}, which TextDecoder does not know`;
    throw new RecordsError("invalid-option", message, { cause });
  }
}

const CHUNK_BYTES = 256 * 1_024;

async function* decoded(source: ByteSource, encoding: string): AsyncGenerator<Uint8Array> {
  const decoder = decoderOf(encoding);
  let offset = 0;
  try {
    for await (const chunk of chunksOf(source, CHUNK_BYTES)) {
      const text = Buffer.from(decoder.decode(chunk, { stream: true }));
      offset += text.length;
      yield text;
    }
    yield Buffer.from(decoder.decode());
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    const message = `the text is not ${encoding}`;
    throw new RecordsError("invalid-input", message, { cause, place: { offset } });
  }
}

/** Formats that are no text, by how they begin; what people took for text, or for gzip. */
const BINARIES: readonly (readonly [beginning: string, name: string])[] = [
  ["PK\x03\x04", "a ZIP archive or an Excel workbook: unpack it, or save the sheet as CSV"],
  ["\xd0\xcf\x11\xe0", "an old Excel workbook: save the sheet as CSV"],
  ["BZh91AY&SY", "packed with bzip2: unpack it first"],
  ["\xfd7zXZ", "packed with xz: unpack it first"],
  ["7z\xbc\xaf", "a 7z archive: unpack it first"],
  ["\x04\x22\x4d\x18", "packed with LZ4: unpack it first"],
  ["%PDF-", "a PDF"],
  ["PAR1\x15", "a Parquet file"],
  ["ORC\x01", "an ORC file"],
  ["Obj\x01", "an Avro file"],
  ["SQLite format 3\0", "an SQLite database"],
];

function refuseBinary(head: Uint8Array): void {
  const beginning = Buffer.from(head.subarray(0, 16)).toString("latin1");
  const binary = BINARIES.find(([bytes]) => beginning.startsWith(bytes));
  if (binary) throw new RecordsError("invalid-input", `it is no text but ${binary[1]}`);
}
