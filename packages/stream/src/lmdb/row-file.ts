import { randomUUID } from "node:crypto";
import type { Database } from "lmdb";
import type { Key } from "../core/state/key-groups.ts";
import { type Environment, openEnvironment, stateFailed, transact } from "./environment.ts";
import { StreamError } from "../stream-error.ts";
import { groupOf, keyBytes } from "./key-bytes.ts";
import { isDrop, timersOf } from "./row-bytes.ts";

type Table = Database<Buffer, Buffer>;

/** Names in the table of records. */
const OWNER = Buffer.from("owner");
const FORM = Buffer.from("form");
const MARK = Buffer.from("mark");
const SEALED = Buffer.from("sealed");
const POSITION = Buffer.from("position");

/** Rows of a layer that is made, in the order of their key groups. */
export interface FrozenPage {
  readonly rows: readonly (readonly [group: number, bytes: Uint8Array])[];
  /** Where it ended. */
  readonly last: Buffer | undefined;
}

/**
 * The rows of one operator in one subtask that are not in memory, in three tables of which the later
 * hides the earlier: `main`, what the last layer changed (`frozen`), what changed `since`. A layer has a
 * stamp, which the checkpoint keeps: `mark` is the one that `main` is at, `sealed` the one that it is at
 * together with `frozen`. So whichever of the two a crash makes the newest, the file has it.
 *
 * A transaction is whole or not there when the process is killed. All calls throw `state-failed`.
 */
export class RowFile<K extends Key> {
  readonly path: string;
  readonly #keyGroups: number;
  readonly #environment: Environment;
  readonly #records: Table;
  readonly #main: Table;
  /** What rows of `main` have of timers: found without reading all rows. */
  readonly #timers: Table;
  /** `since` and `frozen` in turn. */
  readonly #changes: readonly Table[];
  #sinceAt = 0;
  readonly #owner: Buffer = Buffer.from(randomUUID());
  #hasTimers = false;
  #isSinceEmpty = true;
  #isFrozenEmpty = true;
  /** Of the layer in `frozen`. */
  #stamp = "";
  #isSealed = false;
  #merging: { last: Buffer | undefined } | undefined;
  #isClosed = false;
  /** Nothing more is read or written: rows in memory need not be those of the file. */
  #failure: StreamError | undefined;

  /** @throws {StreamError} `state-failed`; `invalid-option` if the package `lmdb` is not there */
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

  /** How many rows `main` has. */
  get size(): number {
    return this.#guarded(() => countOf(this.#main));
  }

  /**
   * Whether it has the rows of the layer of that stamp, kept in that form: then all are in `main`. If not,
   * or if it cannot tell, it is empty afterwards.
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
   * Where the log is of which `main` has all that came before, if it is kept in that form. It may have some
   * of what follows, too. What is not in `main` was in no log, or follows.
   */
  positionOf(form: string): string | undefined {
    if (this.#record(FORM) !== form) return undefined;
    this.#clear(this.#changes);
    this.#hasTimers = this.#guarded(() => countOf(this.#timers)) > 0;
    return this.#record(POSITION);
  }

  /** Puts rows of a log in the place of those of their keys. */
  replace(rows: Iterable<readonly [K, Uint8Array]>): void {
    this.#transaction(() => {
      for (const [key, bytes] of rows) this.#mergeRow(this.#key(key), bytes as Buffer);
    });
  }

  /** `main` has all that came before that position. */
  reached(position: string): void {
    this.#transaction(() => this.#records.putSync(POSITION, Buffer.from(position)));
  }

  /**
   * Adds rows to an empty file, of the newest layer first: each does nothing if its key is known by then.
   * `bytesOf` is called for those that do. `isChanged`: they are part of the next layer, too.
   */
  fill<R>(
    rows: Iterable<readonly [K, R]>,
    bytesOf: (row: R) => Uint8Array,
    isChanged: boolean,
  ): void {
    this.#transaction(() => {
      for (const [of, row] of rows) {
        const key = this.#key(of);
        // Keys that were dropped wait there until all is filled.
        if (this.#main.doesExist(key) || this.#frozen.doesExist(key)) continue;
        const bytes = bytesOf(row) as Buffer;
        if (isDrop(bytes)) {
          this.#frozen.putSync(key, bytes);
          continue;
        }
        this.#putMain(key, bytes);
        if (isChanged) this.#since.putSync(key, bytes);
      }
    });
    if (isChanged) this.#isSinceEmpty = false;
  }

  /** It is full; with a stamp, as the layer of that stamp. */
  filled(stamp: string | undefined): void {
    this.#clear([this.#frozen]);
    if (stamp === undefined) return;
    this.#transaction(() => this.#records.putSync(MARK, Buffer.from(stamp)));
  }

  /** The newest bytes of a key: a copy, as values that are decoded may be parts of it. */
  read(of: K): Uint8Array | undefined {
    const key = this.#key(of);
    return this.#guarded(
      () =>
        (this.#isSinceEmpty ? undefined : this.#since.getBinary(key)) ??
        (this.#isFrozenEmpty ? undefined : this.#frozen.getBinary(key)) ??
        this.#main.getBinary(key),
    );
  }

  write(to: "since" | "frozen", rows: Iterable<readonly [K, Uint8Array]>): void {
    const table = to === "since" ? this.#since : this.#frozen;
    this.#transaction(() => {
      for (const [key, bytes] of rows) table.putSync(this.#key(key), bytes as Buffer);
    });
    if (to === "since") this.#isSinceEmpty = false;
    else this.#isFrozenEmpty = false;
  }

  /** `since` becomes `frozen`: the next layer, of the stamp that it returns. */
  freeze(): string {
    if (this.#isSealed) while (this.merge(MERGED_ROWS));
    this.#sinceAt = 1 - this.#sinceAt;
    this.#isFrozenEmpty = this.#isSinceEmpty;
    this.#isSinceEmpty = true;
    this.#stamp = randomUUID();
    return this.#stamp;
  }

  /** `frozen` is all of the layer, which was read to its end: from here on it may be merged. */
  seal(): void {
    const sealed = `${this.#stamp} ${1 - this.#sinceAt}`;
    this.#transaction(() => this.#records.putSync(SEALED, Buffer.from(sealed)));
    this.#isSealed = true;
  }

  /** Up to `max` rows of `frozen`; `after`: what it returned last. */
  frozenPage(after: FrozenPage | undefined, max: number): FrozenPage {
    const entries = this.#page(this.#frozen, after?.last, max);
    const rows = entries.map(([key, bytes]) => [groupOf(key), bytes] as const);
    return { rows, last: entries.at(-1)?.[0] };
  }

  /** Moves up to `max` rows of a sealed layer into `main`, whose mark it is once false says: that was all. */
  merge(max: number): boolean {
    if (!this.#isSealed) return false;
    if (!this.#merging) {
      this.#merging = { last: undefined };
      // From here on `main` alone is of no layer.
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

  /** A `TimersOfRow`, encoded, for each row of `main` that has any. */
  *timers(): Generator<Uint8Array> {
    for (const [, bytes] of this.#entries(this.#timers)) yield bytes;
  }

  /** All that is known of each key, dropped ones included. It must not change meanwhile. */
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

  /** Rows in memory need not be those of the file any more. */
  fail(failure: StreamError): StreamError {
    this.#failure ??= failure;
    return failure;
  }

  /** What was read makes no sense: the next to open the file fills it again. */
  damaged(what: string): StreamError {
    this.#transaction(() => this.#forget());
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

  /** What it is at. */
  #forget(): void {
    for (const name of [MARK, SEALED, POSITION]) this.#records.removeSync(name);
  }

  empty(form: string): void {
    this.#transaction(() => {
      this.#forget();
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

  /** Only while no other run has opened the file: what that one reads would be wrong. */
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

  #key(key: K): Buffer {
    return keyBytes(key, this.#keyGroups);
  }
}

/** Rows that are moved at a time when nothing else is to be done meanwhile. */
const MERGED_ROWS = 4_096;

function countOf(table: Table): number {
  return (table.getStats() as { readonly entryCount: number }).entryCount;
}
