import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Program } from "../definition/definition.ts";
import type { Peers } from "../readiness/peers.ts";
import { migrate, type VersionedState } from "../replica/migration.ts";
import { readBackup } from "./backup-file.ts";
import { parseNames } from "./backup-names.ts";
import { type BackupStore, openStore, type StoreParts } from "./backup-store.ts";

type Parts = StoreParts & { readonly program: Program };

/** Minimum time between the end of one attempt and the next. */
const RETRY_MS = 500;
/** The pause also grows with the last attempt, so that a large corrupt backup is rarely read. */
const PAUSE_FACTOR = 4;
/** Time for a member that has not responded to report a newer backup. */
const SILENT_MEMBER_MS = 10_000;

/**
 * Loads the backup that `restoreFrom` names. It never falls back on an older backup or an empty
 * state, because either would lose data without anyone deciding so.
 */
export class FirstRestore {
  /** The newest backup that this node sees. Null if there is none, and undefined if that is unknown. */
  newest: string | null | undefined;
  readonly #restoreFrom: string;
  readonly #parts: Parts;
  readonly #store: BackupStore;
  /** Set if `restoreFrom` names one backup. */
  readonly #name: string | undefined;
  #problem: string | undefined;
  #hasWarned = false;
  #firstPollMs: number | undefined;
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

  /**
   * Resolves to the migrated backup. Resolves to undefined if that fails, if another member will
   * restore, or if it is too early to retry.
   */
  async attempt(address: string, peers: Peers): Promise<VersionedState | undefined> {
    const { program, fileSystem, clock, signal } = this.#parts;
    const startedMs = clock.now();
    if (startedMs < this.#nextAttemptMs) return undefined;
    try {
      const name = this.#name ?? (await this.#choose(address, peers));
      const stored = name && (await this.#store.get(name, (path) => readBackup(fileSystem, path)));
      const backup = stored ? await migrate(program, stored, peers.timeMs, clock) : undefined;
      this.#problem = undefined;
      return backup;
    } catch (error) {
      this.#problem = `the new cluster cannot restore from ${this.#restoreFrom}: ${messageOf(error)}`;
      if (!this.#hasWarned && !signal.aborted)
        emitWarning("QUORATE_RESTORE_WAITING", this.#problem, { err: error });
      this.#hasWarned = true;
      return undefined;
    } finally {
      const takenMs = clock.now() - startedMs;
      this.#nextAttemptMs = clock.now() + Math.max(RETRY_MS, PAUSE_FACTOR * takenMs);
    }
  }

  /**
   * Returns a name if this node is the one to restore. The members compare their newest backups,
   * because each may have a directory of its own, with the backups of its terms as leader.
   */
  async #choose(address: string, peers: Peers): Promise<string | undefined> {
    const { clock } = this.#parts;
    this.newest = parseNames(await this.#store.list()).at(-1)?.name ?? null;
    await peers.poll();
    this.#firstPollMs ??= clock.now();
    const awaitsMember =
      peers.silent.length > 0 && clock.now() < this.#firstPollMs + SILENT_MEMBER_MS;
    const others = peers.backupProfiles.filter(([, { restores }]) => restores);
    if (awaitsMember || others.some(([, { newest }]) => newest === undefined)) return undefined;
    const candidates = [[address, { newest: this.newest }] as const, ...others]
      .flatMap(([member, { newest }]) =>
        parseNames(newest ? [newest] : []).map((backup) => ({ ...backup, member })),
      )
      .toSorted((a, b) => b.createdAtMs - a.createdAtMs || (a.member < b.member ? -1 : 1));
    const [best] = candidates;
    if (!best) {
      throw new Error(
        "it has no backup. Check the location. If this is the first start of the application, " +
          "run `quorate-replicate restore --empty`",
      );
    }
    const rival = candidates.find(({ history }) => history !== best.history);
    if (!rival) return best.member === address ? best.name : undefined;
    throw new Error(
      `${best.name} on ${best.member} and ${rival.name} on ${rival.member} have the data of ` +
        "different clusters. Name the right file in restoreFrom",
    );
  }
}
