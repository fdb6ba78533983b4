import type { Clock } from "@quorate/runtime";
import { emitFailure } from "@quorate/runtime/internal";
import { formatMark, type Mark } from "./backup-names.ts";
import type { BackupStore } from "./backup-store.ts";
import { describeConflict, marksOf, readLocation, successorsOf } from "./location.ts";

interface Parts {
  readonly store: BackupStore;
  readonly clock: Clock;
}

/** Maximum time between two listings by a leader, and so until it notices a copy. */
export const CHECK_MS = 60_000;
/** Time that an earlier history has to show that it is running, before its backups are pruned. */
const GRACE_MS = 10 * CHECK_MS;

/** A leader's claim to a location. It records in marks what it observes of other histories. */
export class Claim {
  /** Set while the location has a copy or rivals, unless this cluster is that copy. */
  conflict: string | undefined;
  readonly #to: string;
  readonly #parts: Parts;
  /** Since when every listing has succeeded and shown no rival. */
  #aloneSinceMs: number | undefined;
  /** The histories that began during that time, each with this cluster's last change back then. */
  readonly #witnessed = new Map<string, string>();

  constructor(to: string, parts: Parts) {
    this.#to = to;
    this.#parts = parts;
  }

  /** Call it while this node is not the leader. */
  reset(): void {
    this.conflict = this.#aloneSinceMs = undefined;
    this.#witnessed.clear();
  }

  async list(): Promise<string[]> {
    try {
      return await this.#parts.store.list();
    } catch (error) {
      // A cluster that is cut off from the location may be taken for lost, and rightly replaced.
      this.#aloneSinceMs = undefined;
      throw error;
    }
  }

  /**
   * Writes the missing marks. Resolves to a test of whether this cluster may delete the backups of a
   * history. Throws if this cluster is a copy.
   */
  async renew(
    listed: readonly string[],
    own: string,
    change: string,
  ): Promise<(history: string) => boolean> {
    const { store, clock } = this.#parts;
    const found = readLocation(listed);
    if (found.copies.some(({ history }) => history === own)) {
      this.reset();
      throw new Error(describeConflict(found, own));
    }
    const marks = [...marksOf(found, own), ...this.#copies(successorsOf(found, own), own, change)];
    const missing = new Set(marks.map(formatMark)).difference(new Set(listed));
    for (const name of missing) await store.mark(name);
    const location = readLocation([...listed, ...missing]);
    const nowMs = clock.now();
    this.#aloneSinceMs = location.rivals.length > 0 ? undefined : (this.#aloneSinceMs ?? nowMs);
    this.#report(describeConflict(location, own));
    const isGraceOver = nowMs - (this.#aloneSinceMs ?? nowMs) >= GRACE_MS;
    const copies = new Set(location.copies.map(({ history }) => history));
    return (history) => history === own || (isGraceOver && !copies.has(history));
  }

  /** Returns a mark for each successor that began beside this cluster, if that has changed since. */
  #copies(successors: readonly string[], own: string, change: string): Mark[] {
    if (this.#aloneSinceMs !== undefined) {
      this.#witnessed.clear();
      for (const history of successors) this.#witnessed.set(history, change);
    }
    return successors
      .filter((history) => (this.#witnessed.get(history) ?? change) !== change)
      .map((history) => ({ history, relation: "copies", other: own }));
  }

  #report(conflict: string | undefined): void {
    const line = conflict && `two clusters use the backups in ${this.#to}: ${conflict}`;
    if (line && !this.conflict) emitFailure("QUORATE_BACKUP_FAILED", line);
    this.conflict = line;
  }
}
