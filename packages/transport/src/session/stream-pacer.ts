import type { Clock } from "@quorate/runtime";
import { FRAME, type Link, NO_BYTES } from "./frame.ts";

/** Twice the bytes that the peer receives in this time may be in transit. */
const PERIOD_MS = 100;
const MIN_TRANSIT_BYTES = 32 * 1_024;
const MAX_TRANSIT_BYTES = 2 ** 30;
const PARTS = 8;

/**
 * Limits the stream data in transit on one connection, because every other frame waits behind it
 * in the buffers of kernels and proxies. A `PING` follows each part of the limit. Its ID is the
 * number of bytes since the previous one, so the `PONG` acknowledges them.
 */
export class StreamPacer {
  readonly #link: Link;
  readonly #clock: Clock;
  readonly #maxBytes: number;
  #bytesInTransit = 0;
  #bytesSincePing = 0;
  #periodStartMs = -Infinity;
  #bytesInPeriod = 0;
  #bytesInLastPeriod = 0;

  constructor(link: Link, clock: Clock, maxBytes: number) {
    this.#link = link;
    this.#clock = clock;
    this.#maxBytes = Math.min(maxBytes, MAX_TRANSIT_BYTES);
  }

  /** The maximum size of the next frame. 0 while streams must wait. */
  get room(): number {
    const limit = this.#limit;
    return this.#bytesInTransit < limit ? Math.ceil(limit / PARTS) : 0;
  }

  sent(bytes: number): void {
    this.#bytesInTransit += bytes;
    this.#bytesSincePing += bytes;
    this.#pingIfDue();
  }

  acknowledged(bytes: number): void {
    const nowMs = this.#clock.now();
    // A period starts with an acknowledgement, so latency and pauses do not count as slowness.
    if (nowMs - this.#periodStartMs > PERIOD_MS) {
      this.#periodStartMs = nowMs;
      this.#bytesInLastPeriod = this.#bytesInPeriod;
      this.#bytesInPeriod = 0;
    }
    this.#bytesInPeriod += bytes;
    this.#bytesInTransit -= bytes;
    this.#pingIfDue();
  }

  get #limit(): number {
    const measured = 2 * Math.max(this.#bytesInPeriod, this.#bytesInLastPeriod);
    return Math.min(this.#maxBytes, Math.max(MIN_TRANSIT_BYTES, measured));
  }

  #pingIfDue(): void {
    if (this.#bytesSincePing < this.#limit / PARTS) return;
    this.#link.push(FRAME.PING, 0, this.#bytesSincePing, NO_BYTES);
    this.#bytesSincePing = 0;
  }
}
