import { type Clock, pause } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";

/** The longest that a node delays writes. It is half of a client's default attempt timeout. */
export const MAX_HOLD_MS = 500;

/** Returns the protocol name on which a store's nodes receive holds. */
export function holdsOf(protocol: string): string {
  return `${protocol}/hold`;
}

/** Encodes a request to delay writes for `holdMs`, or with 0 to resume them. */
export function encodeHold(holdMs: number): Uint8Array {
  return Uint8Array.of(holdMs >> 8, holdMs & 255);
}

/**
 * Delays a node's writes while `consistentCut` reads the revisions of several stores. A hold only
 * helps the cut to finish; its correctness does not depend on one.
 */
export class WriteGate {
  readonly #clock: Clock;
  #hold: { readonly release: AbortController; readonly ended: Promise<void> } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when writes may continue. Undefined if they are not being held. */
  get opened(): Promise<void> | undefined {
    return this.#hold?.ended;
  }

  /** Handles a request made by `encodeHold`. A second hold does not extend the first. */
  handle(request: Uint8Array): Uint8Array {
    if (request.length !== 2) {
      throw new KvError("malformed", `a hold request has 2 bytes, not ${request.length}`);
    }
    const holdMs = Math.min((request[0]! << 8) | request[1]!, MAX_HOLD_MS);
    if (holdMs === 0) this.open();
    else this.#hold ??= this.#startHold(holdMs);
    return new Uint8Array(0);
  }

  open(): void {
    this.#hold?.release.abort();
  }

  #startHold(holdMs: number): { release: AbortController; ended: Promise<void> } {
    const release = new AbortController();
    const ended = pause(this.#clock, holdMs, [release.signal]).then(() => {
      this.#hold = undefined;
    });
    return { release, ended };
  }
}
