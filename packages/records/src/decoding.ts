import type { ByteSource } from "./byte-source.ts";
import { RecordsError } from "./records-error.ts";

/** A line start in a file that is not UTF-8, from which decoding can resume. */
export interface DecodingAnchor {
  /** Offset in the decoded text, in bytes of UTF-8. */
  readonly at: number;
  /** Offset in the file, in bytes. */
  readonly fileAt: number;
}

type Decoder = InstanceType<typeof TextDecoder>;

/** @throws {RecordsError} `invalid-option` if `TextDecoder` does not support the encoding. */
export function createDecoder(encoding: string): Decoder {
  try {
    const decoder = new TextDecoder(encoding, { ignoreBOM: true });
    // The Encoding Standard decodes GBK as GB18030, so the two share one name from here on.
    return decoder.encoding === "gbk" ? createDecoder("gb18030") : decoder;
  } catch (cause) {
    const message =
      `unknown encoding ${JSON.stringify(encoding)}; use a name that TextDecoder supports, ` +
      'such as "gb18030", "windows-1252" or "utf-16le"';
    throw new RecordsError("invalid-option", message, { cause });
  }
}

const READ_BYTES = 256 * 1_024;
/** A longer incomplete line is decoded before its end arrives, which bounds memory. */
const MAX_HELD_BYTES = 64 * 1_024;
/** Bytes of such a line that are still held back. Node.js can throw on a very short input. */
const MIN_HELD_BYTES = 16;
const MAX_ANCHORS = 16;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/** Stands for a decoding error. It is not valid UTF-8, and is as long as U+FFFD, which it replaces. */
const MARKER = Buffer.of(0xff, 0xff, 0xff);

/** U+FFFD in the encodings that have it. In the input it is a character, not a decoding error. */
const REPLACEMENT_CHARACTER: Readonly<Record<string, Buffer>> = {
  "utf-16le": Buffer.of(0xfd, 0xff),
  "utf-16be": Buffer.of(0xff, 0xfd),
  gb18030: Buffer.of(0x84, 0x31, 0xa4, 0x37),
};

/** Node's decoders for these encodings turn some invalid bytes into C1 control characters. */
const LENIENT_ENCODINGS: readonly string[] = ["euc-kr", "euc-jp", "big5"];

/**
 * Converts text in another encoding to UTF-8, line by line. Invalid bytes become a marker that is
 * not valid UTF-8 either, so that only the record that contains them is rejected.
 */
export class DecodingSource implements ByteSource {
  readonly #source: ByteSource;
  readonly #decoder: Decoder;
  readonly #canGrow: boolean;
  /** Bytes per code unit. */
  readonly #unit: number;
  readonly #input = Buffer.allocUnsafe(READ_BYTES);
  readonly #anchors: DecodingAnchor[];
  /** Undecoded bytes after the last line end. */
  #held: Buffer = Buffer.alloc(0);
  #output: Buffer = Buffer.alloc(0);
  /** The end of the bytes decoded so far. */
  #end: DecodingAnchor;

  /**
   * @param start The position of the first byte of `source`.
   * @param canGrow Whether more bytes may follow the end of `source`. If so, the last line stays
   *   undecoded until its line end arrives or `flush` is called.
   */
  constructor(source: ByteSource, encoding: string, start: DecodingAnchor, canGrow: boolean) {
    this.#source = source;
    this.#decoder = createDecoder(encoding);
    this.#canGrow = canGrow;
    this.#unit = encoding.startsWith("utf-16") ? 2 : 1;
    this.#anchors = [start];
    this.#end = start;
  }

  /** Whether an incomplete line is held back. */
  get isInLine(): boolean {
    return this.#held.length > 0;
  }

  /** Returns the latest known anchor at or before an offset in the decoded text. */
  anchorBefore(at: number): DecodingAnchor | undefined {
    return this.#anchors.findLast((anchor) => anchor.at <= at);
  }

  async read(into: Uint8Array): Promise<number> {
    while (this.#output.length === 0) {
      const count = await this.#source.read(this.#input);
      if (count === 0 && (this.#canGrow || !this.isInLine)) return 0;
      this.#output = count === 0 ? this.flush() : this.#push(this.#input.subarray(0, count));
    }
    const count = this.#output.copy(into);
    this.#output = this.#output.subarray(count);
    return count;
  }

  /** Decodes the incomplete last line, for a file that has ended. */
  flush(): Buffer {
    const line = this.#take(this.#held.length);
    const incomplete = this.#encode(this.#decoder.decode());
    this.#end = { ...this.#end, at: this.#end.at + incomplete.length };
    return Buffer.concat([line, incomplete]);
  }

  close(): void {
    this.#source.close();
  }

  #push(bytes: Buffer): Buffer {
    this.#held = Buffer.concat([this.#held, bytes]);
    const whole = this.#held.length - (this.#held.length % this.#unit);
    const lines = this.#lastLineStart(whole);
    if (lines === 0) return this.#take(whole > MAX_HELD_BYTES ? whole - MIN_HELD_BYTES : 0);
    const output = this.#take(lines);
    if (this.#anchors.push(this.#end) > MAX_ANCHORS) this.#anchors.shift();
    return output;
  }

  /** In no supported encoding is the code unit of a line end part of another character. */
  #lastLineStart(end: number): number {
    const held = this.#held;
    if (this.#unit === 1)
      return Math.max(held.lastIndexOf(LINE_FEED), held.lastIndexOf(RETURN)) + 1;
    const low = this.#decoder.encoding === "utf-16le" ? 0 : 1;
    for (let at = end - 2; at >= 0; at -= 2) {
      const byte = held[at + low];
      if ((byte === LINE_FEED || byte === RETURN) && held[at + 1 - low] === 0) return at + 2;
    }
    return 0;
  }

  /**
   * Decodes the first `count` held bytes. The decoder reports an error as U+FFFD, so the bytes are
   * split after each U+FFFD that the input itself contains, to keep it from becoming a marker.
   */
  #take(count: number): Buffer {
    const bytes = this.#held.subarray(0, count);
    this.#held = this.#held.subarray(count);
    const parts: Buffer[] = [];
    const replacement = REPLACEMENT_CHARACTER[this.#decoder.encoding];
    let from = 0;
    if (replacement) {
      for (let at = bytes.indexOf(replacement); at >= 0; at = bytes.indexOf(replacement, at + 1)) {
        if (at % this.#unit !== 0) continue;
        const end = at + replacement.length;
        const text = this.#decode(bytes.subarray(from, end));
        if (text.endsWith("\ufffd"))
          parts.push(this.#encode(text.slice(0, -1)), Buffer.from("\ufffd"));
        else parts.push(this.#encode(text));
        from = end;
      }
    }
    const rest = this.#encode(this.#decode(bytes.subarray(from)));
    const output = parts.length === 0 ? rest : Buffer.concat([...parts, rest]);
    this.#end = { at: this.#end.at + output.length, fileAt: this.#end.fileAt + count };
    return output;
  }

  #decode(bytes: Buffer): string {
    const text = this.#decoder.decode(bytes, { stream: true });
    const isLenient = LENIENT_ENCODINGS.includes(this.#decoder.encoding);
    return isLenient ? text.replaceAll(/[\u0080-\u009f]/g, "\ufffd") : text;
  }

  /** Encodes decoded text as UTF-8, with a marker for each decoding error. */
  #encode(text: string): Buffer {
    const bytes = Buffer.from(text);
    if (!text.includes("\ufffd")) return bytes;
    for (let at = bytes.indexOf("\ufffd"); at >= 0; at = bytes.indexOf("\ufffd", at + 1)) {
      bytes.set(MARKER, at);
    }
    return bytes;
  }
}
