import { chmodSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { is } from "@quorate/runtime/options/internal";
import { open, type RootDatabase } from "lmdb";
import { type ByteString, FROM_KEY } from "../byte-string.ts";
import type { Records } from "../engine/records.ts";
import type { StoreEngine, StoreView, Swept } from "../engine/store-engine.ts";
import { type Entry, isTombstone } from "../history/entry.ts";
import { KvError, validate } from "../kv-error.ts";
import { Commits } from "./commits.ts";
import {
  decodeEntry,
  decodeLiveEntry,
  encodeEntry,
  encodeLiveEntry,
  type LiveEntry,
} from "./entry-codec.ts";
import { LmdbTable } from "./lmdb-table.ts";
import { PastVersions } from "./past-versions.ts";
import { changeKey, MAX_KEY_BYTES, pastKey, placeOf, revisionOf } from "./table-key.ts";
import type { Row } from "./write-buffer.ts";

/** Selects which of two sets of tables holds the state. A restore fills the other set. */
const GENERATION = Buffer.from("generation");
const HEAD = "head";

/** A row of the `changes` table. `change` encodes the revision and the position within it. */
type Version = readonly [change: ByteString, entry: Entry];

/** The data needed to roll back one write of the current transaction. */
interface Undo {
  readonly key: ByteString;
  readonly change: ByteString;
  readonly before: LiveEntry | undefined;
  readonly isTombstone: boolean;
}

/**
 * Stores all key versions in an LMDB file, which may be larger than memory. The `live` table has
 * the current entries, `changes` has all versions in revision order, and `past` indexes each key's
 * superseded changes.
 *
 * Under a replicated log, changes are committed in the background, every 100 ms or 10,000 writes.
 * After a crash, the node replays the rest from its log.
 */
export class LmdbEngine implements StoreEngine {
  readonly maxKeyBytes: number = MAX_KEY_BYTES;
  readonly records: Records;
  /** @internal */
  readonly stateDirectory: string;
  readonly #root: RootDatabase<Buffer, Buffer>;
  readonly #commits: Commits;
  readonly #generation: number;
  readonly #live: LmdbTable;
  readonly #changes: LmdbTable;
  readonly #past: LmdbTable;
  readonly #records: LmdbTable;
  readonly #versions: PastVersions;
  readonly #uncommitted: Undo[] = [];
  /** Changes before this revision were swept: at most one of them remains for each key. */
  #head: number;
  /** The next position within the revision that is being written. */
  #sub = 0;
  /** The revision of the last `write`. */
  #revision = 0;

  private constructor(
    root: RootDatabase<Buffer, Buffer>,
    { path, generation }: { readonly path: string; readonly generation: number },
    commits: Commits = new Commits(root),
  ) {
    const table = (name: string): LmdbTable =>
      new LmdbTable(
        root.openDB(`${name}.${generation}`, { encoding: "binary", keyEncoding: "binary" }),
        commits,
      );
    this.stateDirectory = path;
    this.#root = root;
    this.#commits = commits;
    this.#generation = generation;
    this.#live = table("live");
    this.#changes = table("changes");
    this.#past = table("past");
    this.#records = table("records");
    this.#versions = new PastVersions(this.#live, this.#changes, this.#past);
    this.#head = Number(Buffer.from(this.#records.get(HEAD) ?? NO_BYTES).toString());
    this.records = recordsOf(this.#records);
  }

  /**
   * Opens the store in the directory `path`, which is created if missing. If `path` is a file, as
   * created by earlier versions together with a `-lock` file, that file is opened. Only the
   * owner can read the data.
   *
   * @throws {KvError} `invalid-option`, or `corrupt` with the cause.
   */
  static open(path: string): LmdbEngine {
    // Without a path, lmdb would silently open a temporary database.
    validate.argument("path", path, is.nonEmptyString);
    try {
      const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
      if (!isFile) mkdirSync(path, { recursive: true, mode: 0o700 });
      const root = open<Buffer, Buffer>({
        path,
        // By default, lmdb treats any name that contains a dot as a file.
        noSubdir: isFile,
        maxDbs: 16,
        encoding: "binary",
        keyEncoding: "binary",
        // A commit is on disk when it ends.
        overlappingSync: false,
        // `Commits` forms the transactions itself.
        eventTurnBatching: false,
      });
      makePrivate(isFile ? path : join(path, "data.mdb"));
      return new LmdbEngine(root, { path, generation: Number(root.get(GENERATION) ?? 0) });
    } catch (error) {
      const reason = error instanceof Error ? `: ${error.message}` : "";
      throw new KvError("corrupt", `${path} cannot be opened${reason}`, { cause: error });
    }
  }

  get backlog(): Promise<void> | undefined {
    return this.#commits.backlog;
  }

  get size(): number {
    return this.#live.size;
  }

  get(key: ByteString): Entry | undefined {
    return this.#liveEntry(key)?.entry;
  }

  range(key: ByteString, rangeEnd: ByteString, max?: number, maxBytes?: number): Entry[] {
    if (rangeEnd === "") return this.#one(key);
    return take(this.#live.range(key, endOf(rangeEnd)), entryOfLiveRow, max, maxBytes);
  }

  rangeDown(key: ByteString, rangeEnd: ByteString, max: number, maxBytes?: number): Entry[] {
    if (rangeEnd === "") return this.#one(key);
    return take(this.#live.rangeDown(key, endOf(rangeEnd)), entryOfLiveRow, max, maxBytes);
  }

  count(key: ByteString, rangeEnd: ByteString): number {
    if (rangeEnd === "") return this.#liveEntry(key) ? 1 : 0;
    const end = endOf(rangeEnd);
    if (end !== undefined && end <= key) return 0;
    return this.#live.count(key, end);
  }

  rangeAt(
    revision: number,
    key: ByteString,
    rangeEnd: ByteString,
    max?: number,
    maxBytes?: number,
  ): Entry[] {
    if (rangeEnd === "") {
      const entry = this.#versions.get(revision, key, this.get(key));
      return entry ? [entry] : [];
    }
    const entries = this.#versions.range(revision, { start: key, end: endOf(rangeEnd) });
    return take(entries, (entry) => entry, max, maxBytes);
  }

  changes(revision: number, max: number, maxBytes: number = Infinity): Entry[] {
    const found: Entry[] = [];
    let foundBytes = 0;
    for (const [change, bytes] of this.#changes.range(changeKey(revision, 0), undefined)) {
      const isFull = found.length >= max || foundBytes > maxBytes;
      if (isFull && revisionOf(change) !== found.at(-1)!.modRevision) break;
      const entry = decodeEntry(bytes);
      found.push(entry);
      foundBytes += entry.value.length;
    }
    return found;
  }

  write(entry: Entry): void {
    if (entry.modRevision !== this.#revision) this.#sub = 0;
    this.#revision = entry.modRevision;
    const change = changeKey(entry.modRevision, this.#sub++);
    const before = this.#liveEntry(entry.key);
    const undo = { key: entry.key, change, before, isTombstone: isTombstone(entry) };
    this.#uncommitted.push(undo);
    this.#changes.put(change, encodeEntry(entry));
    if (before) this.#past.put(pastKey(entry.key, before.change), NO_BYTES);
    if (undo.isTombstone) {
      this.#past.put(pastKey(entry.key, change), NO_BYTES);
      this.#live.delete(entry.key);
    } else this.#live.put(entry.key, encodeLiveEntry({ entry, change }));
  }

  commit(): void {
    this.#uncommitted.length = 0;
  }

  rollback(): void {
    for (const undo of this.#uncommitted.toReversed()) {
      const { key, change, before } = undo;
      this.#changes.delete(change);
      if (undo.isTombstone) this.#past.delete(pastKey(key, change));
      if (before) {
        this.#past.delete(pastKey(key, before.change));
        this.#live.put(key, encodeLiveEntry(before));
      } else this.#live.delete(key);
    }
    this.commit();
  }

  sweep(below: number, max: number): Swept {
    const taken: Version[] = [];
    let upTo = below;
    for (const [change, bytes] of this.#changes.range(
      changeKey(this.#head, 0),
      changeKey(below, 0),
    )) {
      const revision = revisionOf(change);
      if (taken.length >= max && revision !== taken.at(-1)![1].modRevision) {
        upTo = revision;
        break;
      }
      taken.push([change, decodeEntry(bytes)]);
    }
    const removed = this.#prune(taken);
    this.#moveHead(upTo);
    return { removed, upTo };
  }

  load(entry: Entry): void {
    const change = this.#freeChange(entry.modRevision);
    this.#changes.put(change, encodeEntry(entry));
    this.#live.put(entry.key, encodeLiveEntry({ entry, change }));
    if (entry.modRevision >= this.#head) this.#moveHead(entry.modRevision + 1);
  }

  view(): StoreView {
    const transaction = this.#root.useReadTransaction();
    const head = this.#head;
    const range = this.#changes.freeze(transaction);
    const entries = function* (start: ByteString, end: ByteString | undefined): Generator<Entry> {
      for (const [, bytes] of range(start, end)) yield decodeEntry(bytes);
    };
    return {
      base: () => entries(changeKey(0, 0), changeKey(head, 0)),
      changes: (from) => entries(changeKey(Math.max(head, from), 0), undefined),
      release: () => transaction.done(),
    };
  }

  batch<R>(run: () => R, isLogged: boolean = false): R {
    return this.#commits.batch(run, isLogged);
  }

  flush(): Promise<void> {
    return this.#commits.flush();
  }

  fresh(): LmdbEngine {
    const engine = this.#otherGeneration();
    // Discard the leftovers of an interrupted restore.
    for (const table of engine.#tables()) table.clear();
    engine.#head = 0;
    return engine;
  }

  adopt(): void {
    const before = this.#otherGeneration();
    this.batch(() => {
      this.#root.putSync(GENERATION, Buffer.from(String(this.#generation)));
      for (const table of before.#tables()) table.clear();
    });
  }

  close(): Promise<void> {
    return this.#commits.close();
  }

  /** Opens the set of tables that this engine does not use. */
  #otherGeneration(): LmdbEngine {
    const other = { path: this.stateDirectory, generation: 1 - this.#generation };
    return new LmdbEngine(this.#root, other, this.#commits);
  }

  #tables(): LmdbTable[] {
    return [this.#live, this.#changes, this.#past, this.#records];
  }

  #liveEntry(key: ByteString): LiveEntry | undefined {
    const bytes = this.#live.get(key);
    return bytes && decodeLiveEntry(key, bytes);
  }

  #one(key: ByteString): Entry[] {
    const entry = this.get(key);
    return entry ? [entry] : [];
  }

  /**
   * Returns an unused change key in `revision`. A backup that is loaded in pieces may add to the
   * same revision several times, in any order.
   */
  #freeChange(revision: number): ByteString {
    const next = changeKey(revision, this.#sub++);
    if (!this.#changes.get(next)) return next;
    const taken = this.#changes.rangeDown(changeKey(revision, 0), changeKey(revision + 1, 0));
    const [last] = taken;
    this.#sub = placeOf(last![0]) + 1;
    return changeKey(revision, this.#sub++);
  }

  #moveHead(revision: number): void {
    this.#head = revision;
    this.#records.put(HEAD, Buffer.from(String(revision)));
  }

  /**
   * Removes the versions that `swept` supersedes, and its tombstones. Changes are swept in order,
   * so each has one predecessor left, or none if it created its key.
   */
  #prune(swept: readonly Version[]): Entry[] {
    const obsolete: Version[] = [];
    const latest = new Map<ByteString, Version>();
    for (const version of swept) {
      const [change, entry] = version;
      if (entry.version !== 1) {
        const before = latest.get(entry.key) ?? this.#versionBefore(entry.key, change);
        if (before) obsolete.push(before);
      }
      if (isTombstone(entry)) obsolete.push(version);
      else latest.set(entry.key, version);
    }
    for (const [change, { key }] of obsolete) {
      this.#changes.delete(change);
      this.#past.delete(pastKey(key, change));
    }
    return obsolete.map(([, entry]) => entry);
  }

  #versionBefore(key: ByteString, change: ByteString): Version | undefined {
    const before = this.#versions.changeBefore(key, change);
    return before === undefined ? undefined : [before, decodeEntry(this.#changes.get(before)!)];
  }
}

const NO_BYTES = new Uint8Array(0);

function endOf(rangeEnd: ByteString): ByteString | undefined {
  return rangeEnd === FROM_KEY ? undefined : rangeEnd;
}

function entryOfLiveRow([key, bytes]: Row): Entry {
  return decodeLiveEntry(key, bytes).entry;
}

/** Collects entries until there are `max`, or the values of two or more exceed `maxBytes`. */
function take<T>(
  rows: Iterable<T>,
  entryOf: (row: T) => Entry,
  max: number = Infinity,
  maxBytes: number = Infinity,
): Entry[] {
  const found: Entry[] = [];
  let bytes = 0;
  for (const row of rows) {
    const entry = entryOf(row);
    bytes += entry.value.length;
    if (found.push(entry) >= max || (bytes > maxBytes && found.length > 1)) break;
  }
  return found;
}

function recordsOf(table: LmdbTable): Records {
  // The prefix separates the callers' records from the engine's own.
  return {
    get: (name) => table.get(`r/${name}`),
    set: (name, value) => table.put(`r/${name}`, Buffer.from(value)),
    delete: (name) => table.delete(`r/${name}`),
    *startingWith(prefix) {
      for (const [name, value] of table.range(`r/${prefix}`, `r/${prefix}\u00ff`)) {
        yield [name.slice(2), value];
      }
    },
  };
}

/** Also covers the files of earlier versions, which were readable by everyone. */
function makePrivate(file: string): void {
  try {
    chmodSync(file, 0o600);
  } catch (error) {
    // The file belongs to another user, or its volume has no modes.
    if (!["EPERM", "ENOTSUP"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
