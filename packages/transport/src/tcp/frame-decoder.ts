import { TransportError } from "../transport-error.ts";
import { HEADER_BYTES } from "./frame-header.ts";

/**
 * After this many frames of one `push`, the rest of the chunk is returned without a copy. The copy
 * protects it from a handler that transfers its payload's `ArrayBuffer`, but with so many payloads
 * in one buffer, such a handler would destroy other messages anyway.
 */
const SHARED_FRAMES = 32;

export type FrameListener = (kind: number, number: number, id: number, payload: Uint8Array) => void;

/**
 * Splits a byte stream into frames. A payload within one chunk is emitted as a view of that chunk.
 * A payload that spans chunks is copied once.
 */
export class FrameDecoder {
  readonly #maxPayloadBytes: number;
  readonly #onFrame: FrameListener;
  readonly #header = new Uint8Array(HEADER_BYTES);
  /** Bytes of the incomplete frame's header that have arrived. 0 between frames. */
  #headerBytes = 0;
  /** The incomplete frame's payload, once its header is complete. `#payloadBytes` are filled. */
  #payload: Uint8Array | undefined;
  #payloadBytes = 0;
  /** Whether the last `push` returned a rest. If that is now empty, its buffer was transferred. */
  #hasRest = false;

  constructor(maxPayloadBytes: number, onFrame: FrameListener) {
    this.#maxPayloadBytes = maxPayloadBytes;
    this.#onFrame = onFrame;
  }

  /** The kind of the frame whose payload has partly arrived, if any. */
  get incompleteKind(): number | undefined {
    return this.#payload && this.#header[4];
  }

  /**
   * Adds a chunk and emits each frame that it completes. The chunk must not be modified afterwards.
   * If `mustYield` is true between two frames, returns the rest, which must be pushed next.
   *
   * @throws {TransportError} `protocol-violation`. The decoder cannot be used after that.
   */
  push(chunk: Uint8Array, mustYield?: () => boolean): Uint8Array | undefined {
    const { buffer, byteOffset, length: size } = chunk;
    if (this.#hasRest && size === 0) throw transferred();
    this.#hasRest = false;
    let at = this.#headerBytes > 0 ? this.#resume(chunk) : 0;
    for (let frames = at > 0 ? 1 : 0; chunk.length - at >= HEADER_BYTES; frames++) {
      if (frames > 0 && mustYield?.()) {
        this.#hasRest = true;
        // A handler may transfer the chunk's buffer while the rest waits.
        return frames < SHARED_FRAMES ? new Uint8Array(chunk.subarray(at)) : chunk.subarray(at);
      }
      const start = at + HEADER_BYTES;
      const length = this.#payloadLength(chunk, at);
      if (chunk.length - start < length) break;
      // `subarray` would return a Buffer, whose `slice` does not copy as a Uint8Array's does.
      const payload = new Uint8Array(buffer, byteOffset + start, length);
      this.#emit(chunk, at, payload);
      at = start + length;
    }
    if (at === size) return undefined;
    // Transferring a buffer sets the length of all its views to 0.
    if (chunk.length === 0) throw transferred();
    this.#collect(chunk, at);
    return undefined;
  }

  /** Continues the frame that earlier chunks started. Returns the offset of the next frame. */
  #resume(chunk: Uint8Array): number {
    const at = this.#collect(chunk, 0);
    if (!this.#payload || this.#payloadBytes < this.#payload.length) return at;
    const payload = this.#payload;
    this.#headerBytes = 0;
    this.#payload = undefined;
    this.#emit(this.#header, 0, payload);
    return at;
  }

  /** Copies the bytes that belong to the incomplete frame. Returns the offset after them. */
  #collect(chunk: Uint8Array, from: number): number {
    let at = from;
    if (!this.#payload) {
      const missing = HEADER_BYTES - this.#headerBytes;
      const part = chunk.subarray(at, at + missing);
      this.#header.set(part, this.#headerBytes);
      this.#headerBytes += part.length;
      at += part.length;
      if (this.#headerBytes < HEADER_BYTES) return at;
      this.#payload = new Uint8Array(this.#payloadLength(this.#header, 0));
      this.#payloadBytes = 0;
    }
    const part = chunk.subarray(at, at + this.#payload.length - this.#payloadBytes);
    this.#payload.set(part, this.#payloadBytes);
    this.#payloadBytes += part.length;
    return at + part.length;
  }

  #payloadLength(bytes: Uint8Array, at: number): number {
    const length = uint32(bytes, at);
    if (length <= this.#maxPayloadBytes) return length;
    const message = `received a frame of ${length} bytes, but maxMessageBytes is ${this.#maxPayloadBytes}`;
    throw new TransportError("protocol-violation", message);
  }

  #emit(header: Uint8Array, at: number, payload: Uint8Array): void {
    const kind = header[at + 4] as number;
    const number = (header[at + 6] as number) | ((header[at + 7] as number) << 8);
    this.#onFrame(kind, number, uint32(header, at + 8), payload);
  }
}

function transferred(): TransportError {
  const message = "a handler transferred a buffer that holds other messages; transfer a copy";
  return new TransportError("protocol-violation", message);
}

function uint32(bytes: Uint8Array, at: number): number {
  const high = (bytes[at + 3] as number) << 24;
  const rest = ((bytes[at + 2] as number) << 16) | ((bytes[at + 1] as number) << 8);
  return (high | rest | (bytes[at] as number)) >>> 0;
}
