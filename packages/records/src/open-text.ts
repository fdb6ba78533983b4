import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { isSignatureIncomplete, rejectBinaryData } from "./binary.ts";
import type { ByteSource } from "./byte-source.ts";
import { createDecoder, DecodingSource } from "./decoding.ts";
import { jsonArrayText } from "./json/json-array.ts";
import { type Arrival, IncompleteHead, Lookahead } from "./lookahead.ts";
import { validate } from "./records-error.ts";
import { afterHole, type Compression, compressionOf, smallGzip, unpacked } from "./unpack.ts";

export interface TextOptions {
  /**
   * Compression of the input. An explicit `"none"` also turns off the check for binary data.
   *
   * @default "auto", which detects gzip and zstd from the first bytes
   */
  readonly compression?: "auto" | Compression | undefined;
  /**
   * Character encoding, by any name that `TextDecoder` supports: `"gb18030"`, `"windows-1252"`,
   * `"shift_jis"`. A byte-order mark in the input takes precedence.
   *
   * @default UTF-8, or UTF-16 if detected
   */
  readonly encoding?: string | undefined;
  /**
   * Whether the bytes come from a pipe or socket. If so, opening reads only as far as it must. The
   * records are the same either way.
   *
   * @default false
   */
  readonly isLive?: boolean | undefined;
}

/** Options for `openText`. */
export interface OpenTextOptions extends TextOptions {
  /**
   * Whether the text is one JSON array, which is then converted to one line per element.
   *
   * @internal
   */
  readonly isJsonArray?: boolean | undefined;
}

export const TEXT_OPTION_RULES: OptionRules<Omit<TextOptions, "isLive">> = {
  compression: is.oneOf("auto", "none", "gzip", "zstd"),
  encoding: is.nonEmptyString,
};

/** An input that has been decompressed and decoded to UTF-8 without a byte-order mark. */
export interface OpenedText {
  /** The text from its start. */
  readonly source: ByteSource;
  /** The first bytes of `source`, at most 64 KiB. */
  readonly head: Uint8Array;
  /** Whether `head` is the entire text. */
  readonly isWhole: boolean;
  readonly compression: Compression;
  /** The canonical name of the input's encoding. */
  readonly encoding: string;
  /**
   * CR if `head` has a CR and no LF, or if its first line end is a CR between two JSON objects. For
   * CSV, use the `lineEnd` that `openCsv` returns.
   */
  readonly lineEnd: "\n" | "\r";
  /**
   * Offset of the text in its file, after the byte-order mark. Undefined if the text was
   * decompressed or decoded, in which case it can only be read from its start.
   */
  readonly start: number | undefined;
  /** Whether the lines of `source` are not those of the input, so their numbers mean nothing. */
  readonly hasSyntheticLines?: boolean;
  /** @internal */
  readonly arrival?: Arrival | undefined;
  /**
   * The decoder underneath `source`, if the input is not UTF-8.
   *
   * @internal
   */
  readonly decoder?: DecodingSource | undefined;
}

/** The most bytes that are inspected to detect the encoding and the line ends. */
export const HEAD_BYTES: number = 64 * 1_024;

/**
 * Opens an input as text: decompresses it, decodes it and removes its byte-order mark. Closing the
 * returned source closes `bytes`. If this function throws, `bytes` stays open.
 *
 * @throws {RecordsError} `invalid-input` for binary data, or `invalid-option` for an unknown encoding.
 */
export async function openText(
  bytes: ByteSource,
  options: OpenTextOptions = {},
): Promise<OpenedText> {
  checkTextOptions(options);
  return openArrivingText(bytes, options, options.isLive ? "live" : "complete");
}

/**
 * Same as `openText`, also for growing files. Every decision depends only on bytes that a live
 * input waits for, so chunk boundaries cannot change it.
 *
 * @throws {IncompleteHead} if a growing file has no complete line yet.
 */
export async function openArrivingText(
  bytes: ByteSource,
  options: OpenTextOptions,
  inputArrival: Arrival,
): Promise<OpenedText> {
  const { compression: specified = "auto" } = options;
  const detectCompression = (head: Buffer): Compression =>
    specified === "auto" ? compressionOf(head) : specified;
  const isEnough = (head: Buffer): boolean =>
    hasLineFeed(head) &&
    !isSignatureIncomplete(head) &&
    (options.encoding !== undefined || canDetectUtf16(head));

  // A JSON array cannot be appended to, so it is read once its file has stopped growing.
  if (options.isJsonArray && inputArrival === "growing") throw new IncompleteHead();
  let arrival = options.isJsonArray && inputArrival === "quiet" ? "complete" : inputArrival;
  let text = await peek(
    bytes,
    arrival,
    (head) => detectCompression(head) !== "none" || isEnough(head),
  );
  const compression = detectCompression(text.head);
  if (compression !== "none") {
    // A decompressor cannot continue after the end of its input.
    if (arrival !== "live") arrival = "complete";
    const small = compression === "gzip" ? smallGzip(text) : undefined;
    text = await peek(afterHole(small ?? unpacked(text, compression)), arrival, isEnough);
  }

  const { encoding, markBytes } = detectEncoding(text.head, options.encoding);
  text.discard(markBytes);
  let head = text.head.subarray(markBytes);
  let decoder: DecodingSource | undefined;
  if (encoding !== "utf-8") {
    const canGrow = arrival === "growing" || arrival === "quiet";
    decoder = new DecodingSource(text, encoding, { at: 0, fileAt: markBytes }, canGrow);
    text = await peek(decoder, arrival, hasLineFeed);
    head = text.head;
  }
  if (specified !== "none") rejectBinaryData(head);
  const opened: OpenedText = {
    source: text,
    head,
    isWhole: text.isAtEnd,
    compression,
    encoding,
    lineEnd: detectLineEnd(head),
    start: compression === "none" && !decoder ? markBytes : undefined,
    arrival: arrival === "complete" ? undefined : arrival,
    decoder,
  };
  return options.isJsonArray ? jsonArrayText(opened) : opened;
}

/**
 * Validates `compression` and `encoding`, and ignores other keys.
 *
 * @throws {RecordsError} `invalid-option`
 */
export function checkTextOptions({ compression, encoding }: TextOptions): void {
  validate.options("openText", { compression, encoding }, TEXT_OPTION_RULES);
  if (encoding !== undefined) createDecoder(encoding);
}

/**
 * Whether a file is uncompressed UTF-8, and can therefore be read from any offset.
 *
 * @param head At least the first 16 bytes of the file, or all of a shorter one.
 */
export function isPlainText(
  head: Uint8Array,
  { compression = "auto", encoding, isJsonArray }: OpenTextOptions = {},
): boolean {
  if (isJsonArray) return false;
  const actual = compression === "auto" ? compressionOf(head) : compression;
  return actual === "none" && detectEncoding(head, encoding).encoding === "utf-8";
}

const LINE_FEED = 0x0a;
const RETURN = 0x0d;

async function peek(
  source: ByteSource,
  arrival: Arrival,
  isEnough: (head: Buffer) => boolean,
): Promise<Lookahead> {
  const lookahead = new Lookahead(source);
  await lookahead.fill(HEAD_BYTES, arrival === "live" ? isEnough : undefined);
  const { head, isAtEnd } = lookahead;
  if (!isAtEnd || isEnough(head) || arrival === "complete" || arrival === "live") return lookahead;
  // A CR at the very end may still become a CR LF.
  if (arrival === "quiet" && /\n|\r[^\r]/.test(head.toString("latin1"))) return lookahead;
  throw new IncompleteHead();
}

function hasLineFeed(head: Buffer): boolean {
  return head.includes(LINE_FEED);
}

function detectLineEnd(head: Buffer): "\n" | "\r" {
  const firstReturn = head.indexOf(RETURN);
  const firstLineFeed = head.indexOf(LINE_FEED);
  if (firstReturn < 0) return "\n";
  if (firstLineFeed < 0) return "\r";
  // A CR inside a line of plain text belongs to it, as in a progress bar. Between two JSON objects
  // it can only be a line end.
  const around = head.toString("latin1", firstReturn - 1, firstReturn + 2);
  return firstReturn < firstLineFeed && around === "}\r{" ? "\r" : "\n";
}

/** Bytes that are inspected to recognize UTF-16 without a byte-order mark. */
const UTF16_SAMPLE_BYTES = 16;

function canDetectUtf16(head: Buffer): boolean {
  return head.length >= (head[0] === 0 || head[1] === 0 ? UTF16_SAMPLE_BYTES : 2);
}

function detectEncoding(
  head: Uint8Array,
  specified: string | undefined,
): { readonly encoding: string; readonly markBytes: number } {
  const [first, second, third] = head;
  if (first === 0xef && second === 0xbb && third === 0xbf) {
    return { encoding: "utf-8", markBytes: 3 };
  }
  if (first === 0xff && second === 0xfe) return { encoding: "utf-16le", markBytes: 2 };
  if (first === 0xfe && second === 0xff) return { encoding: "utf-16be", markBytes: 2 };
  if (specified !== undefined) return { encoding: createDecoder(specified).encoding, markBytes: 0 };
  // In UTF-16, every other byte of ASCII text is zero.
  const sample = head.subarray(0, UTF16_SAMPLE_BYTES);
  const hasZerosAt = (parity: number): boolean =>
    sample.length >= 4 && sample.every((byte, at) => (byte === 0) === (at % 2 === parity));
  if (hasZerosAt(1)) return { encoding: "utf-16le", markBytes: 0 };
  return { encoding: hasZerosAt(0) ? "utf-16be" : "utf-8", markBytes: 0 };
}
