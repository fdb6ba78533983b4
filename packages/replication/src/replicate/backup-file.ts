import type { File, FileSystem } from "@quorate/runtime";
import { SnapshotFile } from "../driver/snapshot/snapshot-file.ts";
import { ReplicationError } from "../replication-error.ts";
import type { VersionedState } from "./migration.ts";
import type { FrozenReplica } from "./replica.ts";
import { decodeImage, encodeImage } from "./state-image.ts";

/** Writes a backup to an empty file. */
export function writeBackup(file: File, { version, ...contents }: FrozenReplica): Promise<void> {
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    yield* encodeImage("backup", { ...contents, header: { version } });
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
    return { state, timers, version: (header as { version: number }).version };
  } catch (cause) {
    if (!(cause instanceof ReplicationError)) throw cause;
    const message = `${path} is truncated, corrupt, or not a backup of replicate()`;
    throw new ReplicationError("corrupt", message, { cause });
  } finally {
    await file.close();
  }
}
