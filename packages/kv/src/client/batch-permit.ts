import type { Clock } from "@quorate/runtime";

/** Minimum interval between requests, and their timeout. */
const REQUEST_INTERVAL_MS = 500;

/**
 * Whether a client may send batches. A node of 0.3.0 cannot apply one, so the leader must first
 * confirm that every member can. That stays true, and so any later leader accepts a batch's retry.
 */
export class BatchPermit {
  readonly #clock: Clock;
  readonly #request: (timeoutMs: number) => Promise<Uint8Array>;
  #isGranted = false;
  #nextRequestMs = -Infinity;

  /** @param request Sends a request of `batchesOf` to the presumed leader. */
  constructor(clock: Clock, request: (timeoutMs: number) => Promise<Uint8Array>) {
    this.#clock = clock;
    this.#request = request;
  }

  /** Returns whether batches are permitted. If not, requests the permit for later writes. */
  check(): boolean {
    if (this.#isGranted || this.#clock.now() < this.#nextRequestMs) return this.#isGranted;
    this.#nextRequestMs = this.#clock.now() + REQUEST_INTERVAL_MS;
    this.#request(REQUEST_INTERVAL_MS).then(
      ([isGranted]) => (this.#isGranted = isGranted === 1),
      () => {}, // The node is down, or runs 0.3.0.
    );
    return false;
  }

  revoke(): void {
    this.#isGranted = false;
  }
}
