import {
  type Clock,
  type FileSystem,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import {
  CLOCK_AND_RANDOM,
  is,
  type OptionRules,
  required,
} from "@quorate/runtime/options/internal";
import type { Sink } from "../../graph/connector.ts";
import { EXAMPLE_FILE, type WritesFiles } from "../../graph/file-loops.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { strictString } from "../shared/encoding.ts";
import { checkLocalPath, DIRECTORY } from "./directory-option.ts";
import { newRun } from "./output-names.ts";
import { RolledFiles, type WrittenFile } from "./rolled-files.ts";
import { RollingWriter } from "./rolling-writer.ts";

/** Options for `filesSink`. */
export interface FilesSinkOptions<T, Encoded = string | Uint8Array> {
  /** The output directory. It is created if missing. */
  readonly directory: string;
  /**
   * Returns a record as a string, which gets a line feed, or as bytes, which are written as is. It
   * may be async.
   */
  readonly encode: (value: T) => Encoded;
  /** The first line of every file, without a line feed. For example, the header of a CSV file. */
  readonly header?: string;
  /** Starts every file with a byte-order mark, so that Excel reads it as UTF-8. @default false */
  readonly byteOrderMark?: boolean;
  /**
   * Returns the start of the file name for a record, such as the hour of its event time. It must
   * not start with a dot, or contain a slash or, on Windows, one of `\<>:"|?*`.
   *
   * @default "part"
   */
  readonly bucketOf?: (value: T) => string;
  /** The end of every file name, such as `".csv"`. @default "" */
  readonly suffix?: string;
  /** File size at which a new file is started. Each checkpoint also starts one. @default 128 MiB */
  readonly rollBytes?: number;
  /**
   * File age at which a new file is started, in ms. Useful only if checkpoints are further apart.
   * Files still appear only when their checkpoint is committed.
   *
   * @default Infinity
   */
  readonly rollAfterMs?: number;
  /** Maximum open files per subtask. The least recently written one is closed first. @default 64 */
  readonly maxOpenFiles?: number;
}

const LIMIT = is.number({ min: 1, max: Infinity });

const RULES: OptionRules<FilesSinkOptions<unknown>> = {
  directory: DIRECTORY,
  encode: required(is.function),
  header: is.string,
  byteOrderMark: is.boolean,
  bucketOf: is.function,
  suffix: {
    expected: "a string without a slash",
    accepts: (value) => typeof value === "string" && !/[/\\]/.test(value),
  },
  rollBytes: LIMIT,
  rollAfterMs: LIMIT,
  maxOpenFiles: LIMIT,
};

/** Replaceable dependencies of `filesSink`. */
export interface FilesSinkDependencies {
  /** @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** Generates the run ID in file names. @default systemRandom */
  readonly random?: Random;
  /** @default systemClock */
  readonly clock?: Clock;
}

const DEPENDENCY_RULES: OptionRules<FilesSinkDependencies> = {
  fileSystem: is.fileSystem(),
  ...CLOCK_AND_RANDOM,
};

/**
 * Writes records to files named `bucket-run-subtask-number`, plus the suffix. A file appears,
 * complete and durable, when the checkpoint of its records is committed. Until then, its name
 * starts with a dot. After a crash, the sink removes its hidden files that no checkpoint lists.
 *
 * With stored checkpoints, the run fails with `incompatible-state` if the directory has files of
 * this sink that its checkpoint or savepoint does not cover, because it would write them again.
 *
 * @throws {StreamError} `invalid-option`
 */
export function filesSink<T>(
  options: FilesSinkOptions<T, string | Uint8Array | PromiseLike<string | Uint8Array>>,
  dependencies?: FilesSinkDependencies,
): Sink<T> {
  const [checked, given] = validate.withDependencies(
    "filesSink",
    options,
    RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const { fileSystem = systemFileSystem, random = systemRandom, clock = systemClock } = given;
  const { directory, rollBytes = 2 ** 27, rollAfterMs = Infinity, maxOpenFiles = 64 } = checked;
  checkLocalPath(directory);
  const encode = checked.encode === String ? strictString : checked.encode;
  const settings = { ...checked, encode, rollBytes, rollAfterMs, maxOpenFiles };
  const files = new RolledFiles(fileSystem, directory, checked.suffix ?? "");
  const sink: Sink<T> & WritesFiles = {
    [EXAMPLE_FILE]: files.path(`part-0123456789ab-0-0${checked.suffix ?? ""}`),
    recover: async ({ id, isFirstStart, checkpointId }, transactions) => {
      await fileSystem.makeDirectory(directory);
      const listed = transactions as readonly (readonly WrittenFile[])[];
      for (const transaction of listed) await files.commit(transaction);
      const names = await fileSystem.list(directory);
      let ahead = isFirstStart
        ? files.anyCommitted(names, id)
        : files.committedAfter(names, listed.flat());
      if (checkpointId !== undefined) {
        ahead ??= files.committedAfterCheckpoint(names, id, checkpointId);
      }
      if (ahead === undefined) return files.removeUncommitted(names, id);
      throw new StreamError(
        "incompatible-state",
        `no checkpoint covers ${files.path(ahead)}, so the run would write its records again. Put ` +
          "back the latest checkpoints, or move the uncovered files out of the directory",
      );
    },
    open: ({ id, subtask }) => {
      const run = newRun(id, clock.wallTime(), random);
      return new RollingWriter({ fileSystem, clock }, files, settings, { id, subtask, run });
    },
  };
  return sink;
}
