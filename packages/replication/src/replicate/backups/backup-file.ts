import { type File, type FileSystem, systemFileSystem } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { SnapshotFile } from "../../driver/snapshot/snapshot-file.ts";
import { MEMBER_DEPENDENCY_RULES } from "../../member/member-options.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import type { TimerInfo } from "../definition/contexts.ts";
import { UNUSED_DEFINITION_RULES } from "../definition/definition.ts";
import { digest, placeOf, positionOf } from "../entries/position.ts";
import { CLIENT_PREFIX } from "../protocol/client-protocol.ts";
import type { VersionedState } from "../replica/migration.ts";
import type { FrozenReplica } from "../replica/replica.ts";
import { decodeImage, encodeImage } from "../replica/state-image.ts";
import { listTimers } from "../timers/timer-control.ts";

export type StoredBackup = VersionedState & Pick<StateBackup, "createdAtMs" | "index">;
/** A file has the store ID under the name `history`. */
type Header = StoredBackup & { readonly history?: string };

/** The contents of a backup. Changing them does not change the file. */
export interface StateBackup<State = unknown> {
  /** The state as it was stored, without a migration. */
  readonly state: State;
  readonly version: number;
  /** When it was taken, in milliseconds since 1970. Undefined in a backup of release 0.2.0. */
  readonly createdAtMs: number | undefined;
  /** The log index of the state in the cluster that wrote it. Undefined like `createdAtMs`. */
  readonly index: number | undefined;
  /** `changes` yields the later changes after this. Undefined in a backup of release 0.3.0. */
  readonly position: string | undefined;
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
  const { state, version, createdAtMs, index, timers, mark, storeId } = await readBackup(
    fileSystem,
    path,
  );
  const position = mark && storeId && positionOf(placeOf(mark), digest(storeId));
  const sorted = timers.toSorted((a, b) => a.atMs - b.atMs);
  return { state, version, createdAtMs, index, position, timers: listTimers(sorted) };
}

/** The entry that installs a backup has room for the sequence numbers of this many clients. */
const MAX_CLIENTS = 5_000;

/** Only a client outlives its cluster, and so can retry a batch after a restore. */
export function recentClients(sequences: VersionedState["sequences"]): Map<string, number> {
  const clients = [...(sequences ?? [])].filter(([caller]) => caller.startsWith(CLIENT_PREFIX));
  return new Map(clients.slice(-MAX_CLIENTS));
}

/** Writes a backup to an empty file. */
export function writeBackup(
  file: File,
  { version, declared, shape, index, mark, storeId, lastChange, ...contents }: FrozenReplica,
  createdAtMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const header = {
    version,
    declared,
    shape,
    createdAtMs,
    index,
    mark,
    history: storeId,
    sequences: recentClients(contents.sequences),
    lastChange,
  };
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    for (const chunk of encodeImage("backup", { ...contents, header })) {
      signal?.throwIfAborted();
      yield chunk;
    }
  };
  return SnapshotFile.write(file, chunks());
}

/** @throws {ReplicationError} `corrupt`. */
export function readBackup(
  fileSystem: Pick<FileSystem, "open">,
  path: string,
): Promise<StoredBackup> {
  return withVerified(fileSystem, path, async (body) => {
    const { header, ...contents } = await decodeImage("backup", body.read());
    const { version, declared, shape, createdAtMs, index, mark, lastChange } = header as Header;
    const { history: storeId, sequences } = header as Header;
    return {
      ...contents,
      version,
      declared,
      shape,
      createdAtMs,
      index,
      mark,
      storeId,
      lastChange,
      sequences,
    };
  });
}

/** Checks the length and the checksum, without decoding. @throws {ReplicationError} `corrupt`. */
export function verifyBackup(fileSystem: FileSystem, path: string): Promise<void> {
  return withVerified(fileSystem, path, async () => {});
}

async function withVerified<Result>(
  fileSystem: Pick<FileSystem, "open">,
  path: string,
  use: (body: SnapshotFile) => Promise<Result>,
): Promise<Result> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  try {
    const body = await SnapshotFile.open(path, file);
    await body.verify();
    return await use(body);
  } catch (cause) {
    if (!(cause instanceof ReplicationError)) throw cause;
    throw corruptBackup(path, cause);
  }
}

export function corruptBackup(name: string, cause: unknown): ReplicationError {
  const message = `${name} is truncated, corrupt, or not a backup of replicate()`;
  return new ReplicationError("corrupt", message, { cause });
}
