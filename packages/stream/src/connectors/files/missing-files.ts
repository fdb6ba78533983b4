import type { Clock } from "@quorate/runtime";
import { type FilePosition, VACATED } from "./file-identity.ts";
import { logOf } from "./file-listing.ts";
import type { Entry } from "./input-disk.ts";

/** The files of a directory that stays missing or replaced for this long count as deleted. */
const MAX_MISSING_MS = 7 * 24 * 3_600_000;

/**
 * The positions of finished files that vanished together with their directory, as when a volume is
 * not mounted. A position applies again when its name, or another file of the same log, reappears.
 * If all such files were created after it vanished, they are new, and it is reset.
 */
export class MissingFiles {
  readonly #positions = new Map<string, FilePosition>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the position to store for the file. */
  add(name: string, position: FilePosition): FilePosition {
    const marked = { missingSinceMs: this.#clock.wallTime(), ...position };
    this.#positions.set(name, marked);
    return marked;
  }

  /** Forgets and returns the positions of the logs or files that have one of these names. */
  takeReturned(entries: ReadonlyMap<string, Entry>): ReadonlyMap<string, FilePosition> {
    const returned = new Map<string, FilePosition>();
    if (entries.size === 0 || this.#positions.size === 0) return returned;
    const oldestMs = new Map<string, number>();
    for (const [name, { createdAtMs = -Infinity }] of entries)
      oldestMs.set(logOf(name), Math.min(createdAtMs, oldestMs.get(logOf(name)) ?? Infinity));
    for (const [name, position] of this.#positions) {
      const createdAtMs = oldestMs.get(logOf(name));
      if (createdAtMs === undefined) continue;
      this.#positions.delete(name);
      returned.set(name, createdAtMs > position.missingSinceMs! ? VACATED : position);
    }
    return returned;
  }

  /** Forgets and yields the names that have been missing for too long. */
  *takeDeleted(): Generator<string> {
    const oldestMs = this.#clock.wallTime() - MAX_MISSING_MS;
    for (const [name, { missingSinceMs }] of this.#positions) {
      if (missingSinceMs! > oldestMs) continue;
      this.#positions.delete(name);
      yield name;
    }
  }
}
