import { type Clock, pause, systemClock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options";
import { type BackupPart, exportBackup } from "../backup/export-backup.ts";
import { importBackup } from "../backup/import-backup.ts";
import { MemoryEngine } from "../engine/memory-engine.ts";
import { KvError, validate } from "../kv-error.ts";
import {
  ARCHIVE_RULES,
  BACKUP_SOURCE,
  BACKUP_TARGET,
  CREATE_RULES,
  FOLLOW_RULES,
  PRUNE_RULES,
  validateMoment,
} from "./archive-rules.ts";
import { type ArchivedPart, Chains, nameOf, partOf } from "./archived-part.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";
import { prunable, type Retention } from "./retention.ts";
import { type Fault, faultsOf, missingBefore } from "./verify-parts.ts";

/** The store to back up: a `KvClient`, or a `KvStateMachine` in the same process. */
export interface BackupSource {
  exportFrom(revision: number): BackupPart | Promise<BackupPart>;
}

/** The store to restore into: a `KvClient`, or a `KvStateMachine` whose node was never started. */
export interface BackupTarget<O extends { readonly revision?: number }, R> {
  importFrom(parts: readonly AsyncIterable<Uint8Array>[], options?: O): Promise<R>;
}

/**
 * - `incremental`: the changes since the previous part.
 * - `differential`: the changes since the last full part, so that a restore needs two parts.
 * - `full`: the whole store.
 */
export type BackupKind = "full" | "incremental" | "differential";

export interface CreateOptions {
  /** @default "incremental" */
  readonly kind?: BackupKind;
  /** Called with the bytes written so far and the estimated total, which is 0 if unknown. */
  readonly onProgress?: (bytes: number, about: number) => void;
}

/** The result of `Archive.create`. */
export interface CreatedBackup {
  /** The new part, or undefined if the store has not changed since the last backup. */
  readonly part: ArchivedPart | undefined;
  /**
   * The reason why a full backup was made although another kind was requested:
   *
   * - `first`: there was no backup to build on.
   * - `forgotten`: the store has compacted the revisions after the last backup.
   * - `another-store`: the last backup is of a different store, or of this one before a restore.
   */
  readonly fullSince: "first" | "forgotten" | "another-store" | undefined;
}

/** Selects the state to restore. The default is the newest. */
export interface Moment {
  /** Restores the store as of this revision. */
  readonly revision?: number | undefined;
  /** Restores the last part created by this time, in ms since 1970. */
  readonly timeMs?: number | undefined;
}

export interface FollowOptions {
  /** Stops the continuous backup. */
  readonly signal: AbortSignal;
  /**
   * Interval between parts, in ms. Writes of this period can be lost with the store.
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
  readonly onPart?: (created: CreatedBackup) => void;
  /** Called for each failure. The next successful part includes the changes that were missed. */
  readonly onFailure?: (error: unknown) => void;
}

export interface ArchiveOptions {
  /** The storage for the parts. Several stores can share it if each has a name. */
  readonly objects: ObjectStore;
  /**
   * The store's name, as in `serveKv`: up to 64 letters, digits, dots, underscores and hyphens.
   *
   * @default no name
   */
  readonly store?: string | undefined;
}

/** Creates, restores, verifies and prunes the backups of one store. */
export class Archive {
  readonly #objects: ObjectStore;
  readonly #store: string | undefined;
  readonly #clock: Clock;

  constructor(options: ArchiveOptions, { clock = systemClock }: { readonly clock?: Clock } = {}) {
    const { objects, store } = validate.options("Archive", options, ARCHIVE_RULES);
    validate.argument("clock", clock, is.object("a Clock", ["wallTime"]));
    this.#objects = objects;
    this.#store = store === "" ? undefined : store;
    this.#clock = clock;
  }

  /** Lists this store's parts in creation order. Other objects are ignored. */
  async parts(): Promise<readonly ArchivedPart[]> {
    const parts = partsIn(await this.#objects.list());
    return parts.filter(({ store }) => store === this.#store);
  }

  /**
   * Adds a part. The store can accept writes during the backup.
   *
   * @throws {KvError} `unavailable`, or any error of the object store. No part was added.
   */
  async create(source: BackupSource, options?: CreateOptions): Promise<CreatedBackup> {
    validate.argument("source", source, BACKUP_SOURCE);
    const { kind = "incremental", onProgress } = validate.options("create", options, CREATE_RULES);
    const end = endOfArchive(await this.parts(), kind);
    const created = await this.#createAfter(end, source, onProgress);
    return kind === "full" ? { ...created, fullSince: undefined } : created;
  }

  /**
   * Adds incremental parts continuously, so that every revision can be restored. Resolves after
   * `signal` aborts.
   */
  async follow(source: BackupSource, options: FollowOptions): Promise<void> {
    validate.argument("source", source, BACKUP_SOURCE);
    const checked = validate.options("follow", options, FOLLOW_RULES);
    const { signal, everyMs = 1_000, consolidateEveryMs = 3_600_000, onPart, onFailure } = checked;
    let end: End | undefined;
    let consolidating: Promise<void> | undefined;
    while (!signal.aborted) {
      try {
        end ??= endOfArchive(await this.parts());
        const created = await this.#createAfter(end, source);
        if (created.part) end = endWith(created.part, end);
        onPart?.(created);
        const isDue = this.#clock.wallTime() - end.fullAtMs >= consolidateEveryMs;
        if (isDue && end.last?.after !== undefined && !consolidating) {
          end = { ...end, fullAtMs: this.#clock.wallTime() };
          // Incremental backups continue during the consolidation.
          consolidating = this.consolidate()
            .then(
              (full) => {
                if (full && end?.last?.revision === full.revision) end = { ...end, last: full };
              },
              (error: unknown) => onFailure?.(error),
            )
            .finally(() => (consolidating = undefined));
        }
      } catch (error) {
        end = undefined;
        onFailure?.(error);
      }
      await pause(this.#clock, everyMs, [signal]);
    }
    await consolidating;
  }

  /**
   * Merges the existing parts into a new full part, without contacting the store. Restoring the
   * newest state then needs only one object.
   *
   * @returns The new part, or undefined if the newest part is already a full one.
   */
  async consolidate(): Promise<ArchivedPart | undefined> {
    const parts = await this.parts();
    const chains = new Chains(parts);
    const last = parts.findLast((part) => chains.has(part));
    const chain = last ? chains.to(last) : [];
    if (chain.length < 2) return undefined;
    const chunks = chain.map(({ name }) => this.#objects.get(name));
    const store = await importBackup(new MemoryEngine(), chunks, { keepsPast: false });
    return this.#add(exportBackup(store, 0), last!.madeAtMs);
  }

  /**
   * Restores an earlier state into `target`. Options other than `revision` and `timeMs` are passed
   * to `target.importFrom`.
   *
   * @returns The result of `target.importFrom`.
   * @throws {KvError} `not-found` if no backup covers the moment, `wrong-part` if a required part
   *   is missing, or any error of `target.importFrom`.
   */
  async restore<O extends { readonly revision?: number }, R>(
    target: BackupTarget<O, R>,
    moment: Moment & Omit<O, "revision">,
  ): Promise<R> {
    validate.argument("target", target, BACKUP_TARGET);
    validateMoment(moment);
    const { revision, timeMs, ...options } = moment;
    const parts = await this.parts();
    const last = lastOf(parts, { revision, timeMs });
    const chains = new Chains(parts);
    const isWhole = revision === undefined || revision === last.revision;
    const chain = isWhole ? chains.toEndOf(last) : chains.to(last);
    if (chain.length === 0) throw missingBefore(last, parts);
    const chunks = chain.map(({ name }) => this.#objects.get(name));
    return target.importFrom(chunks, { ...options, revision: revision ?? last.revision } as O);
  }

  /** Reads all parts, and returns those that are corrupt, missing, duplicated or misnamed. */
  async verify(options?: Pick<CreateOptions, "onProgress">): Promise<readonly Fault[]> {
    const { onProgress } = validate.options("verify", options, { onProgress: is.function });
    return faultsOf(await this.parts(), this.#objects, onProgress);
  }

  /** Removes the parts that the retention policy does not need, and returns them. */
  async prune(
    options: Retention & { readonly dryRun?: boolean },
  ): Promise<readonly ArchivedPart[]> {
    const { dryRun = false, ...keep } = validate.options("prune", options, PRUNE_RULES);
    const removed = prunable(await this.parts(), keep, this.#clock.wallTime());
    // Newest first, so that an interruption never leaves a part without its predecessor.
    for (const { name } of dryRun ? [] : removed.toReversed()) await this.#objects.remove(name);
    return removed;
  }

  async #createAfter(
    { last, newestMs }: End,
    source: BackupSource,
    onProgress?: CreateOptions["onProgress"],
  ): Promise<CreatedBackup> {
    // Keep the parts in order even if the clock was set back.
    const madeAtMs = Math.max(this.#clock.wallTime(), newestMs + 1);
    const add = (part: BackupPart): Promise<ArchivedPart> => this.#add(part, madeAtMs, onProgress);
    const next = last ? await partAfter(last, source) : "first";
    if (typeof next === "string") {
      return { part: await add(await source.exportFrom(0)), fullSince: next };
    }
    if (next.revision >= next.fromRevision) return { part: await add(next), fullSince: undefined };
    await discard(next);
    return { part: undefined, fullSince: undefined };
  }

  async #add(
    part: BackupPart,
    madeAtMs: number,
    onProgress?: CreateOptions["onProgress"],
  ): Promise<ArchivedPart> {
    const name = nameOf(part, { store: this.#store, madeAtMs });
    let bytes = 0;
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const chunk of part) {
        yield chunk;
        bytes += chunk.length;
        onProgress?.(bytes, part.aboutBytes);
      }
    }
    await this.#objects.put(name, counted());
    return partOf({ name, bytes })!;
  }
}

/** The end of the archive, from which the next part continues. */
interface End {
  /** The part to continue from, or undefined if the next part must be a full one. */
  readonly last: ArchivedPart | undefined;
  /** The creation time of the newest part. */
  readonly newestMs: number;
  /** The time of the newest full part, or of the last attempt to consolidate. */
  readonly fullAtMs: number;
}

function endOfArchive(parts: readonly ArchivedPart[], kind: BackupKind = "incremental"): End {
  const chains = new Chains(parts);
  const isBase = ({ after }: ArchivedPart): boolean =>
    kind === "incremental" || (kind === "differential" && after === undefined);
  return {
    last: parts.findLast((part) => isBase(part) && chains.has(part)),
    newestMs: parts.at(-1)?.madeAtMs ?? 0,
    fullAtMs: parts.findLast(({ after }) => after === undefined)?.madeAtMs ?? 0,
  };
}

function endWith(part: ArchivedPart, { fullAtMs }: End): End {
  const { madeAtMs, after } = part;
  return { last: part, newestMs: madeAtMs, fullAtMs: after === undefined ? madeAtMs : fullAtMs };
}

/** Returns the names of the stores that have backups in `objects`. An unnamed store is "". */
export async function storesIn(objects: Pick<ObjectStore, "list">): Promise<readonly string[]> {
  const names = partsIn(await objects.list()).map(({ store = "" }) => store);
  return [...new Set(names)].toSorted((a, b) => (a < b ? -1 : 1));
}

function partsIn(objects: readonly StoredObject[]): readonly ArchivedPart[] {
  const parts = objects.map(partOf).filter((part) => part !== undefined);
  return parts.toSorted((a, b) => a.madeAtMs - b.madeAtMs);
}

/** Exports the changes after a part, or returns the reason why the store cannot. */
async function partAfter(
  { revision, mark }: ArchivedPart,
  source: BackupSource,
): Promise<BackupPart | "forgotten" | "another-store"> {
  try {
    const part = await source.exportFrom(revision + 1);
    if (part.after === mark) return part;
    await discard(part);
    return part.after === undefined ? "forgotten" : "another-store";
  } catch (error) {
    if (!(error instanceof KvError)) throw error;
    if (error.code === "compacted") return "forgotten";
    if (error.code === "future-revision") return "another-store";
    throw error;
  }
}

/** Releases an unneeded part. The node holds its resources until it is read or closed. */
async function discard(part: BackupPart): Promise<void> {
  const chunks = part[Symbol.asyncIterator]();
  await chunks.next();
  await chunks.return?.();
}

function lastOf(parts: readonly ArchivedPart[], { revision, timeMs }: Moment): ArchivedPart {
  const has = (part: ArchivedPart): boolean => {
    if (timeMs !== undefined && part.madeAtMs > timeMs) return false;
    if (revision === undefined) return true;
    return part.revision >= revision && (part.after === undefined || part.fromRevision <= revision);
  };
  const found =
    parts.findLast((part) => has(part) && (revision === undefined || part.after !== undefined)) ??
    // The history within a full part may reach back far enough. The oldest reaches furthest.
    parts.find(has);
  if (found) return found;
  throw new KvError("not-found", "no backup covers the requested moment");
}
