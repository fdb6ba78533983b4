import type { Cancellation } from "./cancellation.ts";

/**
 * Maximum number of concurrent requests. It is low enough for a slow store to respond to all in
 * time, and more would not raise throughput.
 */
const MAX_IN_FLIGHT = 100;

/** The limit while a renewal is unacknowledged, so that few requests are ahead of its retry. */
const MAX_IN_FLIGHT_DURING_RENEWAL = 10;

/**
 * Limits concurrent store requests, and starts the others in FIFO order. A store that receives
 * thousands of requests concurrently responds to most after their timeout, and all are retried.
 */
export class RequestLimit {
  #inFlight = 0;
  readonly #queued = new Set<() => void>();
  readonly #renewing = new Set<object>();

  /** Rejects with the signal's reason if the signal aborts while the request is queued. */
  async run<T>(signal: Cancellation, send: () => Promise<T>): Promise<T> {
    if (this.#hasCapacity()) this.#inFlight++;
    else await this.#enqueue(signal);
    try {
      return await send();
    } finally {
      this.#inFlight--;
      this.#startQueued();
    }
  }

  /** Lowers the limit until a renewal of `session` is acknowledged. */
  throttle(session: object): void {
    this.#renewing.add(session);
  }

  /** Called when `session` has been renewed or has ended. */
  resume(session: object): void {
    this.#renewing.delete(session);
    this.#startQueued();
  }

  #hasCapacity(): boolean {
    const limit = this.#renewing.size > 0 ? MAX_IN_FLIGHT_DURING_RENEWAL : MAX_IN_FLIGHT;
    return this.#inFlight < limit;
  }

  #startQueued(): void {
    for (const start of this.#queued) {
      if (!this.#hasCapacity()) return;
      this.#inFlight++;
      start();
    }
  }

  #enqueue(signal: Cancellation): Promise<void> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        this.#queued.delete(start);
        signal.removeEventListener("abort", abort);
        resolve();
      };
      const abort = (): void => {
        this.#queued.delete(start);
        reject(signal.reason as Error);
      };
      this.#queued.add(start);
      signal.addEventListener("abort", abort);
    });
  }
}
