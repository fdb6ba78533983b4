import {
  makeDurableDirectory,
  type Clock,
  type FileSystem,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import type { DirectoryLock } from "@quorate/runtime/directory-lock";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { LogCleaner } from "@quorate/wal/internal";
import { openWal, type Wal, WalError } from "@quorate/wal";
import imported from "sorted-btree";
import type { DecisionAge, Decisions } from "./decisions.ts";
import { prefixMatcher } from "./prefix-matcher.ts";
import { TransactionsError, validate } from "./transactions-error.ts";

// For a CommonJS module, the default import is `exports` in Node.js and `exports.default` in
// bundlers.
const exported = imported as typeof imported | (typeof imported)["default"];
const BTree = "default" in exported ? exported.default : exported;

/** The decision store that `logDecisions` returns. */
export interface LogDecisions extends Decisions, AsyncDisposable {
  /**
   * Waits for the writes in flight and releases the directory. Later calls fail with `unavailable`.
   * Stop the coordinator first.
   */
  stop(): Promise<void>;
  /** Same as `stop`. */
  close(): Promise<void>;
}

/** Replacements for time, disk and randomness, for tests. */
export interface LogDecisionsDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** The directory is locked only on the real disk, encrypted or not. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** @default systemRandom */
  readonly random?: Random;
}

const DEPENDENCY_RULES: OptionRules<LogDecisionsDependencies> = {
  clock: is.clock("wallTime"),
  fileSystem: is.fileSystem("open"),
  random: is.random(),
};
const KEYS = is.arrayOf(is.string);

/** One record of the log, stored as JSON. */
interface LogRecord {
  /**
   * The log index at which the record was first written. It orders the records, which their current
   * position does not, because compaction moves old ones to the end.
   */
  readonly number: number;
  /** Present in a tombstone: the deleted key. `keys` then lists the decision's remaining keys. */
  readonly removed?: string;
  readonly keys: readonly string[];
  readonly decision: string;
  readonly atMs: number;
}

/** A record in memory, with its length in the log. */
interface SizedRecord extends LogRecord {
  readonly bytes: number;
}

/**
 * Maximum number of keys in the store. Each key takes about 300 bytes of memory, and the heap of
 * Node.js is limited to 2 to 4 GB.
 */
const MAX_KEYS = 5_000_000;
/** Size of one log file. Disk space is reclaimed in whole files. */
const SEGMENT_BYTES = 4 * 2 ** 20;
/** Compaction starts when the log's record count exceeds twice the number of keys by this much. */
const SLACK_RECORDS = 1_000;
/** Pruning waits for the disk after this many keys, or decisions of this total length. */
const PRUNE_BATCH_KEYS = 1_000;
const PRUNE_BATCH_CHARACTERS = 2 ** 20;

/**
 * Creates a decision store in a write-ahead log on the local disk. Concurrent decisions share an
 * fsync.
 *
 * @param directory Used for nothing else, and created if missing. It is locked from the first call
 * until `stop`; calls in another process fail with `unavailable`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function logDecisions(
  directory: string,
  dependencies: LogDecisionsDependencies = {},
): LogDecisions {
  validate.argument("directory", directory, is.nonEmptyString);
  const {
    clock = systemClock,
    fileSystem = systemFileSystem,
    random = systemRandom,
  } = validate.options("logDecisions", dependencies, DEPENDENCY_RULES);
  let lock: DirectoryLock | undefined;
  let last: DecisionLog | undefined;
  let opening: Promise<DecisionLog> | undefined;
  let isClosed = false;

  const open = async (): Promise<DecisionLog> => {
    await last?.close();
    await makeDurableDirectory(fileSystem, directory);
    lock ??= await lockDataDirectory(fileSystem, directory);
    const options = { directory, segmentBytes: SEGMENT_BYTES };
    last = await DecisionLog.read(await openWal(options, { fileSystem, random }), clock);
    return last;
  };
  const use = async <T>(work: (log: DecisionLog) => T | Promise<T>): Promise<T> => {
    if (isClosed) {
      throw new TransactionsError("unavailable", `the decision log in ${directory} is closed`);
    }
    const opened = (opening ??= open());
    try {
      return await work(await opened);
    } catch (cause) {
      // A log accepts no writes after a failed one, so the next call reopens it.
      if (opening === opened && !isRejection(cause)) opening = undefined;
      throw storeError(directory, cause);
    }
  };
  const stop = async (): Promise<void> => {
    isClosed = true;
    await opening?.catch(() => {});
    await last?.close();
    await lock?.[Symbol.asyncDispose]();
  };
  return {
    start: () => use(() => {}),
    decide: async (keys, decision) => {
      // A malformed record would prevent the log from opening again.
      validate.argument("keys", keys, KEYS);
      validate.argument("decision", decision, is.string);
      return use((log) => log.decide(keys, decision));
    },
    find: (keys) => use((log) => log.find(keys)),
    commitWith: () => undefined,
    list: (prefix) => use((log) => log.list(prefix)),
    remove: (key) => use((log) => log.remove(key)),
    forget: (prefix, olderThanMs) => use((log) => log.prune(prefix, olderThanMs, [])),
    prune: (prefix, olderThanMs, except) => use((log) => log.prune(prefix, olderThanMs, except)),
    stop,
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** An open log, with all of its decisions in memory. */
class DecisionLog {
  readonly #log: Wal;
  readonly #clock: Clock;
  readonly #cleaner: LogCleaner;
  /** The current record of each key, oldest first. */
  #all = new Map<string, SizedRecord>();
  readonly #sorted = new BTree<string, undefined>();
  /** A record counts as live once for each of its keys. */
  readonly #bytes = { written: 0, live: 0, slack: SEGMENT_BYTES };
  /**
   * A crash during compaction can leave several copies of a record. This maps its number to the log
   * index of the last copy, so that compaction discards the others.
   */
  readonly #lastCopies = new Map<number, number>();

  private constructor(log: Wal, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
    this.#cleaner = new LogCleaner(log, SLACK_RECORDS, {
      live: () => this.#all.size,
      bytes: () => this.#bytes,
      lastSettled: () => Infinity, // Memory is updated before the disk.
      isLive: (place, bytes) => {
        const record = decode(bytes);
        return this.#isCurrent(record) && place >= (this.#lastCopies.get(record.number) ?? 0);
      },
      moved: () => {},
    });
  }

  static async read(log: Wal, clock: Clock): Promise<DecisionLog> {
    const decisions = new DecisionLog(log, clock);
    try {
      for await (const { place, record: bytes } of log.read(log.firstIndex)) {
        const record = decode(bytes);
        if (decisions.#isCurrent(record)) decisions.#lastCopies.set(record.number, place);
        decisions.#apply(record, bytes.length);
      }
    } catch (error) {
      await decisions.close();
      throw error;
    }
    const oldestFirst = [...decisions.#all].sort(([, one], [, other]) => one.atMs - other.atMs);
    decisions.#all = new Map(oldestFirst);
    return decisions;
  }

  async decide(keys: readonly string[], decision: string): Promise<string> {
    const found = this.#first(keys);
    if (found) return this.#durable(found);
    if (this.#all.size + keys.length > MAX_KEYS) {
      throw new TransactionsError(
        "unavailable",
        `the limit of ${MAX_KEYS} keys is reached; lower keepMs`,
      );
    }
    await this.#write({ keys, decision, atMs: this.#clock.wallTime() });
    return decision;
  }

  async find(keys: readonly string[]): Promise<string | undefined> {
    const found = this.#first(keys);
    return found && this.#durable(found);
  }

  async list(prefix: string): Promise<readonly DecisionAge[]> {
    const found: DecisionAge[] = [];
    for (const key of this.#sorted.keys(prefix)) {
      if (!key.startsWith(prefix)) break;
      const { atMs } = this.#all.get(key)!;
      found.push({ key, ageMs: Math.max(0, this.#clock.wallTime() - atMs) });
    }
    await this.#log.append([]); // Waits for the writes in flight.
    return found;
  }

  async remove(key: string): Promise<void> {
    const found = this.#all.get(key);
    if (!found) {
      await this.#log.append([]); // Another call's tombstone may be in flight.
      return;
    }
    // The tombstone supersedes the record, so that compaction cannot carry the deleted key along.
    const keys = found.keys.filter((other) => other !== key && this.#all.get(other) === found);
    const decision = keys.length > 0 ? found.decision : "";
    await this.#write({ removed: key, keys, decision, atMs: found.atMs });
  }

  /**
   * Writes a tombstone for each key. Otherwise a restart would restore pruned records, and mix them
   * with those of a new saga that has the same ID.
   */
  async prune(prefix: string, olderThanMs: number, except: readonly string[]): Promise<void> {
    const beforeMs = this.#clock.wallTime() - olderThanMs;
    const isRetained = prefixMatcher(except);
    const batch: Promise<void>[] = [];
    let characters = 0;
    for (const [key, { atMs, decision }] of this.#all) {
      const isExpired = atMs < beforeMs && key.startsWith(prefix);
      if (!isExpired || isRetained(key)) continue;
      batch.push(this.remove(key));
      characters += decision.length;
      if (batch.length < PRUNE_BATCH_KEYS && characters < PRUNE_BATCH_CHARACTERS) continue;
      await Promise.all(batch.splice(0));
      characters = 0;
    }
    await Promise.all(batch);
  }

  async close(): Promise<void> {
    await this.#cleaner.stop();
    await this.#log.close().catch(() => {}); // Each failed write has rejected its own call.
  }

  #first(keys: readonly string[]): LogRecord | undefined {
    return keys.map((key) => this.#all.get(key)).find((found) => found !== undefined);
  }

  async #durable({ number, decision }: LogRecord): Promise<string> {
    // An empty append waits for the writes in flight.
    if (number > this.#log.durableIndex) await this.#log.append([]);
    return decision;
  }

  /** Updates memory synchronously, so the next call finds the record and waits for its write. */
  async #write(record: Omit<LogRecord, "number">): Promise<void> {
    this.#cleaner.requireSound();
    const number = this.#log.lastIndex + 1;
    const bytes = new TextEncoder().encode(JSON.stringify({ ...record, number }));
    const writing = this.#log.append([bytes]);
    const isAccepted = this.#log.lastIndex === number;
    // Parsed strings take half the memory of concatenated ones.
    if (isAccepted) this.#apply(decode(bytes), bytes.length);
    await writing;
    this.#cleaner.run();
  }

  #isCurrent({ number, keys }: LogRecord): boolean {
    return keys.some((key) => this.#all.get(key)?.number === number);
  }

  #apply({ number, removed, keys, decision, atMs }: LogRecord, bytes: number): void {
    const record = { number, keys, decision, atMs, bytes };
    this.#bytes.written += bytes;
    const isNewer = (key: string): boolean => (this.#all.get(key)?.number ?? 0) < number;
    if (removed !== undefined && isNewer(removed)) this.#delete(removed);
    for (const key of keys.filter(isNewer)) {
      this.#bytes.live += bytes - (this.#all.get(key)?.bytes ?? 0);
      this.#all.set(key, record);
      this.#sorted.set(key, undefined);
    }
  }

  #delete(key: string): void {
    this.#bytes.live -= this.#all.get(key)?.bytes ?? 0;
    this.#all.delete(key);
    this.#sorted.delete(key);
  }
}

function decode(bytes: Uint8Array): LogRecord {
  let record: Partial<LogRecord> | null = null;
  try {
    record = JSON.parse(new TextDecoder().decode(bytes)) as Partial<LogRecord> | null;
  } catch {
    // Reported below.
  }
  const isValid =
    Number.isSafeInteger(record?.number) &&
    Number.isFinite(record?.atMs) &&
    typeof record?.decision === "string" &&
    typeof (record.removed ?? "") === "string" &&
    Array.isArray(record.keys) &&
    record.keys.every(is.string.accepts);
  if (!isValid) throw new Error("a record is not a decision; is this the log of another program?");
  return record as LogRecord;
}

/** Returns whether nothing was written and the log is still usable. */
function isRejection(error: unknown): boolean {
  if (error instanceof TransactionsError) return true;
  return error instanceof WalError && (error.code === "too-large" || error.code === "overloaded");
}

function storeError(directory: string, cause: unknown): TransactionsError {
  const isTooLarge = cause instanceof WalError && cause.code === "too-large";
  // The log wraps the error of the file system, which is the more specific one.
  const specific = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause;
  const message = `the decision log in ${directory}: ${messageOf(specific)}`;
  return new TransactionsError(isTooLarge ? "invalid-option" : "unavailable", message, { cause });
}
