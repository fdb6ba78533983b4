/**
 * The marker is the file whose name claims a directory for a node. It also records whether the
 * replicas may be encrypted. A node rewrites it through its `fileSystem` before it stores a
 * replica, so a node with a key leaves it encrypted. A later start without the key detects that.
 */
import { ENCRYPTED_HEAD_BYTES, rejectEncrypted, replaceFile } from "@quorate/runtime/internal";
import { type FileSystem, FileSystemError } from "@quorate/runtime";

/** Distinguishes a rewritten marker from the empty one of a new directory or an earlier version. */
const CONTENTS = "1";

/**
 * Checks that `fileSystem` decrypts the directory if necessary, and rewrites the marker.
 *
 * @param replicas The paths of all replicas. They are read only while the marker is empty.
 * @returns A function that resolves once the marker is rewritten. It retries a failed write, so a
 * node with a full disk still starts.
 * @throws {FileSystemError} `io-error` if a file is encrypted and is read without decryption.
 */
export async function markEncryption(
  fileSystem: FileSystem,
  directory: string,
  marker: string,
  replicas: readonly string[],
): Promise<() => Promise<void>> {
  const markerBytes = await readDecrypted(fileSystem, marker);
  // An unreadable marker may be encrypted with a key that this node is missing, and must stay so.
  if (markerBytes === undefined && !(await isPlainOnDisk(fileSystem, marker)))
    return async () => {};
  // A layered file system may be an encrypting one, for which opening each replica is slow.
  if (markerBytes === 0 && !fileSystem.underlying) {
    for (const path of replicas) await readDecrypted(fileSystem, path);
  }
  const temporaryPath = `${directory}/marker-draft`;
  let written: Promise<void> | undefined;
  const write = (): Promise<void> =>
    (written ??= replaceFile(fileSystem, marker, CONTENTS, { temporaryPath }).catch(
      (error: unknown) => {
        written = undefined;
        throw error;
      },
    ));
  await write().catch(ignoreFileError);
  return write;
}

async function isPlainOnDisk(fileSystem: FileSystem, path: string): Promise<boolean> {
  if (fileSystem.underlying) return isPlainOnDisk(fileSystem.underlying, path);
  return (await readDecrypted(fileSystem, path).catch(ignoreFileError)) !== undefined;
}

/** Checks the start of a file. Returns the bytes read, or `undefined` if the file is unreadable. */
async function readDecrypted(fileSystem: FileSystem, path: string): Promise<number | undefined> {
  const file = await fileSystem.open(path).catch(ignoreFileError);
  if (!file) return undefined;
  try {
    const head = Buffer.alloc(ENCRYPTED_HEAD_BYTES);
    const bytes = await file.read(head, 0).catch(ignoreFileError);
    rejectEncrypted(path, head);
    return bytes;
  } finally {
    await file.close();
  }
}

function ignoreFileError(error: unknown): undefined {
  if (!(error instanceof FileSystemError)) throw error;
}
