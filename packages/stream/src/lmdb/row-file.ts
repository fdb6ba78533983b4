import { randomUUID } from "node:crypto";
import type { Database } from "lmdb";
import type { Key } from "../core/state/key-groups.ts";
import { type Environment, openEnvironment, stateFailed, transact } from "./environment.ts";
import { StreamError } from "../base/stream-error.ts";
import {
  groupOf,
  keyBytes,
  partBytes,
  partsOfGroup,
  partsOfRow,
  type RowName,
} from "./key-bytes.ts";
import { isDrop, timersOf } from "./row-bytes.ts";

type Table = Database<Buffer, Buffer>;

/** Keys of the metadata table, `records`. */
const OWNER = Buffer.from("owner");
const FORM = Buffer.from("form");
const MARK = Buffer.from("mark");
const SEALED = Buffer.from("sealed");
const POSITION = Buffer.from("position");

/** A page of the frozen layer's rows, ordered by key group. */
export interface FrozenPage {
  readonly rows: readonly (readonly [group: number, bytes: Uint8Array])[];
  /** The last key of the page. */
  readonly last: Buffer | undefined;
}

/**
 * The on-disk rows of one operator in one subtask. There are three tables, and each overrides the
 * previous one: `main`, `frozen` (the changes of the last layer) and `since` (later changes).
 *
 * Each layer has a stamp, which its checkpoint stores. `mark` is the stamp that `main` matches, and
 * `sealed` is the stamp that `main` and `frozen` match together. After a crash, the file can
 * therefore resume from either checkpoint, whichever turns out to be the newest.
 *
 * Transactions are atomic if the process is killed. Every method can throw `state-failed`.
 */
export class RowFile<K extends Key> {
  readonly path: string;
  readonly #keyGroups: number;
  readonly #environment: Environment;
  readonly #records: Table;
  readonly #main: Table;
  /** The timers of the rows in `main`, so that a restore need not read all rows. */
  readonly #timers: Table;
  /** Two tables that swap the roles of `since` and `frozen` at each barrier. */
  readonly #changes: readonly Table[];
  /** Index of `since` in `#changes`. */
  #sinceAt = 0;
  /**
   * Written to the file on opening. A different value there means that another run has opened it.
   */
  readonly #owner: Buffer = Buffer.from(randomUUID());
  /** False only if `#timers` is empty, so that writes can skip removing entries from it. */
  #hasTimers = false;
  #isSinceEmpty = true;
  #isFrozenEmpty = true;
  /** The stamp of the layer in `frozen`. */
  #stamp = "";
  /** True from `seal` until `frozen` is merged into `main`. */
  #isSealed = false;
  /** Set during a merge. `last` is the last key that has been merged. */
  #merging: { last: Buffer | undefined } | undefined;
  #isClosed = false;
  /** Once set, every access fails, because memory and file may be inconsistent. */
  #failure: StreamError | undefined;

  /** @throws {StreamError} `state-failed`; `invalid-option` if `lmdb` is not installed */
  constructor(path: string, keyGroups: number) {
    this.path = path;
    this.#keyGroups = keyGroups;
    this.#environment = openEnvironment(path);
    const table = (name: string): Table =>
      this.#environment.openDB(name, { encoding: "binary", keyEncoding: "binary" });
    [this.#records, this.#main, this.#timers] = this.#guarded(() => {
      return [table("records"), table("main"), table("timers")] as const;
    });
    this.#changes = this.#guarded(() => [table("changes-0"), table("changes-1")]);
    this.#guarded(() => this.#records.putSync(OWNER, this.#owner));
  }

  /** Number of rows in `main`, without their parts. */
  get size(): number {
    return this.#guarded(() => {
      let size = countOf(this.#main);
      for (let group = 0; size > 0 && group < this.#keyGroups; group++) {
        size -= this.#main.getKeysCount({ ...partsOfGroup(group) });
      }
      return size;
    });
  }

  /** Relabels a file whose schema is `from`, because its rows are also valid in `to`. */
  upgrade(from: string, to: string): void {
    if (this.#record(FORM) !== from) return;
    this.#transaction(() => this.#records.putSync(FORM, Buffer.from(to)));
  }

  /**
   * Returns true if the file matches the layer `stamp` and the schema `form`; all rows are then in
   * `main`. Otherwise empties the file and returns false.
   */
  resume(form: string, stamp: string | undefined): boolean {
    const isSame = stamp !== undefined && this.#record(FORM) === form;
    const isMarked = isSame && this.#record(MARK) === stamp;
    const sealedAt = isSame
      ? [0, 1].find((at) => this.#record(SEALED) === `${stamp} ${at}`)
      : undefined;
    if (!isMarked && sealedAt === undefined) {
      this.empty(form);
      return false;
    }
    this.#hasTimers = this.#guarded(() => countOf(this.#timers)) > 0;
    if (!isMarked) {
      this.#sinceAt = 1 - (sealedAt as number);
      this.#stamp = stamp as string;
      this.#isSealed = true;
      while (this.merge(MERGED_ROWS));
    }
    this.#clear(this.#changes);
    return true;
  }

  /**
   * Returns the changelog position up to which `main` is complete, if the file has the schema
   * `form`. `main` may also contain later changes. The other tables are cleared: their changes were
   * either never committed or follow that position.
   */
  positionOf(form: string): string | undefined {
    if (this.#record(FORM) !== form) return undefined;
    this.#clear(this.#changes);
    this.#hasTimers = this.#guarded(() => countOf(this.#timers)) > 0;
    return this.#record(POSITION);
  }

  /** Applies changelog entries to `main`. With `isChanged`, a row also goes into the next layer. */
  replace(rows: Iterable<readonly [RowName<K>, Uint8Array, isChanged: boolean]>): void {
    this.#transaction(() => {
      for (const [name, bytes, isChanged] of rows) {
        const key = this.#key(name);
        this.#mergeRow(key, bytes as Buffer);
        this.#isSinceEmpty &&= !isChanged;
        if (isChanged) this.#since.putSync(key, bytes as Buffer);
        else if (!this.#isSinceEmpty) this.#since.removeSync(key);
      }
    });
  }

  /** Records that `main` contains all changes before `position`. */
  reached(position: string): void {
    this.#transaction(() => this.#records.putSync(POSITION, Buffer.from(position)));
  }

  /**
   * Adds restored rows to an emptied file. Pass the newest layer first: a key that was
   * already seen is skipped, without a call of `bytesOf`. With `isChanged`, the rows also go
   * into the next layer.
   */
  fill<R>(
    rows: Iterable<readonly [RowName<K>, R]>,
    bytesOf: (row: R) => Uint8Array,
    isChanged: boolean,
  ): void {
    this.#transaction(() => {
      for (const [of, row] of rows) {
        const key = this.#key(of);
        // `frozen` holds the deleted keys until the restore is complete.
        if (this.#main.doesExist(key) || this.#frozen.doesExist(key)) continue;
        const bytes = bytesOf(row) as Buffer;
        if (isDrop(bytes)) this.#frozen.putSync(key, bytes);
        else this.#putMain(key, bytes);
        if (isChanged) this.#since.putSync(key, bytes);
      }
    });
    if (isChanged) this.#isSinceEmpty = false;
  }

  /** Completes a restore. With a stamp, records that the file matches that layer. */
  filled(stamp: string | undefined): void {
    this.#clear([this.#frozen]);
    if (stamp === undefined) return;
    this.#transaction(() => this.#records.putSync(MARK, Buffer.from(stamp)));
  }

  /** Returns a copy of the key's newest bytes, because decoded values may be views of them. */
  read(of: K): Uint8Array | undefined {
    const key = this.#key(of);
    return this.#guarded(
      () =>
        (this.#isSinceEmpty ? undefined : this.#since.getBinary(key)) ??
        (this.#isFrozenEmpty ? undefined : this.#frozen.getBinary(key)) ??
        this.#main.getBinary(key),
    );
  }

  /** Returns the newest bytes of each part of the key's row. */
  readParts(of: K): readonly Uint8Array[] {
    const parts = new Map<string, Uint8Array>();
    this.#guarded(() => {
      for (const table of [this.#main, this.#frozen, this.#since]) {
        for (const { key, value } of table.getRange({ ...partsOfRow(of, this.#keyGroups) })) {
          parts.set(key.toString("latin1"), value);
        }
      }
    });
    return [...parts.values()].filter((bytes) => !isDrop(bytes));
  }

  write(to: "since" | "frozen", rows: Iterable<readonly [RowName<K>, Uint8Array]>): void {
    const table = to === "since" ? this.#since : this.#frozen;
    this.#transaction(() => {
      for (const [key, bytes] of rows) table.putSync(this.#key(key), bytes as Buffer);
    });
    if (to === "since") this.#isSinceEmpty = false;
    else this.#isFrozenEmpty = false;
  }

  /** Turns `since` into `frozen`, and returns the stamp of this new layer. */
  freeze(): string {
    if (this.#isSealed) while (this.merge(MERGED_ROWS));
    this.#sinceAt = 1 - this.#sinceAt;
    this.#isFrozenEmpty = this.#isSinceEmpty;
    this.#isSinceEmpty = true;
    this.#stamp = randomUUID();
    return this.#stamp;
  }

  /** Records that `frozen` is complete and has been read, so that it may be merged. */
  seal(): void {
    const sealed = `${this.#stamp} ${1 - this.#sinceAt}`;
    this.#transaction(() => this.#records.putSync(SEALED, Buffer.from(sealed)));
    this.#isSealed = true;
  }

  /** Reads up to `max` rows of `frozen`. `after` is the previous page. */
  frozenPage(after: FrozenPage | undefined, max: number): FrozenPage {
    const entries = this.#page(this.#frozen, after?.last, max);
    const rows = entries.map(([key, bytes]) => [groupOf(key), bytes] as const);
    return { rows, last: entries.at(-1)?.[0] };
  }

  /**
   * Moves up to `max` rows of a sealed layer into `main`. Returns false when the merge is complete
   * and `main` has the layer's stamp.
   */
  merge(max: number): boolean {
    if (!this.#isSealed) return false;
    if (!this.#merging) {
      this.#merging = { last: undefined };
      // During the merge, `main` alone matches no layer.
      this.#transaction(() => this.#records.removeSync(MARK));
    }
    const entries = this.#page(this.#frozen, this.#merging.last, max);
    this.#transaction(() => {
      for (const [key, bytes] of entries) this.#mergeRow(key, bytes);
      if (entries.length === max) return;
      this.#records.putSync(MARK, Buffer.from(this.#stamp));
      this.#records.removeSync(SEALED);
    });
    this.#merging.last = entries.at(-1)?.[0];
    if (entries.length === max) return true;
    this.#merging = undefined;
    this.#isSealed = false;
    this.#clear([this.#frozen]);
    this.#isFrozenEmpty = true;
    return false;
  }

  /** Yields an encoded `TimersOfRow` for each row of `main` that has timers. */
  *timers(): Generator<Uint8Array> {
    for (const [, bytes] of this.#entries(this.#timers)) yield bytes;
  }

  /** Yields each key's newest bytes, including deletions. Do not write during the iteration. */
  *all(): Generator<Uint8Array> {
    for (const [key, bytes] of this.#entries(this.#main)) {
      yield this.#since.getBinary(key) ?? this.#frozen.getBinary(key) ?? bytes;
    }
    for (const [key, bytes] of this.#entries(this.#frozen)) {
      if (!this.#main.doesExist(key)) yield this.#since.getBinary(key) ?? bytes;
    }
    for (const [key, bytes] of this.#entries(this.#since)) {
      if (!this.#main.doesExist(key) && !this.#frozen.doesExist(key)) yield bytes;
    }
  }

  /** Fails all further access, because memory and file may be inconsistent. */
  fail(failure: StreamError): StreamError {
    this.#failure ??= failure;
    return failure;
  }

  /** Reports corruption, and invalidates the file so that the next start rebuilds it. */
  corrupt(what: string): StreamError {
    this.#transaction(() => this.#invalidate());
    return this.fail(stateFailed(this.path, what));
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#environment.close();
  }

  get #since(): Table {
    return this.#changes[this.#sinceAt] as Table;
  }

  get #frozen(): Table {
    return this.#changes[1 - this.#sinceAt] as Table;
  }

  /** Removes the records that link the file to a checkpoint or changelog position. */
  #invalidate(): void {
    for (const name of [MARK, SEALED, POSITION]) this.#records.removeSync(name);
  }

  empty(form: string): void {
    this.#transaction(() => {
      this.#invalidate();
      this.#records.putSync(FORM, Buffer.from(form));
    });
    this.#clear([this.#main, this.#timers, ...this.#changes]);
  }

  #putMain(key: Buffer, bytes: Buffer): void {
    this.#main.putSync(key, bytes);
    const timers = timersOf(bytes) as Buffer;
    if (timers.length > 0) {
      this.#timers.putSync(key, timers);
      this.#hasTimers = true;
    } else if (this.#hasTimers) {
      this.#timers.removeSync(key);
    }
  }

  #mergeRow(key: Buffer, bytes: Buffer): void {
    if (!isDrop(bytes)) return this.#putMain(key, bytes);
    this.#main.removeSync(key);
    if (this.#hasTimers) this.#timers.removeSync(key);
  }

  #page(table: Table, after: Buffer | undefined, max: number): [Buffer, Buffer][] {
    const start = after && { start: after, exclusiveStart: true };
    const page: [Buffer, Buffer][] = [];
    this.#guarded(() => {
      for (const { key, value } of table.getRange({ ...start, limit: max })) {
        page.push([key, value]);
      }
    });
    return page;
  }

  *#entries(table: Table): Generator<[Buffer, Buffer]> {
    let page: [Buffer, Buffer][] = [];
    do {
      page = this.#page(table, page.at(-1)?.[0], MERGED_ROWS);
      yield* page;
    } while (page.length > 0);
  }

  #record(name: Buffer): string | undefined {
    return this.#guarded(() => this.#records.getBinary(name)?.toString());
  }

  #clear(tables: readonly Table[]): void {
    this.#guarded(() => {
      for (const table of tables) table.clearSync();
    });
  }

  /** Fails if another run has opened the file, because a write would corrupt that run's state. */
  #transaction(write: () => void): void {
    this.#guarded(() =>
      transact(this.#environment, () => {
        if (!this.#records.getBinary(OWNER)?.equals(this.#owner)) {
          throw stateFailed(
            this.path,
            "was opened by another run; each running pipeline needs its own state directory",
          );
        }
        write();
      }),
    );
  }

  #guarded<R>(run: () => R): R {
    if (this.#failure) throw this.#failure;
    if (this.#isClosed) throw new StreamError("closed", `${this.path} is closed`);
    try {
      return run();
    } catch (cause) {
      if (cause instanceof StreamError) throw this.fail(cause);
      throw this.fail(stateFailed(this.path, "cannot be read or written", cause));
    }
  }

  #key(name: RowName<K>): Buffer {
    if (typeof name !== "object") return keyBytes(name, this.#keyGroups);
    return partBytes(name.key, name.part, this.#keyGroups);
  }
}

/** Batch size for merges and scans that do not yield to other work. */
const MERGED_ROWS = 4_096;

function countOf(table: Table): number {
  return (table.getStats() as { readonly entryCount: number }).entryCount;
}
