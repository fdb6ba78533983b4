import {
  type FileSystem,
  FileSystemError,
  type Random,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockFolder } from "@quorate/runtime/folder-lock";
import { LOG_START, type LogPosition } from "../core/entry.ts";
import { ReplicationError } from "../replication-error.ts";
import { SnapshotStore } from "./snapshot-store.ts";

/** Which survivor of a lost majority is to be the cluster from now on. */
export interface RecoverOptions {
  /** The node's data, as in its own options. The node must not run. */
  readonly directory: string;
  readonly nodeId: string;
  /** Tells what there is, and leaves the cluster as it was. @default false */
  readonly dryRun?: boolean;
}

/** What a recovery needs from outside; each has a default. */
export interface RecoverDependencies {
  /** @default systemFileSystem; only there can be known whether the directory is in use */
  readonly fileSystem?: FileSystem;
  /** @default systemRandom */
  readonly random?: Random;
}

export interface Recovery {
  /**
   * Where the log of this survivor ended. Of several survivors the one with the highest `term` has most, and
   * of those with the same term the one with the highest `index`.
   */
  readonly last: LogPosition;
  /** Those that voted before, as far as this node knew. */
  readonly voters: readonly string[];
  /** False of a dry run, and where the node was the only voter already. */
  readonly isChanged: boolean;
}

/** What an algorithm is given to recover its log with. */
export interface Survivor extends Required<RecoverDependencies> {
  /** What the newest snapshot covers. */
  readonly snapshot: LogPosition;
}

/**
 * Runs `recover` on the directory of a node that does not run, as far as that can be known.
 *
 * @throws {ReplicationError} `wrong-directory`: there is no data; `damaged`: the snapshot is.
 * @throws {FileSystemError} `in-use`.
 * @internal
 */
export function withSurvivor(
  options: RecoverOptions,
  dependencies: RecoverDependencies,
  recover: (found: Survivor) => Promise<Recovery>,
): Promise<Recovery> {
  const { directory } = options;
  return withStoppedNode(options, dependencies, async ({ fileSystem, random }) => {
    const snapshot = await checkSnapshot(new SnapshotStore(`${directory}/snapshots`, fileSystem));
    return recover({ fileSystem, random, snapshot });
  });
}

/**
 * The same for a directory whose snapshots are elsewhere.
 *
 * @throws {ReplicationError} `wrong-directory`.
 * @throws {FileSystemError} `in-use`.
 * @internal
 */
export async function withStoppedNode<R>(
  { directory }: RecoverOptions,
  { fileSystem = systemFileSystem, random = systemRandom }: RecoverDependencies,
  recover: (dependencies: Required<RecoverDependencies>) => Promise<R>,
): Promise<R> {
  // Opening a log would make one.
  if (!(await hasFiles(fileSystem, `${directory}/log`))) {
    throw new ReplicationError("wrong-directory", `${directory} has no data of a node`);
  }
  const lock = fileSystem === systemFileSystem ? await lockFolder(directory) : undefined;
  try {
    return await recover({ fileSystem, random });
  } finally {
    await lock?.[Symbol.asyncDispose]();
  }
}

async function hasFiles(fileSystem: FileSystem, directory: string): Promise<boolean> {
  try {
    return (await fileSystem.list(directory)).length > 0;
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "not-found") return false;
    throw error;
  }
}

/**
 * A node reads it at its start, which would be late to find that another survivor is needed. Returns what it covers.
 *
 * @throws {ReplicationError} `damaged`.
 * @internal
 */
export async function checkSnapshot(store: SnapshotStore): Promise<LogPosition> {
  await store.load();
  const snapshot = await store.open();
  await snapshot?.file.giveTo(async () => {});
  return snapshot?.position ?? LOG_START;
}
