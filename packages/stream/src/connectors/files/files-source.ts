import { RECORD_FORMAT } from "@quorate/records/internal";
import type { RecordFormat } from "@quorate/records";
import { type Clock, type FileSystem, systemClock, systemFileSystem } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Source } from "../../graph/connector.ts";
import { READS_FILE, type ReadsFiles } from "../../graph/file-loops.ts";
import { validate } from "../../base/stream-error.ts";
import type { OnInvalid } from "../shared/decoding.ts";
import { wouldRead } from "./file-listing.ts";
import { FilesReader } from "./files-reader.ts";
import { checkLocalPath, DIRECTORY } from "./directory-option.ts";
import { inputDisk } from "./input-disk.ts";

/** Options for `filesSource`. */
export interface FilesSourceOptions<T> {
  /** The directory to read, or a single file. It must be a local path that exists. */
  readonly directory: string;
  /** The format of the records, such as `jsonLines()` or `csvRows()`. */
  readonly format: RecordFormat<T>;
  /**
   * Selects files by name, relative to `directory`. It never selects the uncommitted files of a
   * `filesSink`. A MapReduce job's `_SUCCESS` and `_bad-records.jsonl` are selected only if the
   * function accepts that name and rejects it without the underscore, so a general test for
   * `.jsonl` skips them.
   *
   * In a name that is not UTF-8, each byte above 127 appears as U+FFFD, `x` and two hexadecimal
   * digits. The default also skips `lost+found`.
   *
   * @default all files except those that start with `.`, or start with `_` and contain no `=`
   */
  readonly matches?: (name: string) => boolean | PromiseLike<boolean>;
  /**
   * Whether to read subdirectories, except those with hidden names.
   *
   * @default only partitions such as `day=2026-03-02`. If the source has never found a file, and
   * files were written directly into subdirectories such as `2026/03/02`, it fails with
   * `invalid-option`.
   */
  readonly recursive?: boolean;
  /**
   * Whether to keep reading appended records and new files. A record is then read once its line end
   * is written. Otherwise the source ends after the files that exist when it is opened.
   *
   * @default false
   */
  readonly follow?: boolean;
  /**
   * How to treat a last line that has no line end, without `follow`. `"read"` reads it at once; if
   * it then grows, the next run reads the whole line again. `"wait"` leaves it for the next run.
   *
   * @default Without stored checkpoints, the line is read at once. With them, the line of a log
   * (a file that is named like `app.log` or was seen to grow) waits until the log is rotated, has a
   * successor with a later date, or has paused for ten times as long as it took to write. That is at
   * least 10 minutes and at most a day, which a log gets if it was seen to grow or ends at a
   * multiple of 1 KiB. The line of any other file is read once the file has not changed for
   * `settledAfterMs`. If it then grows, the source warns and reads the whole line again.
   */
  readonly lastLine?: "read" | "wait";
  /** Interval between checks for new and grown files with `follow`, in ms. @default 1000 */
  readonly pollMs?: number;
  /**
   * Time without growth after which a followed file stops holding the watermark back, in ms. If the
   * file grows again, its records are read, but they may be late.
   *
   * @default 10 times `pollMs`
   */
  readonly settledAfterMs?: number;
  /**
   * Maximum number of files that a subtask has open. If more files overlap in event time, the others
   * wait and hold the watermark back. Checking the directory briefly opens up to two more.
   *
   * @default 64
   */
  readonly maxOpenFiles?: number;
  /** Size of one read, and of the buffer of each open file. @default 256 KiB @internal */
  readonly readBytes?: number;
  /** Maximum size of a record. A larger one is invalid, and is not buffered. @default 1 MiB */
  readonly maxRecordBytes?: number;
  /** Called with each invalid record, which is then skipped. By default, the source fails. */
  readonly onInvalid?: OnInvalid<string>;
}

/** The options with their defaults applied. */
export type FilesSourceSettings<T> = FilesSourceOptions<T> &
  Required<Omit<FilesSourceOptions<T>, "matches" | "recursive" | "lastLine" | "onInvalid">>;

const RULES: OptionRules<FilesSourceOptions<unknown>> = {
  directory: DIRECTORY,
  format: required(RECORD_FORMAT),
  matches: is.function,
  recursive: is.boolean,
  follow: is.boolean,
  lastLine: is.oneOf("read", "wait"),
  pollMs: is.number({ min: 1 }),
  settledAfterMs: is.number({ min: 0, max: Infinity }),
  maxOpenFiles: is.integer({ min: 1, max: Infinity }),
  readBytes: is.integer({ min: 1 }),
  maxRecordBytes: is.number({ min: 1 }),
  onInvalid: is.function,
};

const DEFAULTS = {
  follow: false,
  pollMs: 1_000,
  maxOpenFiles: 64,
  readBytes: 2 ** 18,
  maxRecordBytes: 2 ** 20,
} as const;

/** Replaceable dependencies of `filesSource`. */
export interface FilesSourceDependencies {
  /** @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** @default systemClock */
  readonly clock?: Clock;
}

const DEPENDENCY_RULES: OptionRules<FilesSourceDependencies> = {
  fileSystem: is.fileSystem(),
  clock: is.clock(),
};

/**
 * Reads the files of a directory. Each file is a split, which has the file's first name (that of
 * its log, if it is not selected), and a number such as `#2` if an earlier file still has a split
 * of that name. Files are assigned to subtasks by name, and a log stays with its rotated files.
 * With `follow`, the first subtask reads all files. A subtask reads in name order, or by lowest
 * watermark if the source has event time.
 *
 * A file retains its position under any name, for as long as it starts with the bytes that were
 * read. If it no longer does, or is gone, a file that starts with them continues the position if it
 * has the same name or one with added numbers, or if it is the copy of a truncated or compressed
 * log. Any other selected file is read from its start. So is an edited one, unless the first and
 * the last 4 KiB of the read bytes are still in their places. A compressed file is decompressed
 * from its start each time reading resumes in it.
 *
 * If a file is removed before it was read to its end, the source fails with `position-lost`. If
 * `directory` does not exist, it fails with `invalid-option`.
 *
 * With event time, the source looks ahead in each file, so that reading one file does not make the
 * records of another late. A file that waits for its turn holds the watermark at its first record,
 * even with `idleAfterMs`. A record is out of order if the earlier records of its file would make
 * it late. A file with such records holds the watermark at its oldest record until it has been
 * read, within these limits:
 *
 * - The first 256 KiB of text are checked. The check continues, up to
 *   64 MiB, while over a quarter of the records are out of order. A file that is not checked to its
 *   end counts as sorted.
 * - In a mostly sorted file, a record that is over a week older than the first one is ignored.
 * - The only file of a directory counts as sorted unless over half of its records are out of order.
 *
 * A file and its links are read once. Selecting the output of a `filesSink` in the same
 * pipeline fails the run with `invalid-graph`; that check does not resolve links.
 *
 * @throws {StreamError} `invalid-option`
 */
export function filesSource<T>(
  options: FilesSourceOptions<T>,
  dependencies?: FilesSourceDependencies,
): Source<T> {
  const [given, { fileSystem = systemFileSystem, clock = systemClock }] = validate.withDependencies(
    "filesSource",
    options,
    RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const checked = { ...DEFAULTS, ...given };
  checkLocalPath(checked.directory);
  const settings = { settledAfterMs: 10 * checked.pollMs, ...checked };
  const disk = inputDisk(fileSystem);
  const source: Source<T> & ReadsFiles = {
    identity: checked.directory,
    isEndless: settings.follow,
    open(context) {
      // Only one reader can know where a file went, and that no older one is about to be read.
      if (!settings.follow) return new FilesReader(settings, context, disk, clock);
      if (context.subtask > 0) return [];
      return new FilesReader(settings, { ...context, subtasks: 1 }, disk, clock);
    },
    [READS_FILE]: (path) => wouldRead(settings, path),
  };
  return source;
}
