import {
  type Clock,
  type ObjectStore,
  pause,
  type Random,
  systemClock,
  systemRandom,
} from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { KvError, validate } from "../kv-error.ts";
import {
  ARCHIVE_DEPENDENCY_RULES,
  ARCHIVE_RULES,
  BACKUP_SOURCE,
  BACKUP_TARGET,
  CREATE_RULES,
  FOLLOW_RULES,
  MOMENT,
  MOMENT_RULES,
  PRUNE_RULES,
  VERIFY_RULES,
  withoutLocation,
  WRITER_RULES,
} from "./archive-rules.ts";
import {
  type ArchiveWriter,
  type BackupSource,
  type CreatedBackup,
  type CreateOptions,
  PartWriter,
  warnOfFailure,
  type WriterOptions,
} from "./archive-writer.ts";
import { type ArchivedPart, partsIn, storeIdIn } from "./archived-part.ts";
import type { PartFault } from "./check-part.ts";
import { locateBackup, type LocatedBackup, type PointInTime } from "./locate-backup.ts";
import { PartStorage } from "./part-storage.ts";
import { readChain, type RestoreReport } from "./read-chain.ts";
import { prunable, type Retention } from "./retention.ts";
import { requireNoRivals } from "./rivals.ts";
import { type PositionFault, type VerifyOptions, verifyParts } from "./verify-parts.ts";

/**
 * The store to restore into: a `KvClient`, or a `KvStateMachine` whose node was never started. If
 * `importFrom` rejects because of a corrupt part, it may be called again with other parts.
 */
export interface BackupTarget<O extends { readonly revision?: number }, R> {
  importFrom(parts: readonly AsyncIterable<Uint8Array>[], options?: O): Promise<R>;
}

/** Options for `Archive.follow`. */
export interface FollowOptions {
  /** Stops the continuous backup. */
  readonly signal: AbortSignal;
  /**
   * Interval between parts, in ms. If the store is lost, so are the writes since the last part.
   *
   * @default 1_000
   */
  readonly everyMs?: number;
  /**
   * Interval at which the parts since the last full one are consolidated, in ms.
   *
   * @default 3_600_000
   */
  readonly consolidateEveryMs?: number;
  /** Called after each successful backup, also if the store had not changed. */
  readonly onPart?: (created: CreatedBackup) => void;
  /**
   * Called for each failure. The next successful part includes the changes that were missed. By
   * default, the first failure after a success emits a process warning.
   */
  readonly onFailure?: (error: unknown) => void;
}

/** Options for `Archive`. */
export interface ArchiveOptions {
  /** The storage for the parts. Several stores can share it if each has a name. */
  readonly objects: ObjectStore;
  /**
   * The store's name, as in `serveKv`: up to 64 letters, digits, dots, underscores and hyphens.
   *
   * @default no name
   */
  readonly store?: string | undefined;
  /**
   * Backs up a store that is encrypted at rest although `objects` does not encrypt. Set it only for
   * a location that has its own encryption.
   *
   * @default false
   */
  readonly plaintext?: boolean | undefined;
}

/** Optional dependencies of `Archive`. */
export interface ArchiveDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** Generates history IDs. @default systemRandom */
  readonly random?: Random;
}

/** Creates, restores, verifies and prunes the backups of one store. */
export class Archive {
  readonly #storage: PartStorage;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #acceptsEncrypted: boolean;

  /** @throws {KvError} `invalid-option`. */
  constructor(options: ArchiveOptions, dependencies?: ArchiveDependencies) {
    const {
      objects,
      store,
      plaintext = false,
    } = validate.options("Archive", options, ARCHIVE_RULES);
    const { clock = systemClock, random = systemRandom } = validate.options(
      "Archive",
      dependencies,
      ARCHIVE_DEPENDENCY_RULES,
    );
    this.#storage = new PartStorage(objects, store === "" ? undefined : store);
    this.#acceptsEncrypted = plaintext || objects.isEncrypted === true;
    this.#clock = clock;
    this.#random = random;
  }

  /** Lists this store's parts in creation order. Other objects are ignored. */
  parts(): Promise<readonly ArchivedPart[]> {
    return this.#storage.list();
  }

  /**
   * Adds a part. The store can accept writes during the backup.
   *
   * @throws {KvError} `unavailable`, or any error of the object store. `invalid-option` if the store
   *   or the last backup is encrypted and `objects` is not, or, with `isStoreReplaced`, if `source`
   *   is another store.
   */
  async create(source: BackupSource, options?: CreateOptions): Promise<CreatedBackup> {
    const writer = this.writer(source, { consolidateEveryMs: Infinity });
    const { part, fullSince } = await writer.add(validate.options("create", options, CREATE_RULES));
    return { part, fullSince };
  }

  /**
   * Returns a writer, which adds a part whenever you call `add`. It lists the archive only at the
   * start, after a failed upload and once an hour, and consolidates parts in the background.
   */
  writer(source: BackupSource, options?: WriterOptions): ArchiveWriter {
    validate.argument("source", source, BACKUP_SOURCE);
    const checked = validate.options("writer", options, WRITER_RULES);
    const dependencies = { clock: this.#clock, random: this.#random };
    return new PartWriter(
      this.#storage,
      source,
      { ...checked, acceptsEncrypted: this.#acceptsEncrypted },
      dependencies,
    );
  }

  /**
   * Adds incremental parts continuously, so that every revision can be restored. Resolves after
   * `signal` aborts.
   */
  async follow(source: BackupSource, options: FollowOptions): Promise<void> {
    const checked = validate.options("follow", options, FOLLOW_RULES);
    const { signal, everyMs = 1_000, consolidateEveryMs, onPart, onFailure } = checked;
    const writer = this.writer(source, { consolidateEveryMs, onFailure });
    let isFailing = false;
    try {
      while (!signal.aborted) {
        try {
          const { part, fullSince } = await writer.add();
          onPart?.({ part, fullSince });
          isFailing = false;
        } catch (error) {
          if (onFailure) onFailure(error);
          else if (!isFailing) warnOfFailure(error);
          isFailing = true;
        }
        await pause(this.#clock, everyMs, [signal]);
      }
    } finally {
      await writer.stop();
    }
  }

  /**
   * Merges the existing parts into a new full part, without contacting the store. Restoring the
   * newest state then needs only one object. The whole store must fit in memory.
   *
   * @returns The new part, or undefined if the newest state already needs only one.
   */
  consolidate(): Promise<ArchivedPart | undefined> {
    return this.#storage.consolidate();
  }

  /**
   * Returns the state that `restore` would restore, and the parts that it would read.
   *
   * @throws {KvError} `not-found` or `compacted` if no backup covers the moment, `wrong-part` if a
   *   required part is missing, or `invalid-option` if the moment is in several histories, or if
   *   a store and its copy both back up to the archive and the moment has no `history`.
   */
  async locate(moment: PointInTime = {}): Promise<LocatedBackup> {
    const checked = validate.options("locate", withoutLocation(moment), MOMENT_RULES);
    return locateBackup(this.#storage.objects, await this.parts(), checked);
  }

  /**
   * Restores an earlier state into `target`. Options that are not part of `PointInTime` are passed to
   * `target.importFrom`, which must reject unknown ones. If a part is corrupt, another chain to the
   * same state is used if one exists.
   *
   * @returns The result of `target.importFrom`.
   * @throws {KvError} The errors of `locate` and of `target.importFrom`.
   */
  async restore<O extends { readonly revision?: number }, R>(
    target: BackupTarget<O, R>,
    moment: PointInTime & Omit<O, "revision">,
  ): Promise<R> {
    return (await this.restoreWithReport(target, moment)).result;
  }

  /** Same as `restore`, and also returns the position restored and the parts read. */
  async restoreWithReport<O extends { readonly revision?: number }, R>(
    target: BackupTarget<O, R>,
    moment: PointInTime & Omit<O, "revision">,
  ): Promise<RestoreReport<R>> {
    validate.argument("target", target, BACKUP_TARGET);
    validate.argument("moment", moment, MOMENT);
    const { history, revision, timeMs, ...options } = withoutLocation(moment);
    validate.options<PointInTime>("restore", { history, revision, timeMs }, MOMENT_RULES);
    const { objects } = this.#storage;
    const parts = await this.parts();
    const backup = await locateBackup(objects, parts, { history, revision, timeMs });
    // A client skips revisions. After an earlier state, the original reached those of later parts.
    const highestRevision = parts.reduce((max, part) => Math.max(max, part.revision), 0);
    const skip = "advanceRevision" in target && { highestRevision };
    const storeId = !backup.parts.some((part) => part.storeId) && storeIdIn(parts, backup.history);
    const given = { ...skip, ...(storeId && { storeId }), ...options, revision: backup.revision };
    return readChain(objects, parts, backup, (chain) => target.importFrom(chain, given as O));
  }

  /**
   * Reads all parts, and returns those that are corrupt, missing, duplicated or misnamed, followed
   * by the `positions` that cannot be restored.
   *
   * @throws {KvError} `not-found` if the archive has no backup of this store.
   */
  verify(
    options?: VerifyOptions & { readonly positions?: undefined },
  ): Promise<readonly PartFault[]>;
  verify(options: VerifyOptions): Promise<readonly (PartFault | PositionFault)[]>;
  async verify(options?: VerifyOptions): Promise<readonly (PartFault | PositionFault)[]> {
    const checked = validate.options("verify", options, VERIFY_RULES);
    const parts = await this.parts();
    if (parts.length === 0) {
      const advice = "check the directory or bucket, the prefix and the name of the store";
      throw new KvError("not-found", `there are no backups to verify: ${advice}`);
    }
    return verifyParts(this.#storage.objects, parts, checked);
  }

  /**
   * Removes the parts that the retention policy does not need, and returns them. It first reads the
   * full parts that replace them, and throws `invalid-option` if it cannot, unless `verify` is false.
   *
   * With `dryRun: true`, it only returns them. If a part that a retained state needs is missing,
   * nothing is removed from that history. It throws `invalid-option` if a store and its copy both
   * back up to the archive.
   */
  async prune(
    options: Retention & { readonly dryRun?: boolean },
  ): Promise<readonly ArchivedPart[]> {
    const { dryRun = false, ...retention } = validate.options("prune", options, PRUNE_RULES);
    const { objects } = this.#storage;
    const parts = await this.parts();
    requireNoRivals(parts, "nothing was pruned");
    const removed = await prunable(objects, parts, retention, this.#clock.wallTime());
    if (dryRun) return removed;
    // Newest first, so that an interruption never leaves a part without its predecessor.
    for (const { name } of removed.toReversed()) await objects.remove(name);
    return removed;
  }
}

/** Returns the names of the stores that have backups in `objects`. An unnamed store is "". */
export async function storesIn(objects: Pick<ObjectStore, "list">): Promise<readonly string[]> {
  validate.argument("objects", objects, is.object("an ObjectStore", ["list"]));
  const names = partsIn(await objects.list()).map(({ store = "" }) => store);
  return [...new Set(names)].toSorted((a, b) => (a < b ? -1 : 1));
}
