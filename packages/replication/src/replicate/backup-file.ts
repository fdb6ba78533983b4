import type { File, FileSystem } from "@quorate/runtime";
import { SnapshotFile } from "../driver/snapshot/snapshot-file.ts";
import { ReplicationError } from "../replication-error.ts";
import type { VersionedState } from "./migration.ts";
import { decodeImage, encodeImage } from "./state-image.ts";

/**
 * Serializes the state before it returns, so that a slow disk does not delay later calls. The
 * returned function writes the backup to an empty file.
 */
export function encodeBackup({ state, version }: VersionedState): (file: File) => Promise<void> {
  const chunks = [...encodeImage("backup", { header: { version }, state })];
  const stream = async function* (): AsyncIterable<Uint8Array> {
    yield* chunks;
  };
  return (file) => SnapshotFile.write(file, stream());
}

/** @throws {ReplicationError} `corrupt`. */
export async function readBackup(fileSystem: FileSystem, path: string): Promise<VersionedState> {
  const file = await fileSystem.open(path, { readOnly: true });
  try {
    const body = await SnapshotFile.open(path, file);
    await body.verify();
    const { header, state } = await decodeImage("backup", body.read());
    return { state, version: (header as { version: number }).version };
  } catch (cause) {
    if (!(cause instanceof ReplicationError)) throw cause;
    const message = `${path} is truncated, corrupt, or not a backup of replicate()`;
    throw new ReplicationError("corrupt", message, { cause });
  } finally {
    await file.close();
  }
}
