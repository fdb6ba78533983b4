import type { EntriesToRead } from "./ready.ts";
import type { Entry } from "./entry.ts";
import type { BoundedLog } from "./bounded-log.ts";

/** Maximum size of one disk read for a follower. */
const READ_BYTES = 1024 * 1024;

/**
 * Tracks reads of entries that followers need and that are only on disk: one per follower at a
 * time.
 */
export class DiskReads {
  readonly #inFlight = new Set<string>();
  #wanted: EntriesToRead[] = [];

  /**
   * Requests the entries from `first` that are not in memory, unless a read for `to` is in flight.
   */
  ask(to: string, first: number, log: BoundedLog): void {
    if (this.#inFlight.has(to)) return;
    this.#inFlight.add(to);
    const last = log.reachWithin(first, log.firstInMemory - 1, READ_BYTES);
    this.#wanted.push({ to, first, last });
  }

  /** Returns the reads requested since the last call, for the driver to perform. */
  take(): EntriesToRead[] {
    return this.#wanted.splice(0);
  }

  /** Marks the read for `to` as finished, successfully or not. */
  ended(to: string): void {
    this.#inFlight.delete(to);
  }
}

/**
 * Splits entries into groups of at most `maxBytes`, one per message. A larger entry is sent alone.
 */
export function* inRuns(entries: readonly Entry[], maxBytes: number): Iterable<readonly Entry[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, { record }] of entries.entries()) {
    bytes += record.length;
    if (bytes <= maxBytes || at === start) continue;
    yield entries.slice(start, at);
    start = at;
    bytes = record.length;
  }
  if (start < entries.length) yield entries.slice(start);
}
