import { messageOf } from "@quorate/runtime/options";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import { PAYLOAD, validate } from "../validate.ts";
import { encodeReason, failureNumber } from "./failure.ts";
import { FRAME, type Link, NO_BYTES } from "./frame.ts";

/** Longer chunks are split into several frames, so that they do not delay messages. */
export const MAX_DATA_BYTES: number = 64 * 1_024;

/** Maximum number of pending `write` calls. Further calls reject with `overloaded`. */
const MAX_WAITING_WRITES = 1_024;

interface Write {
  /** The unsent part of the chunk. Undefined for a call of `end`. */
  rest: Uint8Array | undefined;
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
}

interface Read {
  readonly resolve: (result: IteratorResult<Uint8Array>) => void;
  readonly reject: (reason: unknown) => void;
}

export interface StreamOwner {
  readonly link: Link;
  readonly maxQueuedBytes: number;
  readonly maxDataBytes: number;
  /** Called when no more frames of the stream are expected. */
  remove(id: number): void;
}

/**
 * One side of a stream, with credit-based flow control. It sends only as many bytes as the peer has
 * granted, and grants more as its own reader consumes data. Each side buffers at most one window.
 */
export class WindowedStream implements TransportStream {
  readonly #id: number;
  readonly #owner: StreamOwner;
  readonly #windowBytes: number;
  readonly #writes: Write[] = [];
  readonly #received: Uint8Array[] = [];
  readonly #reads: Read[] = [];
  #credit: number;
  #unread = 0;
  #readSinceCredit = 0;
  #ending = false;
  #sentEnd = false;
  #receivedEnd = false;
  #failure: TransportError | undefined;

  /** Called when no more frames will be sent or received. */
  onClosed: () => void = () => {};

  constructor(id: number, owner: StreamOwner, windowBytes: number, credit: number) {
    this.#id = id;
    this.#owner = owner;
    this.#windowBytes = windowBytes;
    this.#credit = credit;
  }

  write(chunk: Uint8Array): Promise<void> {
    try {
      validate.argument("chunk", chunk, PAYLOAD);
    } catch (error) {
      return Promise.reject(error);
    }
    if (this.#ending) {
      return Promise.reject(new TransportError("stream-reset", "cannot write after end()"));
    }
    return this.#enqueue(chunk);
  }

  end(): Promise<void> {
    if (this.#ending) return Promise.resolve();
    const ended = this.#enqueue(undefined);
    this.#ending = true;
    return ended;
  }

  reset(reason: string): void {
    if (this.#failure || (this.#sentEnd && this.#receivedEnd && this.#unread === 0)) return;
    // This runs in cleanup code and must not throw, so a reason of any type is accepted.
    const message = messageOf(reason ?? "the stream was reset");
    const { link } = this.#owner;
    if (!(this.#sentEnd && this.#receivedEnd)) {
      link.push(FRAME.RESET, failureNumber("stream-reset"), this.#id, encodeReason(message));
    }
    this.fail(new TransportError("stream-reset", message));
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    // There is no `return` method, so the stream stays readable after a loop exits early.
    return { next: () => this.#read() };
  }

  /** Rejects all pending and future reads and writes. Sends nothing to the peer. */
  fail(error: TransportError): void {
    if (this.#failure) return;
    this.#failure = error;
    this.#received.length = 0;
    this.#unread = 0;
    for (const write of this.#writes.splice(0)) write.reject(error);
    for (const read of this.#reads.splice(0)) read.reject(error);
    this.#close();
  }

  /** @throws {TransportError} `protocol-violation` if the peer exceeded its credit. */
  receive(chunk: Uint8Array): void {
    if (
      this.#receivedEnd ||
      this.#unread + this.#readSinceCredit + chunk.length > this.#windowBytes
    ) {
      throw new TransportError("protocol-violation", `stream ${this.#id} exceeded its window`);
    }
    if (chunk.length === 0) return;
    const read = this.#reads.shift();
    if (!read) {
      this.#received.push(chunk);
      this.#unread += chunk.length;
      return;
    }
    this.#consumed(chunk.length);
    read.resolve({ done: false, value: chunk });
  }

  receiveEnd(): void {
    this.#receivedEnd = true;
    for (const read of this.#reads.splice(0)) read.resolve({ done: true, value: undefined });
    this.#closeIfEnded();
  }

  receiveCredit(bytes: number): void {
    this.#credit += bytes;
    this.pump();
  }

  /** Sends pending writes until the credit is used up or the connection's queue is full. */
  pump(): void {
    const { link, maxQueuedBytes, maxDataBytes } = this.#owner;
    for (let write = this.#writes[0]; write; write = this.#writes[0]) {
      while (write.rest && write.rest.length > 0) {
        const length = Math.min(write.rest.length, this.#credit, maxDataBytes);
        if (length === 0 || link.queuedBytes > maxQueuedBytes) return;
        this.#credit -= length;
        link.push(FRAME.DATA, 0, this.#id, write.rest.subarray(0, length));
        write.rest = write.rest.subarray(length);
      }
      this.#writes.shift();
      if (!write.rest) this.#sendEnd();
      write.resolve();
    }
  }

  #enqueue(rest: Uint8Array | undefined): Promise<void> {
    if (this.#failure) return Promise.reject(this.#failure);
    // `end` is exempt, because it is called only once and could not be retried.
    if (rest && this.#writes.length >= MAX_WAITING_WRITES) {
      const message = `${MAX_WAITING_WRITES} writes are already pending on this stream; await each write`;
      return Promise.reject(new TransportError("overloaded", message));
    }
    return new Promise((resolve, reject) => {
      this.#writes.push({ rest, resolve, reject });
      if (this.#writes.length === 1) this.pump();
    });
  }

  #sendEnd(): void {
    this.#sentEnd = true;
    this.#owner.link.push(FRAME.END, 0, this.#id, NO_BYTES);
    this.#closeIfEnded();
  }

  #closeIfEnded(): void {
    if (this.#sentEnd && this.#receivedEnd) this.#close();
  }

  #close(): void {
    this.#owner.remove(this.#id);
    this.onClosed();
  }

  #read(): Promise<IteratorResult<Uint8Array>> {
    const chunk = this.#received.shift();
    if (chunk) {
      this.#unread -= chunk.length;
      this.#consumed(chunk.length);
      return Promise.resolve({ done: false, value: chunk });
    }
    if (this.#failure) return Promise.reject(this.#failure);
    if (this.#receivedEnd) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => this.#reads.push({ resolve, reject }));
  }

  /** Grants credit after half a window was read, which needs fewer frames than one per chunk. */
  #consumed(bytes: number): void {
    this.#readSinceCredit += bytes;
    if (this.#receivedEnd || this.#readSinceCredit * 2 < this.#windowBytes) return;
    const credit = new Uint8Array(4);
    new DataView(credit.buffer).setUint32(0, this.#readSinceCredit, true);
    this.#readSinceCredit = 0;
    this.#owner.link.push(FRAME.CREDIT, 0, this.#id, credit);
  }
}
