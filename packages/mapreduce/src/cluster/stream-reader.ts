import { type Clock, type Timer } from "@quorate/runtime";
import type { Rule } from "@quorate/runtime/options/internal";
import type { TransportStream } from "@quorate/transport";
import { decode, encode } from "./json-bytes.ts";

/** A stream ended early or carried corrupt data. */
export class BrokenStreamError extends Error {
  override readonly name = "BrokenStreamError";
}

/** Reads exact byte counts from a stream, and resets the stream if it is idle for too long. */
export class StreamReader {
  readonly #stream: TransportStream;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #rest: Uint8Array = new Uint8Array();

  constructor(stream: TransportStream, clock: Clock, timeoutMs: number) {
    this.#stream = stream;
    this.#chunks = stream[Symbol.asyncIterator]();
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** Yields the next `count` bytes as they arrive. Throws if the stream ends first. */
  async *read(count: number): AsyncGenerator<Uint8Array> {
    for (let left = count; left > 0;) {
      if (this.#rest.length === 0) this.#rest = await this.#next();
      const piece = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }

  /** Reads a length-prefixed JSON value. Throws if it exceeds `maxBytes` or `rule` rejects it. */
  async readValue(maxBytes: number, rule: Rule): Promise<unknown> {
    const head = await this.#take(4);
    const length = new DataView(head.buffer).getUint32(0);
    if (length > maxBytes)
      throw new BrokenStreamError(`a message of ${length} bytes exceeds the limit of ${maxBytes}`);
    return decode(await this.#take(length), rule);
  }

  async #take(count: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(count);
    let at = 0;
    for await (const piece of this.read(count)) {
      bytes.set(piece, at);
      at += piece.length;
    }
    return bytes;
  }

  async #next(): Promise<Uint8Array> {
    const timeout: Timer = this.#clock.setTimer(this.#timeoutMs, () => {
      this.#stream.reset(`no data received for ${this.#timeoutMs} ms`);
    });
    try {
      const { done, value } = await this.#chunks.next();
      if (done) throw new BrokenStreamError("the stream ended early");
      return value;
    } finally {
      timeout.cancel();
    }
  }
}

/** Encodes a value for `readValue`. */
export function encodeWithLength(value: object): Uint8Array {
  const text = encode(value);
  const bytes = new Uint8Array(4 + text.length);
  new DataView(bytes.buffer).setUint32(0, text.length);
  bytes.set(text, 4);
  return bytes;
}
