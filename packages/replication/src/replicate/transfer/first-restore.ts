import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { historyOf, rollForward } from "../archive/roll-forward.ts";
import { readBackup } from "../backups/backup-file.ts";
import { parseNames } from "../backups/backup-names.ts";
import { type BackupStore, openStore, type StoreParts } from "../backups/backup-store.ts";
import { newestBackup } from "../backups/location.ts";
import type { Program } from "../definition/definition.ts";
import { partsOf } from "../entries/position.ts";
import type { Peers } from "../readiness/peers.ts";
import { migrate, type VersionedState } from "../replica/migration.ts";

type Parts = StoreParts & { readonly program: Program };

const FILE = /^(.*[/\\])?([^/\\]+\.backup)$/s;
/** Minimum time between the end of one attempt and the next. */
const RETRY_MS = 500;
/** The pause also grows with the last attempt, so that a large corrupt backup is rarely read. */
const PAUSE_FACTOR = 4;
/** Time for a member that has not responded to report a newer backup. */
const SILENT_MEMBER_MS = 10_000;

/**
 * Loads the backup that `restoreFrom` names, or the newest state of a location. It never falls back on an older backup, nor on an
 * empty state while there may be a backup, because either would lose data without anyone deciding so.
 */
export class FirstRestore {
  /** The newest backup that this node sees. Null if there is none, and undefined if that is unknown. */
  newest: string | null | undefined;
  /** The last mark of the history beside that backup. */
  reach: string | undefined;
  /** Whether the location is that of `backups`, which is empty at the very first start. */
  readonly isDefault: boolean;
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
  constructor(restoreFrom: string, isDefault: boolean, parts: Parts) {
    const [, directory, name] = (isDefault ? null : FILE.exec(restoreFrom)) ?? [];
    this.isDefault = isDefault;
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
   * Resolves to the migrated backup, or to `none` at the very first start. Resolves to undefined if
   * that fails, if another member will restore, or if it is too early to retry.
   */
  async attempt(address: string, peers: Peers): Promise<VersionedState | "none" | undefined> {
    const { program, clock, signal } = this.#parts;
    const startedMs = clock.now();
    if (startedMs < this.#nextAttemptMs) return undefined;
    try {
      const name = this.#name ?? (await this.#choose(address, peers));
      if (name === null) return "none";
      const stored = name && (await this.#load(name));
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

  #load(name: string): Promise<VersionedState> {
    if (!this.#name) return rollForward(this.#restoreFrom, parseNames([name])[0]!, this.#parts);
    return this.#store.get(name, (path) => readBackup(this.#parts.fileSystem, path));
  }

  /**
   * Returns a name if this node is the one to restore. The members compare their newest backups,
   * because each may have a directory of its own, with the backups of its terms as leader. Returns
   * null if the cluster may start empty.
   */
  async #choose(address: string, peers: Peers): Promise<string | null | undefined> {
    const { clock } = this.#parts;
    // A member's `restoreFrom` overrides the default of the others.
    const isOverridden = (): boolean =>
      this.isDefault && peers.backupProfiles.some(([, one]) => one.restores && !one.isDefault);
    try {
      const newest = isOverridden() ? undefined : newestBackup(await this.#store.list());
      const history =
        newest && (await historyOf(this.#restoreFrom, parseNames([newest])[0]!, this.#parts));
      this.newest = newest ?? null;
      this.reach = history ? history.timeline.head : undefined;
    } catch (error) {
      this.newest = undefined;
      throw error;
    }
    await peers.poll();
    if (isOverridden()) return undefined;
    this.#firstPollMs ??= clock.now();
    const awaitsMember =
      peers.silent.length > 0 && clock.now() < this.#firstPollMs + SILENT_MEMBER_MS;
    const others = peers.backupProfiles.filter(([, { restores }]) => restores);
    if (awaitsMember || others.some(([, { newest }]) => newest === undefined)) return undefined;
    const candidates = [[address, { newest: this.newest, reach: this.reach }] as const, ...others]
      .flatMap(([member, { newest, reach }]) =>
        parseNames(newest ? [newest] : []).map((backup) => {
          const reachMs = Math.max(backup.createdAtMs, reach ? partsOf(reach).timeMs : 0);
          return { ...backup, member, reachMs };
        }),
      )
      .toSorted((a, b) => b.reachMs - a.reachMs || (a.member < b.member ? -1 : 1));
    const [best] = candidates;
    if (!best && this.isDefault) {
      if (peers.silent.length === 0) return null;
      throw new Error(
        `it has no backup here, but ${peers.silent.join(" and ")} may see one. Start all nodes, or ` +
          "run `quorate-replicate restore FILE` or `quorate-replicate restore --empty`",
      );
    }
    if (!best) {
      throw new Error(
        "it has no backup. Check the location, or run `quorate-replicate restore FILE`. If this is " +
          "the first start of the application, remove restoreFrom, or run `quorate-replicate restore --empty`",
      );
    }
    const rival = candidates.find(({ storeId }) => storeId !== best.storeId);
    if (!rival) return best.member === address ? best.name : undefined;
    throw new Error(
      `${best.name} on ${best.member} and ${rival.name} on ${rival.member} have different ` +
        "store IDs. Name the right file in restoreFrom",
    );
  }
}
