import type { EntriesToRead } from "../driver/consensus-core.ts";
import type { Entry } from "./entry.ts";
import type { BoundedLog } from "./bounded-log.ts";

/** Bytes of entries that are read from the disk at a time, for each node. */
const READ_BYTES = 1024 * 1024;

/** What nodes lack and only the disk has: one run of entries at a time is read for each of them. */
export class DiskReads {
  readonly #underWay = new Set<string>();
  #wanted: EntriesToRead[] = [];

  /** Asks for what `to` needs from `first` on, as far as it is not in memory. */
  ask(to: string, first: number, log: BoundedLog): void {
    if (this.#underWay.has(to)) return;
    this.#underWay.add(to);
    const last = log.reachWithin(first, log.firstInMemory - 1, READ_BYTES);
    this.#wanted.push({ to, first, last });
  }

  /** Those that were asked for since the last call, for the driver. */
  take(): EntriesToRead[] {
    return this.#wanted.splice(0);
  }

  /** The driver has read what was asked for, or could not. */
  ended(to: string): void {
    this.#underWay.delete(to);
  }
}

/**
 * Cuts entries into runs of at most `maxBytes`, for a message each; a larger entry is alone.
 *
 * @internal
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
