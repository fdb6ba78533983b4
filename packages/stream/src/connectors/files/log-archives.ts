import type { FilePosition } from "./file-identity.ts";
import { hasLongDate, logOf } from "./file-listing.ts";

interface Positioned {
  readonly name: string;
  readonly position: FilePosition;
}

/** The names that differ from the previous scan. */
interface Changes {
  readonly moved: readonly Positioned[];
  readonly unknown: ReadonlyMap<string, unknown>;
}

/**
 * Classifies, during one scan, the rotated files that the options do not select. An archive existed
 * before its log was first seen, and is never read. Any other file that appears with a rotation was
 * the log at some time between two scans, so it must be read.
 */
export class LogArchives {
  /** The archives that the stored positions list, by log. */
  readonly #stored = new Map<string, Set<number>>();
  /** The logs whose stored archives include those with a long date. */
  readonly #dated = new Set<string>();
  /** The archives that this scan has found, by log. */
  readonly #found = new Map<string, number[]>();
  /** The names that were rotated away or created since the previous scan. */
  readonly #changed: ReadonlySet<string>;
  readonly #known: ReadonlyMap<string, Positioned>;

  constructor(known: ReadonlyMap<string, Positioned>, { moved, unknown }: Changes) {
    this.#known = known;
    this.#changed = new Set([...moved.map(({ name }) => name), ...unknown.keys()]);
    for (const { name, position } of known.values()) {
      if (!position.archives) continue;
      const log = logOf(name);
      if (position.hasDatedArchives) this.#dated.add(log);
      this.#stored.set(log, new Set([...(this.#stored.get(log) ?? []), ...position.archives]));
    }
  }

  /** Whether this scan has to classify the file. */
  isAffected(name: string): boolean {
    const log = logOf(name);
    if (log === name) return false;
    if (this.#changed.has(log) || this.#wasEmpty(name)) return true;
    return this.#known.has(log) && !this.#isListed(name);
  }

  /** Whether the file has to be read. If not, it is recorded as an archive. */
  isMissedRotation(name: string, checksum: number): boolean {
    const log = logOf(name);
    if (this.#isListed(name) && !this.#stored.get(log)!.has(checksum)) return true;
    this.#found.set(log, [...(this.#found.get(log) ?? []), checksum]);
    return false;
  }

  /** Adds the archives to the position of a log that does not list them yet. */
  addTo<F extends Positioned>(file: F): F {
    const { name, position } = file;
    if (name !== logOf(name) || position.hasDatedArchives || position.isRotated) return file;
    const archives = [...new Set([...(position.archives ?? []), ...(this.#found.get(name) ?? [])])];
    return { ...file, position: { ...position, archives, hasDatedArchives: true } };
  }

  /** Whether a position lists the archives with such names. Earlier versions list none or some. */
  #isListed(name: string): boolean {
    return (hasLongDate(name) ? this.#dated : this.#stored).has(logOf(name));
  }

  /** A log can be rotated while it is empty, and be written afterwards. */
  #wasEmpty(name: string): boolean {
    const position = this.#known.get(name)?.position;
    return position?.isRotated === true && position.head === "";
  }
}
