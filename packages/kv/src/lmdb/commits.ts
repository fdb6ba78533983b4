import { ReplicationError } from "@quorate/replication";
import { systemClock, type Timer } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { type RootDatabase, TransactionFlags } from "lmdb";

/** Deferred writes are committed after this time, or when they reach one of the two sizes. */
const COMMIT_AFTER_MS = 100;
/** About 10,000 puts, each of which writes to three tables. */
const COMMIT_AFTER_WRITES = 30_000;
const COMMIT_AFTER_BYTES = 32 * 1024 * 1024;

/** A table that holds writes in memory until they are committed. */
export interface BufferedTable {
  /** Adds the buffered writes to the next transaction of LMDB's writer thread. */
  startCommit(): void;
  /** Drops the writes of `startCommit`, which are now in the file. */
  endCommit(): void;
}

/**
 * Decides when the writes to an LMDB file are committed. A batch that a log can replay is buffered,
 * and is committed together with its neighbors on another thread, one commit at a time. Any other
 * batch is committed before it returns.
 */
export class Commits {
  readonly #root: RootDatabase<Buffer, Buffer>;
  readonly #tables = new Set<BufferedTable>();
  #isInBufferedBatch = false;
  #writes = 0;
  #bytes = 0;
  #timer: Timer | undefined;
  /** The commit in progress. It never rejects. */
  #running: Promise<void> | undefined;
  /** Whether the buffered writes wait only for the commit in progress. */
  #isDue = false;
  /** After a failure, nothing more is committed, so the file keeps its last consistent state. */
  #failure: Error | undefined;

  constructor(root: RootDatabase<Buffer, Buffer>) {
    this.#root = root;
  }

  /** Whether writes must be buffered. A direct write would overtake the buffered ones. */
  get isBuffering(): boolean {
    return this.#isInBufferedBatch || this.#writes > 0 || this.#running !== undefined;
  }

  /** While the buffer is full, resolves when it has room again. */
  get backlog(): Promise<void> | undefined {
    return this.#isFull ? this.#running : undefined;
  }

  batch<R>(run: () => R, isLogged: boolean): R {
    if (this.#failure) throw this.#failure;
    if (this.#isInBufferedBatch) return run();
    if (!isLogged && !this.isBuffering) {
      return this.#root.transactionSync(run, TransactionFlags.SYNCHRONOUS_COMMIT);
    }
    this.#isInBufferedBatch = true;
    try {
      const result = run();
      if (this.#isFull) this.#commitSoon();
      return result;
    } catch (error) {
      this.#fail("a batch was interrupted", error);
      throw error;
    } finally {
      this.#isInBufferedBatch = false;
    }
  }

  /** Records that `table` has buffered a write. */
  buffered(table: BufferedTable, bytes: number): void {
    this.#tables.add(table);
    this.#bytes += bytes;
    if (this.#writes++ === 0) {
      this.#timer = systemClock.setTimer(COMMIT_AFTER_MS, () => this.#commitSoon());
    }
  }

  /** Resolves when all earlier batches are on disk. */
  async flush(): Promise<void> {
    const isWaiting = this.#running !== undefined && this.#writes > 0;
    this.#commitSoon();
    if (isWaiting) await this.#running;
    await this.#running;
    if (this.#failure) throw this.#failure;
  }

  /** Commits the buffered writes, unless a failure was already reported, and closes the file. */
  async close(): Promise<void> {
    try {
      await (this.#failure ? this.#running : this.flush());
    } finally {
      await this.#root.close();
    }
  }

  get #isFull(): boolean {
    return this.#writes >= COMMIT_AFTER_WRITES || this.#bytes >= COMMIT_AFTER_BYTES;
  }

  #commitSoon(): void {
    if (this.#writes === 0 || this.#failure) return;
    this.#isDue = this.#running !== undefined;
    if (this.#isDue) return;
    this.#timer?.cancel();
    this.#writes = 0;
    this.#bytes = 0;
    const tables = [...this.#tables];
    this.#tables.clear();
    this.#running = this.#commit(tables).then(() => {
      this.#running = undefined;
      if (this.#isDue) this.#commitSoon();
    });
  }

  async #commit(tables: readonly BufferedTable[]): Promise<void> {
    try {
      await this.#root.batch(() => tables.forEach((table) => table.startCommit()));
      this.#root.resetReadTxn();
      for (const table of tables) table.endCommit();
    } catch (error) {
      // lmdb reports the reason in a second promise.
      const { commitError } = error as { readonly commitError?: Promise<never> };
      this.#fail("a commit failed", (await commitError?.catch((cause: unknown) => cause)) ?? error);
    }
  }

  #fail(problem: string, cause: unknown): void {
    this.#timer?.cancel();
    const message = `the LMDB engine must be reopened, because ${problem}: ${messageOf(cause)}`;
    this.#failure ??= new ReplicationError("storage-failed", message, { cause });
  }
}
