import type { Socket } from "node:net";
import { systemClock } from "@quorate/runtime";

/** Buffer limit for one direction of a connection. Reading from the sender pauses at the limit. */
const MAX_BUFFERED_BYTES = 1_024 * 1_024;

/** End-of-stream marker, queued when the sending socket closes for any reason. */
const END = Symbol("end");

interface QueueEntry {
  readonly chunk: Buffer | typeof END;
  readonly arrivedMs: number;
}

/**
 * One direction of a connection, as a FIFO queue. The end of the stream is queued like data, so a
 * peer cannot detect a disconnect across a partition.
 */
export class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #delay: () => number | undefined;
  readonly #queue: QueueEntry[] = [];
  #bufferedBytes = 0;

  /**
   * @param delay Returns the current delay in ms, or undefined if this direction is blocked. Call
   *   `flush` after unblocking it to deliver the buffered data.
   */
  constructor(from: Socket, to: Socket, delay: () => number | undefined) {
    this.#from = from;
    this.#to = to;
    this.#delay = delay;
    from.on("data", (bytes: Buffer) => this.#enqueue(bytes));
    from.on("close", () => this.#enqueue(END));
    to.on("drain", () => this.flush());
  }

  /** Forwards the buffered data whose delay has elapsed. */
  flush(): void {
    const delayMs = this.#delay();
    if (delayMs === undefined) return;
    const dueMs = systemClock.now() - delayMs;
    while (this.#queue.length > 0 && this.#queue[0]!.arrivedMs <= dueMs) {
      if (this.#to.writableNeedDrain) return; // backpressure: the receiver is not reading
      this.#forward(this.#queue.shift()!.chunk);
    }
    const [first] = this.#queue;
    if (first) systemClock.setTimer(Math.max(1, first.arrivedMs - dueMs), () => this.flush());
    if (this.#bufferedBytes < MAX_BUFFERED_BYTES) this.#from.resume();
  }

  #forward(chunk: QueueEntry["chunk"]): void {
    if (chunk === END) {
      this.#to.destroySoon(); // flushes pending writes first
      return;
    }
    this.#bufferedBytes -= chunk.length;
    if (this.#to.writable) this.#to.write(chunk);
  }

  #enqueue(chunk: QueueEntry["chunk"]): void {
    this.#queue.push({ chunk, arrivedMs: systemClock.now() });
    if (chunk !== END) this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes >= MAX_BUFFERED_BYTES) this.#from.pause();
    // If earlier data is still queued, the flush that forwards it handles this entry too.
    if (this.#queue.length === 1) this.flush();
  }
}
