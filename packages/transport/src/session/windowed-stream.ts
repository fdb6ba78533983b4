import { messageOf } from "@quorate/runtime/options/internal";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import { PAYLOAD, validate } from "../validate.ts";
import { encodeReason, failureNumber } from "./failure.ts";
import { EMPTY_REPLY, FRAME, type Link, NO_BYTES, NO_READER } from "./frame.ts";
import type { Slice } from "./slice.ts";

/** Maximum number of pending `write` calls. Further calls reject with `overloaded`. */
const MAX_WAITING_WRITES = 1_024;
/** A larger chunk is sent from the caller's buffer, because copying it would block the process. */
const MAX_COPIED_BYTES = 16 * 1_024 * 1_024;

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
  readonly slice: Slice;
  /** Asks for calls of `sendData` when the connection has room. */
  schedule(stream: WindowedStream): void;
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
  /** Bytes that this side may still send. */
  #credit: number;
  /** Bytes in `#received`. */
  #unread = 0;
  /** Bytes that were read but not yet granted again. With `#unread`, at most one window. */
  #readSinceCredit = 0;
  #ending = false;
  #hasSentData = false;
  #sentEnd = false;
  #receivedEnd = false;
  #readFailure: TransportError | undefined;
  #writeFailure: TransportError | undefined;
  #onClosed!: (failure: TransportError | undefined) => void;

  /** Resolves when no more frames will be sent or received, to the error if the stream has failed. */
  readonly closed: Promise<TransportError | undefined> = new Promise(
    (resolve) => (this.#onClosed = resolve),
  );

  /** Called when the handler that accepted this stream has returned, or its promise has resolved. */
  onHandled: () => void = () => {
    if (this.#sentEnd && this.#reads.length === 0) this.sendNoReader();
  };
  /** Whether the peer has reported that nothing reads this side's output. */
  isOutputUnread = false;
  onOutputUnread: (() => void) | undefined;

  constructor(id: number, owner: StreamOwner, windowBytes: number, credit: number) {
    this.#id = id;
    this.#owner = owner;
    this.#windowBytes = windowBytes;
    this.#credit = credit;
  }

  /** Whether input was discarded or cut short. Otherwise it stays readable after a failure. */
  get hasLostInput(): boolean {
    return this.#readFailure !== undefined;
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
    const isClosed = this.#writeFailure !== undefined || (this.#sentEnd && this.#receivedEnd);
    if (isClosed && this.#unread === 0) return;
    // This runs in cleanup code and must not throw, so a reason of any type is accepted.
    const message = messageOf(reason ?? "the stream was reset");
    const { link } = this.#owner;
    if (!isClosed) {
      link.push(FRAME.RESET, failureNumber("stream-reset"), this.#id, encodeReason(message));
    }
    this.fail(new TransportError("stream-reset", message));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const reset = (): void => this.reset("the stream was disposed");
    // After `end`, the stream may close normally. It is reset if the peer sends data instead.
    if (this.#ending) this.#read().then(({ done }) => done || reset(), reset);
    else reset();
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    // There is no `return` method, so the stream stays readable after a loop exits early.
    return { next: () => this.#read() };
  }

  /** Rejects all pending and future reads and writes. Sends nothing to the peer. */
  fail(error: TransportError): void {
    this.#readFailure ??= error;
    this.#received.length = 0;
    this.#unread = 0;
    for (const read of this.#reads.splice(0)) read.reject(error);
    this.#failWrites(error);
  }

  /** Same as `fail`, but data whose end has arrived stays readable. */
  disconnect(error: TransportError): void {
    if (this.#receivedEnd) this.#failWrites(error);
    else this.fail(error);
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
    // A small view would retain the whole buffer that it shares with other frames.
    const value = 2 * chunk.length < chunk.buffer.byteLength ? new Uint8Array(chunk) : chunk;
    const read = this.#reads.shift();
    if (!read) {
      this.#received.push(value);
      this.#unread += chunk.length;
      return;
    }
    this.#consumed(chunk.length);
    read.resolve({ done: false, value });
  }

  receiveEnd(): void {
    this.#receivedEnd = true;
    for (const read of this.#reads.splice(0)) read.resolve({ done: true, value: undefined });
    this.#closeIfEnded();
  }

  receiveCredit(bytes: number): void {
    this.#credit += bytes;
    this.#continueWrites();
  }

  /** Lets the peer end a stream that it only reads. Data that still arrives stays readable. */
  sendNoReader(): void {
    if (this.#receivedEnd || this.#writeFailure) return;
    this.#owner.link.push(FRAME.CREDIT, NO_READER, this.#id, new Uint8Array(4));
  }

  receiveNoReader(): void {
    this.isOutputUnread = true;
    this.onOutputUnread?.();
  }

  /** Whether data is pending, and the peer has granted credit for it. */
  get hasDataToSend(): boolean {
    return this.#writes.length > 0 && this.#credit > 0;
  }

  /** Sends one frame, and returns the size of its payload. Requires `hasDataToSend`. */
  sendData(maxBytes: number): number {
    const write = this.#writes[0]!;
    const data = write.rest!.subarray(0, Math.min(this.#credit, maxBytes));
    write.rest = write.rest!.subarray(data.length);
    this.#credit -= data.length;
    this.#hasSentData = true;
    this.#owner.link.push(FRAME.DATA, 0, this.#id, data);
    this.#finishWrites();
    return data.length;
  }

  #continueWrites(): void {
    this.#finishWrites();
    if (this.hasDataToSend) this.#owner.schedule(this);
  }

  /** Resolves the writes that have nothing left to send. */
  #finishWrites(): void {
    for (let write = this.#writes[0]; write && !write.rest?.length; write = this.#writes[0]) {
      this.#writes.shift();
      if (!write.rest) this.#sendEnd();
      write.resolve();
    }
  }

  #failWrites(error: TransportError): void {
    if (this.#writeFailure) return;
    this.#writeFailure = error;
    for (const write of this.#writes.splice(0)) write.reject(error);
    this.#close();
  }

  #enqueue(rest: Uint8Array | undefined): Promise<void> {
    if (this.#writeFailure) return Promise.reject(this.#writeFailure);
    // `end` is exempt, because it is called only once and could not be retried.
    if (rest && this.#writes.length >= MAX_WAITING_WRITES) {
      const message = `${MAX_WAITING_WRITES} writes are already pending on this stream; await each write`;
      return Promise.reject(new TransportError("overloaded", message));
    }
    return new Promise((resolve, reject) => {
      const write: Write = { rest, resolve, reject };
      if (this.#writes.push(write) === 1) this.#continueWrites();
      // Copying lets the caller reuse its buffer immediately.
      if (write.rest?.length && write.rest.length <= Math.max(this.#credit, MAX_COPIED_BYTES))
        write.rest = new Uint8Array(write.rest);
    });
  }

  #sendEnd(): void {
    this.#sentEnd = true;
    const isEmptyReply = this.#receivedEnd && !this.#hasSentData;
    this.#owner.link.push(FRAME.END, isEmptyReply ? EMPTY_REPLY : 0, this.#id, NO_BYTES);
    this.#closeIfEnded();
  }

  #closeIfEnded(): void {
    if (this.#sentEnd && this.#receivedEnd) this.#close();
  }

  #close(): void {
    this.#owner.remove(this.#id);
    this.#onClosed(this.#writeFailure);
  }

  #read(): Promise<IteratorResult<Uint8Array>> {
    const chunk = this.#received.shift();
    if (chunk) {
      this.#unread -= chunk.length;
      this.#consumed(chunk.length);
      const result = { done: false, value: chunk } as const;
      const turn = this.#received.length > 0 ? this.#owner.slice.wait() : undefined;
      return turn ? turn.then(() => result) : Promise.resolve(result);
    }
    if (this.#readFailure) return Promise.reject(this.#readFailure);
    if (this.#receivedEnd) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve, reject) => this.#reads.push({ resolve, reject }));
  }

  /** Grants credit for each eighth of a window, so that little of the window is ever withheld. */
  #consumed(bytes: number): void {
    this.#readSinceCredit += bytes;
    if (this.#receivedEnd || this.#readSinceCredit * 8 < this.#windowBytes) return;
    const credit = new Uint8Array(4);
    new DataView(credit.buffer).setUint32(0, this.#readSinceCredit, true);
    this.#readSinceCredit = 0;
    this.#owner.link.push(FRAME.CREDIT, 0, this.#id, credit);
  }
}
