import { createEntry, type Entry } from "@quorate/replication/internal";

interface Queued {
  readonly entry: Entry;
  readonly queuedAtMs: number;
  readonly dropAfterMs: number;
}

/** A leader's entries that have a slot, but cannot be proposed until the window advances. */
export class ProposalQueue {
  #queued: Queued[] = [];
  #nowMs = 0;

  get length(): number {
    return this.#queued.length;
  }

  /** How long the oldest entry has waited, or 0 if the queue is empty. */
  get delayMs(): number {
    const [oldest] = this.#queued;
    return oldest ? this.#nowMs - oldest.queuedAtMs : 0;
  }

  tick(elapsedMs: number): void {
    this.#nowMs += elapsedMs;
  }

  push(entry: Entry, dropAfterMs: number): void {
    this.#queued.push({ entry, queuedAtMs: this.#nowMs, dropAfterMs });
  }

  /**
   * Removes the first `count` entries. An expired entry is replaced by a no-op instead of being
   * skipped, because the callers of later entries already know their slots. `onDropped` is called
   * with the bytes that this saves.
   */
  take(count: number, onDropped: (bytes: number) => void): Entry[] {
    return this.#queued.splice(0, count).map(({ entry, queuedAtMs, dropAfterMs }) => {
      if (this.#nowMs - queuedAtMs <= dropAfterMs) return entry;
      const noop = createEntry(entry.term, "noop");
      onDropped(entry.record.length - noop.record.length);
      return noop;
    });
  }
}
