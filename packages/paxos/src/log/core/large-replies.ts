import { MAX_REPEATED_BYTES } from "@quorate/replication/internal";
import type { AcceptedSlot } from "./slot-log.ts";

/** The longest wait between two copies, in election timeouts. */
const MAX_WAIT_TIMEOUTS = 8;

/**
 * Spaces out the copies of a large reply. A node repeats its request until the reply has arrived,
 * which takes long on a slow link, and each copy would delay the messages after it. The wait starts
 * at one election timeout, and doubles.
 */
export class LargeReplies {
  readonly #electionTimeoutMs: number;
  readonly #sent = new Map<string, { readonly waitMs: number; ageMs: number }>();

  constructor(electionTimeoutMs: number) {
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** Returns whether to send a reply with `slots` now. Its copies have the same `subject`. */
  admit(to: string, subject: string, slots: readonly AcceptedSlot[]): boolean {
    const bytes = slots.reduce((sum, { entry }) => sum + entry.record.length, 0);
    if (bytes <= MAX_REPEATED_BYTES) return true;
    const key = `${subject} ${slots[0]!.slot} ${to}`;
    const last = this.#sent.get(key);
    if (last && last.ageMs < last.waitMs) return false;
    const waitMs = last ? Math.min(2 * last.waitMs, this.#maxWaitMs) : this.#electionTimeoutMs;
    this.#sent.set(key, { waitMs, ageMs: 0 });
    return true;
  }

  tick(elapsedMs: number): void {
    for (const [key, reply] of this.#sent) {
      reply.ageMs += elapsedMs;
      if (reply.ageMs > 2 * this.#maxWaitMs) this.#sent.delete(key);
    }
  }

  get #maxWaitMs(): number {
    return MAX_WAIT_TIMEOUTS * this.#electionTimeoutMs;
  }
}
