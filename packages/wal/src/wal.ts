import { makeDurableDirectory, systemFileSystem } from "@quorate/runtime";
import { usesSystemPaths } from "@quorate/runtime/internal";
import { openExclusively } from "./exclusive-open.ts";
import type { IndexedRecord } from "./log-reader.ts";
import { LogWriter } from "./log-writer.ts";
import {
  type ReadOptions,
  resolveSettings,
  type Settings,
  type WalDependencies,
  type WalOptions,
} from "./options.ts";
import type { PackedRecords } from "./packed-records.ts";
import { recover, type WalRecovery } from "./recovery.ts";
import { SegmentedWal } from "./segmented-wal.ts";
import { openError } from "./wal-error.ts";

/**
 * A durable sequence of records with consecutive integer indices.
 *
 * Calls take effect in call order, whether or not they are awaited. `firstIndex` and `lastIndex`
 * change synchronously; the change is durable when the call's promise resolves.
 *
 * Every method rejects with a `WalError`. `read` throws one, at the call or during iteration.
 */
export interface Wal {
  /** A report of what `openWal` checked, discarded and removed. */
  readonly recovery: WalRecovery;
  /** The random ID that the log was created with. Undefined if it has none. @internal */
  readonly logId?: number | undefined;
  /** Index of the oldest retained record, or `lastIndex + 1` if the log is empty. */
  readonly firstIndex: number;
  /** Index of the newest record, durable or not, or `firstIndex - 1` if the log is empty. */
  readonly lastIndex: number;
  /** Index of the newest record that is known to be durable. At most `lastIndex`. */
  readonly durableIndex: number;
  /**
   * Appends records in order. Each may have 0 to `maxRecordBytes` bytes. The records are copied, so
   * the caller may reuse its buffers as soon as the call returns.
   *
   * A call is not atomic: a crash before it resolves can leave any prefix of its records.
   *
   * @returns The index of the last record, once all are durable. Calls resolve in call order.
   * `append([])` waits for all earlier calls and resolves to `lastIndex`.
   * @throws {WalError} `invalid-option`, `too-large`, `overloaded` or `out-of-range` if nothing was
   * appended; `failed` if the outcome is unknown.
   */
  append(records: readonly Uint8Array[]): Promise<number>;
  /**
   * Same as `append`, for records that already have their lengths. They are not validated. A packed
   * log copies each element as a whole, and starts the write within this call.
   *
   * @internal
   */
  appendPacked(runs: readonly PackedRecords[]): Promise<number>;
  /** Same as `append`, but resolves to each record's place: its disk address, for `readAt`. */
  appendPlaced(records: readonly Uint8Array[]): Promise<Float64Array>;
  /**
   * Reads one record by its place, in constant time. Unlike `read`, this **does not verify the
   * checksum**, so include your own in the record. A record that was dropped or truncated stays
   * readable here until its segment is deleted.
   *
   * Places cover the first 16,777,215 segments of a log.
   *
   * @param place A value from `appendPlaced` or `read`. Other numbers may return arbitrary bytes.
   * @throws {WalError} `out-of-range` if the segment was deleted or `place` cannot be a place;
   * `damaged` if no valid record length is stored there.
   */
  readAt(place: number): Promise<Uint8Array>;
  /**
   * Iterates over the records that are durable at the time of the call, and verifies their
   * checksums. Later appends, truncations and resets do not change the result.
   *
   * Each record is a view into a read buffer of about 1 MiB. Copy records that you retain.
   *
   * @param from Index of the first record to read, from `firstIndex` to `lastIndex + 1`.
   * @throws {WalError} `out-of-range`, also if a segment is deleted before the iteration reaches
   * it; `damaged`; `unreadable`.
   */
  read(from: number, options?: ReadOptions): AsyncIterable<IndexedRecord>;
  /**
   * Removes the records after `index`. A crash before the promise resolves leaves either all of
   * those that were durable or none, and never mixes them with records appended later.
   *
   * @param index From `firstIndex - 1` to `lastIndex`.
   */
  truncateAfter(index: number): Promise<void>;
  /**
   * Removes the records before `index`. Resolves when that is durable and the segments that hold
   * no other records are deleted.
   *
   * @param index At most `lastIndex + 1`. Has no effect at or below `firstIndex`.
   */
  dropBefore(index: number): Promise<void>;
  /**
   * Removes all records. A crash before the promise resolves leaves either the old log or the new,
   * empty one.
   *
   * @param nextIndex Index of the next record to be appended: any non-negative safe integer.
   */
  reset(nextIndex: number): Promise<void>;
  /**
   * Waits for pending writes, closes the files and unlocks the directory, also if the log has
   * failed. Other methods then reject with `closed`. Repeated calls return the same promise.
   *
   * There is no timeout, because a disk write cannot be cancelled.
   *
   * @throws {WalError} `failed` if closing itself fails. A pending write that fails rejects its own
   * promise, not this one.
   */
  close(): Promise<void>;
  /** Same as `close`. */
  stop(): Promise<void>;
  /** Same as `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Opens the log in `options.directory`, or creates one. Verifies every record, discards a write
 * that a crash interrupted, and makes the remaining records durable.
 *
 * On the real disk, encrypted or not, the directory is locked against other processes. If this
 * process already has the log open, the earlier `Wal` finishes its pending writes and closes first.
 *
 * @throws {WalError} `invalid-option`; `damaged` or `unsupported-version`, with nothing changed on
 * disk; `failed` if the file system fails or another process has the log open (see `cause`).
 */
export async function openWal(options: WalOptions, dependencies?: WalDependencies): Promise<Wal> {
  const settings = resolveSettings(options, dependencies);
  const { fileSystem, directory } = settings;
  try {
    await makeDurableDirectory(fileSystem, directory);
    if (!usesSystemPaths(fileSystem)) return await openLog(settings);
    // A wrapper may identify open files by path, so it must see the paths that its owner uses.
    const isWrapped = fileSystem !== systemFileSystem;
    return await openExclusively(directory, (realPath, unlock) =>
      openLog(isWrapped ? settings : { ...settings, directory: realPath }, unlock),
    );
  } catch (error) {
    throw openError(error, directory);
  }
}

async function openLog(settings: Settings, unlock?: () => Promise<void>): Promise<SegmentedWal> {
  const recovered = await recover(settings.fileSystem, settings.directory);
  const writer = recovered
    ? await LogWriter.resume(settings, recovered)
    : await LogWriter.create(settings);
  return new SegmentedWal(settings, writer, recovered?.recovery, unlock);
}
