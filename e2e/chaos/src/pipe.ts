import type { Socket } from "node:net";
import { systemClock } from "@quorate/runtime";

/** Buffer limit for one direction of a connection. Reading from the sender pauses at the limit. */
const MAX_HELD_BYTES = 1_024 * 1_024;

/** End-of-stream marker, queued when the sending socket closes for any reason. */
const END = Symbol("end");

interface Held {
  readonly what: Buffer | typeof END;
  readonly arrivedMs: number;
}

/**
 * One direction of a connection, as a FIFO queue. The end of the stream is queued like data, so a
 * peer cannot detect a disconnect across a partition.
 */
export class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #lag: () => number | undefined;
  readonly #held: Held[] = [];
  #heldBytes = 0;

  /**
   * @param lag Returns the current delay in ms, or undefined if this direction is blocked. Call
   *   `flush` after unblocking it to deliver the buffered data.
   */
  constructor(from: Socket, to: Socket, lag: () => number | undefined) {
    this.#from = from;
    this.#to = to;
    this.#lag = lag;
    from.on("data", (bytes: Buffer) => this.#hold(bytes));
    from.on("close", () => this.#hold(END));
    to.on("drain", () => this.flush());
  }

  /** Forwards the buffered data whose delay has elapsed. */
  flush(): void {
    const lagMs = this.#lag();
    if (lagMs === undefined) return;
    const dueMs = systemClock.now() - lagMs;
    while (this.#held.length > 0 && this.#held[0]!.arrivedMs <= dueMs) {
      if (this.#to.writableNeedDrain) return; // backpressure: the receiver is not reading
      this.#pass(this.#held.shift()!.what);
    }
    const [first] = this.#held;
    if (first) systemClock.setTimer(Math.max(1, first.arrivedMs - dueMs), () => this.flush());
    if (this.#heldBytes < MAX_HELD_BYTES) this.#from.resume();
  }

  #pass(what: Held["what"]): void {
    if (what === END) {
      this.#to.destroySoon(); // flushes pending writes first
      return;
    }
    this.#heldBytes -= what.length;
    if (this.#to.writable) this.#to.write(what);
  }

  #hold(what: Held["what"]): void {
    this.#held.push({ what, arrivedMs: systemClock.now() });
    if (what !== END) this.#heldBytes += what.length;
    if (this.#heldBytes >= MAX_HELD_BYTES) this.#from.pause();
    // If earlier data is still queued, the flush that forwards it handles this entry too.
    if (this.#held.length === 1) this.flush();
  }
}
