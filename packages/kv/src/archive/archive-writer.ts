import { type Clock, FileSystemError, type Random } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { type BackupPart, discard } from "../backup/export-backup.ts";
import { hashOfKeys, type StateHashes } from "../backup/live-hash.ts";
import { KvError, validate } from "../kv-error.ts";
import { CREATE_RULES } from "./archive-rules.ts";
import { type ArchivedPart, isFull, type Position, storeIdIn } from "./archived-part.ts";
import { Chains } from "./chains.ts";
import { asFault, isEncrypted } from "./check-part.ts";
import { newestRestorable, type PartStorage } from "./part-storage.ts";
import { writerOf } from "./rivals.ts";

/** The store to back up: a `KvClient`, or a `KvStateMachine` in the same process. */
export interface BackupSource {
  exportFrom(revision: number): BackupPart | Promise<BackupPart>;
}

/**
 * - `incremental`: the changes since the previous part.
 * - `differential`: the changes since the last full part, so that a restore needs two parts.
 * - `full`: the whole store.
 */
export type BackupKind = "full" | "incremental" | "differential";

/** Options for `Archive.create` and `ArchiveWriter.add`. */
export interface CreateOptions {
  /** @default "incremental" */
  readonly kind?: BackupKind;
  /**
   * Accepts a store whose ID is not the archive's. Its backups then become
   * the ones that `restore` selects, and that `prune` retains.
   *
   * @default false
   */
  readonly newHistory?: boolean;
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
   * - `forgotten`: the store has compacted the revisions after the last backup, or skipped them in
   *   a restore.
   * - `another-store`: the last backup is of a different store, or of this one before a restore.
   */
  readonly fullSince: "first" | "forgotten" | "another-store" | undefined;
}

/** The result of `ArchiveWriter.add`. */
export interface AddedBackup extends CreatedBackup {
  /** The newest state that the archive now covers, also if no part was added. */
  readonly position: Position;
}

/** Options for `Archive.writer`. */
export interface WriterOptions {
  /**
   * Interval at which the parts since the last full one are consolidated in the background, in ms.
   * `Infinity` turns this off.
   *
   * @default 3_600_000
   */
  readonly consolidateEveryMs?: number | undefined;
  /** Called when a consolidation fails. The default emits a process warning. */
  readonly onFailure?: ((error: unknown) => void) | undefined;
}

/** Adds parts of one store to an archive, without listing the archive for each. */
export interface ArchiveWriter extends AsyncDisposable {
  /**
   * Same as `Archive.create`, and also returns the position reached. After a failure, call it
   * again: the next part includes the changes that were missed.
   *
   * @throws {KvError} `overloaded` if the previous call has not finished; `stopped`.
   */
  add(options?: CreateOptions): Promise<AddedBackup>;
  /** Waits for a running `add` and consolidation. */
  stop(): Promise<void>;
}

interface PartWriterOptions extends WriterOptions {
  /** Whether a store that is encrypted at rest may be backed up. */
  readonly acceptsEncrypted: boolean;
}

type FullReason = NonNullable<CreatedBackup["fullSince"]>;

/** An exported part. `hashes` is undefined if the store runs a version that has none. */
interface Export {
  readonly part: BackupPart;
  readonly hashes: StateHashes | undefined;
}

/** The cached end of the archive. */
interface ArchiveEnd {
  /** The part to continue from, or undefined if the next part must be a full one. */
  last: ArchivedPart | undefined;
  /** The newest full part of the same history. */
  lastFull: ArchivedPart | undefined;
  /** The creation time of the newest part of any history. */
  newestMs: number;
  /** The ID of the store that wrote `last`, if it is known. */
  storeId: string | undefined;
  /** The writer of the newest part of any history that has one. */
  writer: string | undefined;
  readonly listedAtMs: number;
}

/** The archive is listed again after this long, in case another process has changed it. */
const RELIST_AFTER_MS = 3_600_000;
/**
 * A part's name may have no state hash. The hash is then computed by restoring the part's chain
 * into memory, if the chain is at most this large.
 */
const MAX_REHASH_BYTES = 134_217_728;

export class PartWriter implements ArchiveWriter {
  readonly #storage: PartStorage;
  readonly #source: BackupSource;
  readonly #options: PartWriterOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  #end: ArchiveEnd | undefined;
  /** The history of the last `add`. It is continued even if another store has newer parts. */
  #history: string | undefined;
  #consolidatedAtMs = -Infinity;
  #adding: Promise<AddedBackup> | undefined;
  #consolidating: Promise<void> | undefined;
  #isStopped = false;

  constructor(
    storage: PartStorage,
    source: BackupSource,
    options: PartWriterOptions,
    { clock, random }: { readonly clock: Clock; readonly random: Random },
  ) {
    this.#storage = storage;
    this.#source = source;
    this.#options = options;
    this.#clock = clock;
    this.#random = random;
  }

  async add(options?: CreateOptions): Promise<AddedBackup> {
    const checked = validate.options("add", options, CREATE_RULES);
    if (this.#isStopped) throw new KvError("stopped", "the archive writer was stopped");
    if (this.#adding) throw new KvError("overloaded", "the previous `add` has not finished");
    try {
      return await (this.#adding = this.#add(checked));
    } finally {
      this.#adding = undefined;
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#adding?.catch(() => {});
    await this.#consolidating;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #add(options: CreateOptions): Promise<AddedBackup> {
    const { kind = "incremental", newHistory, onProgress } = options;
    const cached = this.#end;
    const end = await this.#currentEnd();
    // Keep the parts in order even if the clock was set back.
    const madeAtMs = Math.max(this.#clock.wallTime(), end.newestMs + 1);
    const { exported, base, history, fullSince } = await this.#export(end, kind);
    const hasDiverged = fullSince === "another-store" && history !== end.last?.history;
    const refusal = this.#refusalOf(exported.part, hasDiverged, newHistory ? undefined : end);
    if (refusal) {
      await discard(exported.part);
      throw refusal;
    }
    const writer = writerOf(exported.part);
    // `rivalsIn` needs a part after each change of the writer, also from a store that is idle. Only
    // a new listing dates it after all parts of the previous writer.
    if (writer && end.writer && writer !== end.writer && (base || end === cached)) {
      await discard(exported.part);
      this.#end = undefined;
      return this.#add({ ...options, kind: base ? "full" : kind });
    }
    const position = { history, revision: exported.part.revision };
    let part: ArchivedPart | undefined;
    if (base && hasNothingNew(exported.part, end.last)) await discard(exported.part);
    else {
      const stateHash = exported.hashes?.end;
      const placement = { history, writer, madeAtMs, after: base?.mark, stateHash };
      // A failed upload may still have stored the object, which only a new listing shows.
      this.#end = undefined;
      part = await this.#storage.put(exported.part, placement, onProgress);
      end.storeId = part.storeId ?? (history === end.last?.history ? end.storeId : undefined);
      end.writer = writer ?? end.writer;
      end.last = part;
      if (isFull(part)) end.lastFull = part;
      end.newestMs = madeAtMs;
      this.#end = end;
    }
    this.#history = history;
    this.#consolidateIfDue(end);
    return { part, fullSince: kind === "full" ? undefined : fullSince, position };
  }

  /** Exports the next part, and decides which part and history it continues. */
  async #export(
    end: ArchiveEnd,
    kind: BackupKind,
  ): Promise<{ exported: Export; history: string; base?: ArchivedPart; fullSince?: FullReason }> {
    const { last, lastFull } = end;
    // Every kind is checked against the last part, so that a history never branches.
    const next = last ? await this.#exportAfter(last) : "first";
    if (!last || typeof next === "string") {
      const exported = await this.#exportFrom(0);
      const reason = typeof next === "string" ? next : "first";
      const fullSince = isOtherId(exported.part, end.storeId) ? "another-store" : reason;
      return { exported, history: this.#newHistory(), fullSince };
    }
    const { history } = last;
    if (kind === "incremental") return { exported: next, history, base: last };
    await discard(next.part);
    if (kind === "full" || !lastFull) return { exported: await this.#exportFrom(0), history };
    const changes = await this.#exportAfter(lastFull);
    if (typeof changes !== "string") return { exported: changes, history, base: lastFull };
    return { exported: await this.#exportFrom(0), history, fullSince: changes };
  }

  /** @param end The end of the archive, unless any store is accepted. */
  #refusalOf(part: BackupPart, hasDiverged: boolean, end?: ArchiveEnd): KvError | undefined {
    if (part.isStoreEncrypted && !this.#options.acceptsEncrypted) return wouldBePlain();
    if (!end?.last) return undefined;
    // Without both IDs, only a store that provably does not continue the last part is another one.
    const isOther = part.storeId && end.storeId ? part.storeId !== end.storeId : hasDiverged;
    return isOther ? anotherStore(part, end.last, end.storeId) : undefined;
  }

  /** Exports the changes after `base`, or returns the reason why the store does not continue it. */
  async #exportAfter(base: ArchivedPart): Promise<Export | FullReason> {
    let exported: Export;
    try {
      exported = await this.#exportFrom(base.revision + 1);
    } catch (error) {
      if (error instanceof KvError && error.code === "compacted") return "forgotten";
      if (error instanceof KvError && error.code === "future-revision") return "another-store";
      throw error;
    }
    const { part, hashes } = exported;
    if (isOtherId(part, this.#end?.storeId)) return discard(part).then(() => "another-store");
    if (hashes?.start !== undefined && base.stateHash === undefined) {
      await discard(part);
      const stateHash = await this.#rehash(base);
      if (stateHash === undefined) return "first";
      const hashed = { ...base, stateHash };
      if (this.#end?.last === base) this.#end.last = hashed;
      return this.#exportAfter(hashed);
    }
    const reason = mismatch(base, exported);
    if (reason) await discard(part);
    return reason ?? exported;
  }

  async #exportFrom(revision: number): Promise<Export> {
    const part = await this.#source.exportFrom(revision);
    try {
      return { part, hashes: await part.stateHashes?.() };
    } catch (error) {
      await discard(part).catch(() => {});
      throw error;
    }
  }

  /** Computes a part's state hash from its chain. Undefined if that is too large or unreadable. */
  async #rehash(part: ArchivedPart): Promise<string | undefined> {
    const parts = await this.#storage.list();
    const chain = new Chains(parts).to(part, part.revision);
    if (chain.reduce((sum, { bytes }) => sum + bytes, 0) > MAX_REHASH_BYTES) return undefined;
    try {
      return hashOfKeys(await this.#storage.load(parts, chain));
    } catch (error) {
      if (asFault(error) || error instanceof FileSystemError) return undefined;
      throw error;
    }
  }

  async #currentEnd(): Promise<ArchiveEnd> {
    const listedAtMs = this.#clock.now();
    if (this.#end && listedAtMs - this.#end.listedAtMs < RELIST_AFTER_MS) return this.#end;
    const parts = await this.#storage.list();
    const newest = parts.at(-1);
    if (newest && (await isEncrypted(this.#storage.objects, newest))) throw missingKeys(newest);
    const chains = new Chains(parts);
    const last = newestRestorable(parts, chains, this.#history) ?? newestRestorable(parts, chains);
    const lastFull = parts.findLast((part) => isFull(part) && part.history === last?.history);
    const storeId = last && storeIdIn(parts, last.history);
    const writer = parts.findLast((part) => part.writer)?.writer;
    const newestMs = newest?.madeAtMs ?? 0;
    return (this.#end = { last, lastFull, storeId, writer, newestMs, listedAtMs });
  }

  #consolidateIfDue(end: ArchiveEnd): void {
    const { consolidateEveryMs = 3_600_000, onFailure = warnOfFailure } = this.#options;
    const { last, lastFull } = end;
    if (!last || !lastFull || last.revision === lastFull.revision || this.#consolidating) return;
    const nowMs = this.#clock.wallTime();
    if (nowMs - Math.max(lastFull.madeAtMs, this.#consolidatedAtMs) < consolidateEveryMs) return;
    this.#consolidatedAtMs = nowMs;
    // Incremental backups continue during the consolidation.
    this.#consolidating = this.#storage
      .consolidate(last.history)
      .then((full) => {
        if (full && end.lastFull === lastFull) end.lastFull = full;
      }, onFailure)
      .catch(warnOfFailure)
      .finally(() => (this.#consolidating = undefined));
  }

  #newHistory(): string {
    const word = (): string => Math.floor(this.#random.next() * 2 ** 32).toString(16);
    return word().padStart(8, "0") + word().padStart(8, "0");
  }
}

/** Returns the reason why an export does not continue `base`, or undefined if it does. */
function mismatch(base: ArchivedPart, { part, hashes }: Export): FullReason | undefined {
  // `after` and `mark` hash only one revision's writes, so two stores can agree on them. The state
  // hashes cover all keys. `after` and `hashes.start` are undefined if compaction has removed the
  // revision to compare.
  if (part.after !== undefined && part.after !== base.mark) return "another-store";
  if (!hashes) return part.after === undefined ? "forgotten" : undefined;
  if (hashes.start === undefined) return "forgotten";
  if (hashes.start === base.stateHash) return undefined;
  // Without `after`, the store's history starts at `base`, which was then made during its restore.
  return part.after === undefined ? "forgotten" : "another-store";
}

/** Whether a part has no changes, or repeats the last differential backup. */
function hasNothingNew(part: BackupPart, last: ArchivedPart | undefined): boolean {
  if (part.revision < part.fromRevision) return true;
  return part.fromRevision === last?.fromRevision && part.revision === last.revision;
}

function isOtherId(part: BackupPart, storeId: string | undefined): boolean {
  return part.storeId !== undefined && storeId !== undefined && part.storeId !== storeId;
}

function anotherStore(part: BackupPart, last: ArchivedPart, storeId: string | undefined): KvError {
  const problem = isOtherId(part, storeId)
    ? `the store has the ID ${part.storeId}, but the last backup is of the store ${storeId}`
    : `the store does not continue the last backup, ${last.name}`;
  const message =
    `${problem}, and a backup would displace it. Restore the store first, or choose another ` +
    "location or `store` name. To start over in this archive, call create with newHistory: true once";
  return new KvError("invalid-option", message, { isStoreReplaced: true });
}

function wouldBePlain(): KvError {
  const message =
    "the store is encrypted, and its backup would not be; wrap the archive's objects with " +
    "encryptedObjects, or set plaintext: true if the location has its own encryption";
  return new KvError("invalid-option", message);
}

function missingKeys(encrypted: ArchivedPart): KvError {
  const message =
    `the last backup, ${encrypted.name}, is encrypted, but no keys were given: ` +
    "pass the keys, or use another location to continue without encryption";
  return new KvError("invalid-option", message);
}

export function warnOfFailure(error: unknown): void {
  const message = `A backup failed, and will be retried: ${messageOf(error)}`;
  emitWarning("QUORATE_BACKUP_FAILED", message, { err: error });
}
