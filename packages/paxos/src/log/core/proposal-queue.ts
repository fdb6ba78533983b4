import {
  type Entries,
  EntriesBuilder,
  type EntryKind,
  EntrySlab,
  recordBytesOf,
} from "@quorate/replication/internal";

const NOOP_BYTES = recordBytesOf();

/** An entry, whose record is the part of `bytes` from `start` up to `end`. */
interface Queued {
  readonly term: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  readonly queuedAtMs: number;
  readonly dropAfterMs: number;
}

/** A leader's entries that have a slot, but cannot be proposed until the window advances. */
export class ProposalQueue {
  #queued: Queued[] = [];
  readonly #slab = new EntrySlab();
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

  /** Adds an entry whose payload is a copy of `head` and then `body`. */
  push(
    term: number,
    kind: EntryKind,
    body: Uint8Array | undefined,
    head: Uint8Array | undefined,
    dropAfterMs: number,
  ): void {
    const start = this.#slab.write(term, kind, body, head);
    const bytes = this.#slab.takeBuffer();
    const end = start + recordBytesOf(body, head);
    this.#queued.push({ term, bytes, start, end, queuedAtMs: this.#nowMs, dropAfterMs });
  }

  /**
   * Removes the first `count` entries. An expired entry is replaced by a no-op instead of being
   * skipped, because the callers of later entries already know their slots. `onDropped` is called
   * with the bytes that this saves.
   */
  take(count: number, onDropped: (bytes: number) => void): Entries {
    const taken = new EntriesBuilder();
    for (const queued of this.#queued.splice(0, count)) {
      const { term, bytes, start, end, queuedAtMs, dropAfterMs } = queued;
      if (this.#nowMs - queuedAtMs <= dropAfterMs) {
        taken.add(bytes, start, end);
      } else {
        const noop = this.#slab.write(term, "noop");
        taken.add(this.#slab.takeBuffer(), noop, noop + NOOP_BYTES);
        onDropped(end - start - NOOP_BYTES);
      }
    }
    return taken.finish();
  }
}
