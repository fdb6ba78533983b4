import { type FileSystem, type Random, systemFileSystem, systemRandom } from "@quorate/runtime";
import { usesSystemPaths } from "@quorate/runtime/internal";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { lockDirectory } from "@quorate/runtime/directory-lock";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { LOG_START, type LogPosition } from "../core/entry.ts";
import { reinstateMember, requireAlgorithm } from "../identity/member-record.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import { namesIn } from "./names-in.ts";
import { SnapshotStore } from "./snapshot/snapshot-store.ts";

/** Selects the surviving node that becomes the whole cluster. */
export interface RecoverOptions {
  /** The node's data directory. The node must be stopped. */
  readonly directory: string;
  /** The node's name. */
  readonly nodeId: string;
  /** Only inspects the data, without changing the membership. @default false */
  readonly dryRun?: boolean;
}

/** Dependencies of a recovery. */
export interface RecoverDependencies {
  /** A running node is detected only on the real disk. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** @default systemRandom */
  readonly random?: Random;
}

/** The result of a recovery. */
export interface Recovery {
  /**
   * The last entry of this survivor's log. The best survivor is the one with the highest `term`,
   * and among those the one with the highest `index`.
   */
  readonly last: LogPosition;
  /** The voters before the recovery, as far as this node knew. */
  readonly voters: readonly string[];
  /** False for a dry run, and if the node was already the only voter. */
  readonly isChanged: boolean;
}

const OPTION_RULES: OptionRules<RecoverOptions> = {
  directory: required(is.nonEmptyString),
  nodeId: required(is.nonEmptyString),
  dryRun: is.boolean,
};
const DEPENDENCY_RULES: OptionRules<RecoverDependencies> = {
  fileSystem: is.fileSystem(),
  random: is.random(),
};

/** The input of an algorithm's recovery. */
export interface Survivor extends Required<RecoverDependencies> {
  /** The last entry that the newest snapshot includes. */
  readonly snapshot: LogPosition;
}

/**
 * Verifies the newest snapshot of a stopped node, and runs `recover` with its directory locked.
 * Afterwards the node is a member, even if it had been removed or was still joining.
 *
 * @param algorithm The name of the `Consensus` whose data `recover` can read.
 * @throws {ReplicationError} `invalid-option`; `wrong-directory` if there is no data, or that of
 * another algorithm; `damaged`.
 * @throws {FileSystemError} `in-use` if the node is running.
 */
export function withSurvivor(
  options: RecoverOptions,
  dependencies: RecoverDependencies,
  recover: (found: Survivor) => Promise<Recovery>,
  algorithm?: string,
): Promise<Recovery> {
  return withStoppedNode(options, dependencies, async ({ fileSystem, random }) => {
    const { directory, dryRun = false } = options;
    if (algorithm) await requireAlgorithm(fileSystem, directory, algorithm);
    const snapshot = await checkSnapshot(new SnapshotStore(`${directory}/snapshots`, fileSystem));
    const recovery = await recover({ fileSystem, random, snapshot });
    // Also if the log is unchanged, because an earlier call may have crashed at this point.
    if (!dryRun) await reinstateMember(fileSystem, directory);
    return recovery;
  });
}

/** Same as `withSurvivor`, but leaves the snapshots to the caller. */
export async function withStoppedNode<R>(
  options: RecoverOptions,
  dependencies: RecoverDependencies,
  recover: (dependencies: Required<RecoverDependencies>) => Promise<R>,
): Promise<R> {
  const [{ directory }, given] = validate.withDependencies(
    "a recovery",
    options,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const { fileSystem = systemFileSystem, random = systemRandom } = given;
  // Opening a missing log would create it.
  if ((await namesIn(`${directory}/log`, fileSystem)).length === 0) {
    throw new ReplicationError("wrong-directory", `${directory} does not contain a node's data`);
  }
  const lock = await lockDataDirectory(fileSystem, directory);
  try {
    if (usesSystemPaths(fileSystem)) await requireClosedLog(`${directory}/log`);
    return await recover({ fileSystem, random });
  } finally {
    await lock[Symbol.asyncDispose]();
  }
}

/**
 * A running node holds the lock of its write-ahead log. `openWal` is not enough to detect that: it
 * takes a log over from the same process, and the snapshot directory is cleaned up before it runs.
 */
async function requireClosedLog(directory: string): Promise<void> {
  const lock = await lockDirectory(directory, "wal");
  await lock[Symbol.asyncDispose]();
}

/**
 * Verifies the newest snapshot and returns its position. At the node's next start it would be too
 * late to choose another survivor.
 *
 * @throws {ReplicationError} `damaged`.
 */
export async function checkSnapshot(store: SnapshotStore): Promise<LogPosition> {
  await store.load();
  const snapshot = await store.open();
  await snapshot?.file.giveTo(async () => {});
  return snapshot?.position ?? LOG_START;
}
