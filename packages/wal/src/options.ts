import { type FileSystem, type Random, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required, Validator } from "@quorate/runtime/options/internal";
import { WalError } from "./wal-error.ts";

const MIB = 2 ** 20;
/** Upper bound and default of `maxRecordBytes`. */
export const MAX_RECORD_BYTES: number = 64 * MIB;
/** Room for a batch header, a record header and padding. */
const MAX_OVERHEAD_BYTES = 64;

/** Options for `openWal`. The limits may differ each time the same log is opened. */
export interface WalOptions {
  /** Directory for the log's files, created if missing. Each log needs its own. */
  readonly directory: string;
  /**
   * Size of a segment file, from 512 B to 1 GiB. Disk space is reclaimed one segment at a time. A
   * larger write gets a segment of its own.
   *
   * @default 64 MiB
   */
  readonly segmentBytes?: number;
  /**
   * Size of the largest record that `append` accepts, from 1 B to 64 MiB. Larger records that are
   * already in the log stay readable.
   *
   * @default 64 MiB
   */
  readonly maxRecordBytes?: number;
  /**
   * Limit on the bytes that wait in memory to be written. An append that would exceed it rejects
   * with `overloaded`. At least `maxRecordBytes` + 64.
   *
   * @default 256 MiB
   */
  readonly maxQueuedBytes?: number;
  /**
   * Index of the first record of a new log, 0 or higher. Ignored if the log exists.
   *
   * @default 1
   */
  readonly firstIndex?: number;
  /**
   * Gives a new log the packed format, in which `appendPacked` is faster and records have no
   * places. Ignored if the log exists.
   *
   * @default false
   * @internal
   */
  readonly isPacked?: boolean;
}

/** The second argument of `openWal`: replacements for system facilities. */
export interface WalDependencies {
  /**
   * Stores the segments. The directory is locked only if this is `systemFileSystem` or its
   * `underlying` leads to it, as that of an `EncryptedFileSystem` does.
   *
   * @default systemFileSystem
   */
  readonly fileSystem?: FileSystem;
  /**
   * Generates each segment's checksum seed and the log's ID.
   *
   * @default systemRandom
   */
  readonly random?: Random;
}

/** Options for `Wal.read`. */
export interface ReadOptions {
  /**
   * Stops before the record that would take the total length of the records above this. The first
   * record is always returned.
   *
   * @default Infinity
   */
  readonly maxBytes?: number;
}

/** Validated options and dependencies, with defaults applied. */
export type Settings = Required<WalOptions & WalDependencies>;

export const validate: Validator = new Validator(
  (message) => new WalError("invalid-option", message),
);

const OPTION_RULES: OptionRules<WalOptions> = {
  directory: required(is.nonEmptyString),
  segmentBytes: is.integer({ min: 512, max: 1_024 * MIB }),
  maxRecordBytes: is.integer({ min: 1, max: MAX_RECORD_BYTES }),
  maxQueuedBytes: is.integer({ min: 1 }),
  firstIndex: is.integer({ min: 0 }),
  isPacked: is.boolean,
};

const DEPENDENCY_RULES: OptionRules<WalDependencies & { readonly clock?: unknown }> = {
  fileSystem: is.fileSystem("open", "list", "syncDirectory"),
  random: is.random(),
  // Unused, but callers pass one dependencies object to several packages.
  clock: is.anything,
};

const READ_RULES: OptionRules<ReadOptions> = { maxBytes: is.number({ max: Infinity }) };

/** Validates the arguments of `openWal` and applies the defaults. */
export function resolveSettings(options: WalOptions, dependencies?: WalDependencies): Settings {
  const [checked, given] = validate.withDependencies(
    "openWal",
    options,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const settings = {
    segmentBytes: 64 * MIB,
    maxRecordBytes: MAX_RECORD_BYTES,
    maxQueuedBytes: 256 * MIB,
    firstIndex: 1,
    isPacked: false,
    fileSystem: systemFileSystem,
    random: systemRandom,
    ...checked,
    ...given,
  };
  const { maxQueuedBytes, maxRecordBytes } = settings;
  if (maxQueuedBytes < maxRecordBytes + MAX_OVERHEAD_BYTES) {
    throw new WalError(
      "invalid-option",
      `maxQueuedBytes must be at least maxRecordBytes (${maxRecordBytes}) + ${MAX_OVERHEAD_BYTES}, ` +
        `not ${maxQueuedBytes}; raise it or lower maxRecordBytes`,
    );
  }
  return settings;
}

/** Validates the options of `read` and applies the default. */
export function resolveReadOptions(options: ReadOptions | undefined): Required<ReadOptions> {
  return { maxBytes: Infinity, ...validate.options("read", options, READ_RULES) };
}
