import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { readBackup } from "../backup-file.ts";
import type { Program } from "../definition.ts";
import { migrate, type VersionedState } from "../migration.ts";
import { parseNames } from "./backup-names.ts";
import { type BackupStore, openStore, type StoreParts } from "./backup-store.ts";

type Parts = StoreParts & { readonly program: Program };

/** Minimum time between the end of one attempt and the next. */
const RETRY_MS = 2_000;
/** The pause also grows with the last attempt, so that a large corrupt backup is rarely read. */
const PAUSE_FACTOR = 4;

/**
 * Loads the backup that `restoreFrom` names. It never falls back on an older backup or an empty
 * state, because either would lose data without anyone deciding so.
 */
export class FirstRestore {
  readonly #restoreFrom: string;
  readonly #parts: Parts;
  readonly #store: BackupStore;
  /** Set if `restoreFrom` names one backup. */
  readonly #name: string | undefined;
  #problem: string | undefined;
  #nextAttemptMs = 0;

  /** @throws {ReplicationError} `invalid-option`. */
  constructor(restoreFrom: string, parts: Parts) {
    const [, directory, name] = /^(.*[/\\])?([^/\\]+\.backup)$/s.exec(restoreFrom) ?? [];
    this.#restoreFrom = restoreFrom;
    this.#parts = parts;
    this.#store = openStore(name ? (directory ?? ".") : restoreFrom, parts);
    this.#name = name;
  }

  explain(): string {
    return (
      this.#problem ??
      `the new cluster serves nothing until it has restored a backup from ${this.#restoreFrom}`
    );
  }

  /** Resolves to the migrated backup, or to undefined if that fails or it is too early to retry. */
  async attempt(timeMs: number): Promise<VersionedState | undefined> {
    const { program, fileSystem, clock, signal } = this.#parts;
    const startedMs = clock.now();
    if (startedMs < this.#nextAttemptMs) return undefined;
    try {
      const name = this.#name ?? parseNames(await this.#store.list()).at(-1)?.name;
      if (name === undefined) {
        throw new Error(
          "it has no backup. Check the location. If this is the first start of the application, " +
            "run `quorate-replicate restore --empty`",
        );
      }
      const stored = await this.#store.get(name, (path) => readBackup(fileSystem, path));
      const backup = await migrate(program, stored, timeMs, clock);
      this.#problem = undefined;
      return backup;
    } catch (error) {
      const problem = `the new cluster cannot restore from ${this.#restoreFrom}: ${messageOf(error)}`;
      if (this.#problem === undefined && !signal.aborted)
        emitWarning("QUORATE_RESTORE_WAITING", problem, { err: error });
      this.#problem = problem;
      return undefined;
    } finally {
      const takenMs = clock.now() - startedMs;
      this.#nextAttemptMs = clock.now() + Math.max(RETRY_MS, PAUSE_FACTOR * takenMs);
    }
  }
}
