import type { Clock } from "@quorate/runtime";
import type { FilePosition } from "./file-identity.ts";
import type { FileListing } from "./file-listing.ts";
import type { Entry } from "./input-disk.ts";

/** The files of a directory that stays missing or empty for this long count as deleted. */
const MAX_MISSING_MS = 7 * 24 * 3_600_000;

/**
 * The positions of finished files that vanished together with their directory, as when a volume is
 * not mounted. They apply only to the same name, and never to a file that was created since.
 */
export class MissingFiles {
  readonly #positions = new Map<string, FilePosition>();
  readonly #listing: FileListing;
  readonly #clock: Clock;

  constructor(listing: FileListing, clock: Clock) {
    this.#listing = listing;
    this.#clock = clock;
  }

  /** Returns the position to store for the file. */
  add(name: string, position: FilePosition): FilePosition {
    const marked = { missingSinceMs: this.#clock.wallTime(), ...position };
    this.#positions.set(name, marked);
    return marked;
  }

  /** Forgets a name that exists again. Returns its position if the file may be the same. */
  take(name: string, { createdAtMs = -Infinity }: Entry): FilePosition | undefined {
    const marked = this.#positions.get(name);
    if (!marked) return undefined;
    this.#positions.delete(name);
    const { missingSinceMs, ...position } = marked;
    return createdAtMs > missingSinceMs! ? undefined : position;
  }

  /** Forgets and yields the names whose directory has other files, or has been missing too long. */
  *takeDeleted(): Generator<string> {
    const oldestMs = this.#clock.wallTime() - MAX_MISSING_MS;
    for (const [name, { missingSinceMs }] of this.#positions) {
      if (missingSinceMs! > oldestMs && !this.#listing.showsDeleted(name)) continue;
      this.#positions.delete(name);
      yield name;
    }
  }
}
