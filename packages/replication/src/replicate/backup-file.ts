import { type File, type FileSystem, systemFileSystem } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { SnapshotFile } from "../driver/snapshot/snapshot-file.ts";
import { MEMBER_DEPENDENCY_RULES } from "../member/member-options.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import { UNUSED_DEFINITION_RULES } from "./definition.ts";
import type { VersionedState } from "./migration.ts";
import type { FrozenReplica } from "./replica.ts";
import { decodeImage, encodeImage } from "./state-image.ts";
import { listTimers, type TimerInfo } from "./timer-control.ts";

/** The contents of a backup. Changing them does not change the file. */
export interface StateBackup<State = unknown> {
  /** The state as it was stored, without a migration. */
  readonly state: State;
  readonly version: number;
  /** The pending timers, in the order in which they would run, and then the failed ones. */
  readonly timers: readonly TimerInfo[];
}

/**
 * Verifies a file that `backup()` wrote and reads it into memory. It starts no node and runs no
 * timer. For an encrypted backup, pass a `fileSystem` that has its key.
 *
 * @typeParam D The type of the definition that wrote it, such as `typeof booking`. It is not checked.
 * @throws {ReplicationError} `corrupt`, `invalid-option`.
 * @throws {FileSystemError} If the file cannot be read.
 */
export async function openBackup<D extends { readonly state: unknown }>(
  path: string,
  dependencies?: { readonly fileSystem?: FileSystem | undefined },
): Promise<StateBackup<D["state"]>> {
  validate.argument("path", path, is.nonEmptyString);
  const rules = { ...UNUSED_DEFINITION_RULES, fileSystem: MEMBER_DEPENDENCY_RULES.fileSystem };
  const { fileSystem = systemFileSystem } = validate.options("openBackup", dependencies, rules);
  const { state, version, timers } = await readBackup(fileSystem, path);
  return { state, version, timers: listTimers(timers.toSorted((a, b) => a.atMs - b.atMs)) };
}

/** Writes a backup to an empty file. */
export function writeBackup(
  file: File,
  { version, declared, ...contents }: FrozenReplica,
): Promise<void> {
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    yield* encodeImage("backup", { ...contents, header: { version, declared } });
  };
  return SnapshotFile.write(file, chunks());
}

/** @throws {ReplicationError} `corrupt`. */
export async function readBackup(fileSystem: FileSystem, path: string): Promise<VersionedState> {
  const file = await fileSystem.open(path, { readOnly: true });
  try {
    const body = await SnapshotFile.open(path, file);
    await body.verify();
    const { header, state, timers } = await decodeImage("backup", body.read());
    const { version, declared } = header as Pick<VersionedState, "version" | "declared">;
    return { state, timers, version, declared };
  } catch (cause) {
    if (!(cause instanceof ReplicationError)) throw cause;
    const message = `${path} is truncated, corrupt, or not a backup of replicate()`;
    throw new ReplicationError("corrupt", message, { cause });
  } finally {
    await file.close();
  }
}
