import type { Clock } from "@quorate/runtime";
import { FRAME, type Link, NO_BYTES } from "./frame.ts";

/**
 * Target for the queueing delay. The limit on the data in transit is what the peer receives in one
 * round trip plus this time.
 */
const QUEUE_MS = 200;
const MIN_TRANSIT_BYTES = 32 * 1_024;
/** TLS delivers a whole record at once, so a measurement can include that much earlier data. */
const RECORD_BYTES = 16 * 1_024;
/** The limit is divided into this many parts. A part is also the maximum size of a frame. */
const PARTS = 8;
/** The ID of all of the pacer's pings, and of no others. Pongs are matched to them by order. */
const PING_ID = 1;

/**
 * Limits the stream data in transit on one connection, because every other frame waits behind it
 * in the buffers of kernels and proxies. A `PING` follows each part of the limit, and its `PONG`
 * acknowledges that part.
 */
export class StreamPacer {
  readonly #link: Link;
  readonly #clock: Clock;
  readonly #maxBytes: number;
  /** The unanswered pings, oldest first, each with the bytes sent since the ping before it. */
  readonly #pings: { readonly atMs: number; readonly bytes: number }[] = [];
  #minRoundTripMs = Infinity;
  #bytesInTransit = 0;
  #bytesSincePing = 0;
  /**
   * Throughput is measured as acknowledged bytes per period. A period lasts
   * `(#minRoundTripMs + QUEUE_MS) / 2`, so the limit is about twice its bytes.
   */
  #periodStartMs = -Infinity;
  #bytesInPeriod = 0;
  /** The bytes of the previous period, or of an earlier one with more if no queue has formed. */
  #bytesInLastPeriod = 0;

  constructor(link: Link, clock: Clock, maxBytes: number) {
    this.#link = link;
    this.#clock = clock;
    this.#maxBytes = maxBytes;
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

  /** Measures the round trip before any data can delay it. */
  streamOpened(): void {
    if (this.#pings.length === 0) this.#ping();
  }

  receivePong(id: number): void {
    const ping = id === PING_ID && this.#pings.shift();
    if (!ping) return;
    const { atMs, bytes } = ping;
    const nowMs = this.#clock.now();
    this.#minRoundTripMs = Math.min(this.#minRoundTripMs, nowMs - atMs);
    // A period starts with an acknowledgement, so latency and pauses do not count as slowness.
    if (nowMs - this.#periodStartMs > (this.#minRoundTripMs + QUEUE_MS) / 2) {
      this.#periodStartMs = nowMs;
      // Without a queue, a low rate shows only that there was little to send.
      const hasQueued = nowMs - atMs > this.#minRoundTripMs + QUEUE_MS / 2;
      this.#bytesInLastPeriod = Math.max(
        this.#bytesInPeriod,
        hasQueued ? 0 : this.#bytesInLastPeriod,
      );
      this.#bytesInPeriod = 0;
    }
    this.#bytesInPeriod += bytes;
    this.#bytesInTransit -= bytes;
    this.#pingIfDue();
  }

  get #limit(): number {
    const measured = 2 * Math.max(this.#bytesInPeriod, this.#bytesInLastPeriod) - RECORD_BYTES;
    return Math.min(this.#maxBytes, Math.max(MIN_TRANSIT_BYTES, measured));
  }

  #pingIfDue(): void {
    if (this.#bytesSincePing >= this.#limit / PARTS) this.#ping();
  }

  #ping(): void {
    this.#link.push(FRAME.PING, 0, PING_ID, NO_BYTES);
    this.#pings.push({ atMs: this.#clock.now(), bytes: this.#bytesSincePing });
    this.#bytesSincePing = 0;
  }
}
