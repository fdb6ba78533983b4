import type { Clock } from "@quorate/runtime";

/** The time for which a small request should wait behind packets. The metadata store allows 5 s. */
const TARGET_MS = 1_000;
/** The initial and smallest limit. A full packet exceeds it, and so travels alone. */
const MIN_BYTES = 512 * 1_024;

/**
 * Limits the block bytes in flight to and from one node to what its link carries in `TARGET_MS`,
 * plus one packet. Metadata calls and Raft share the connection, and cannot overtake those bytes.
 */
export class PacketWindow {
  /** Starts each waiting request, in the order of arrival. */
  readonly #waiting = new Set<() => void>();
  readonly #clock: Clock;
  #inFlight = 0;
  #limit = MIN_BYTES;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `send` when there is room, unless `signal` aborts first. */
  run<T>(bytes: number, signal: AbortSignal, send: () => Promise<T>): Promise<T> {
    if (this.#inFlight < this.#limit) return this.#send(bytes, send);
    return new Promise((resolve, reject) => {
      const start = (): void => resolve(this.#send(bytes, send));
      this.#waiting.add(start);
      signal.addEventListener("abort", () => this.#waiting.delete(start) && reject(signal.reason));
    });
  }

  async #send<T>(bytes: number, send: () => Promise<T>): Promise<T> {
    const carried = (this.#inFlight += bytes);
    const sentMs = this.#clock.now();
    try {
      const response = await send();
      // At most doubling keeps a link that passes a short burst from being overrated.
      const factor = Math.min(2, TARGET_MS / (this.#clock.now() - sentMs));
      this.#limit = Math.max(carried * factor, factor < 1 ? MIN_BYTES : this.#limit);
      return response;
    } finally {
      this.#inFlight -= bytes;
      for (const start of this.#waiting) {
        if (this.#inFlight >= this.#limit) break;
        this.#waiting.delete(start);
        start();
      }
      // The link may be slower when it is next used.
      if (this.#inFlight === 0) this.#limit = MIN_BYTES;
    }
  }
}
