import type { Readable, Writable } from "node:stream";
import { isUint8Array } from "node:util/types";

type Chunks = Iterable<unknown> | AsyncIterable<unknown>;

/** Whether undici can send the same body object more than once. */
export function isReusable(
  body: unknown,
): body is null | undefined | string | ArrayBuffer | ArrayBufferView {
  return (
    body === null ||
    body === undefined ||
    typeof body === "string" ||
    body instanceof ArrayBuffer ||
    ArrayBuffer.isView(body)
  );
}

/**
 * A request body that can be read only once. Copies its chunks as they are sent, so that a small
 * body can be sent again, and tells the body's own errors and delays from those of the endpoint.
 */
export class StreamedBody {
  /** The caller's body, if it is a Node.js stream. */
  readonly stream: Readable | undefined;
  readonly #source: unknown;
  readonly #maxBytes: number;
  /** Undefined once the copy is complete or has been given up. */
  #chunks: Buffer[] | undefined;
  #bytes = 0;
  #copy: Buffer | undefined;
  #hasFailed = false;
  #isAwaitingChunk = false;

  /** @param maxBytes The largest body to copy. With 0, none is copied. */
  constructor(body: object, maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.#chunks = maxBytes > 0 ? [] : undefined;
    this.stream = isStream(body) ? body : undefined;
    if (this.stream) this.#observe(this.stream);
    this.#source = !this.stream && isChunks(body) ? this.#iterate(body) : body;
  }

  /** The body for the next attempt. */
  get content(): unknown {
    return this.#copy ?? this.#source;
  }

  get isCopied(): boolean {
    return this.#copy !== undefined;
  }

  /** Whether the upload is waiting for the caller's next chunk, and not for the endpoint. */
  get isAwaitingCaller(): boolean {
    const { stream } = this;
    if (!stream) return this.#isAwaitingChunk;
    return stream.readableFlowing === true && !stream.readableEnded;
  }

  /** Whether the body itself has failed, rather than the connection that it was sent on. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Frees the copy and stops copying. */
  release(): void {
    this.#chunks = undefined;
    this.#copy = undefined;
  }

  #observe(stream: Readable): void {
    const onBroken = (): void => {
      if (!stream.readableEnded && !hasLostDestination(stream)) this.#hasFailed = true;
    };
    stream.on("error", onBroken).on("close", onBroken);
    if (stream.destroyed) onBroken();
    if (!this.#chunks) return;
    // Unlike `on`, this does not start the flow.
    stream.prependListener("data", (chunk) => this.#record(chunk));
    stream.once("end", () => this.#complete());
  }

  async *#iterate(chunks: Chunks): AsyncGenerator {
    try {
      this.#isAwaitingChunk = true;
      for await (const chunk of chunks) {
        this.#isAwaitingChunk = false;
        this.#record(chunk);
        yield chunk;
        this.#isAwaitingChunk = true;
      }
      this.#complete();
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    } finally {
      this.#isAwaitingChunk = false;
    }
  }

  #record(chunk: unknown): void {
    if (!this.#chunks) return;
    if (typeof chunk !== "string" && !isUint8Array(chunk)) return this.release();
    this.#bytes += Buffer.byteLength(chunk);
    if (this.#bytes > this.#maxBytes) this.release();
    // A copy, because the caller may reuse its buffer.
    else if (chunk.length > 0) this.#chunks.push(Buffer.from(chunk));
  }

  #complete(): void {
    if (this.#chunks) this.#copy = Buffer.concat(this.#chunks);
    this.#chunks = undefined;
  }
}

/**
 * Over HTTP/2, undici pipes the body. A reset then destroys the body before undici reports the
 * endpoint's error. There is no public way to find a stream's destinations.
 */
function hasLostDestination(stream: Readable): boolean {
  const state = Reflect.get(stream, "_readableState") as { readonly pipes?: unknown } | undefined;
  return Array.isArray(state?.pipes) && state.pipes.some(({ destroyed }: Writable) => destroyed);
}

/** The same test as undici's. */
function isStream(body: object): body is Readable {
  const { pipe, on } = body as Partial<Readable>;
  return typeof pipe === "function" && typeof on === "function";
}

/** `FormData` is iterable too, but undici encodes it. */
function isChunks(body: object): body is Chunks {
  const members = body as Record<symbol, unknown>;
  const iterate = members[Symbol.asyncIterator] ?? members[Symbol.iterator];
  return typeof iterate === "function" && members[Symbol.toStringTag] !== "FormData";
}
