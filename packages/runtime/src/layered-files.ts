/** Support for a file system that is layered over another one, as the encrypting one is. */
import { FileSystemError } from "./file-system-error.ts";
import type { FileSystem } from "./file-system.ts";
import { systemFileSystem } from "./system-file-system.ts";

/** The start of every file that `@quorate/encryption` writes. */
const ENCRYPTED_MAGIC = "quorate-encrypted-";
/** The number of bytes that `rejectEncrypted` examines. */
export const ENCRYPTED_HEAD_BYTES: number = ENCRYPTED_MAGIC.length;

/** Whether the paths of a file system are those of the operating system. */
export function usesSystemPaths(fileSystem: FileSystem): boolean {
  const { underlying } = fileSystem;
  return underlying ? usesSystemPaths(underlying) : fileSystem === systemFileSystem;
}

/** Whether a file system, or one below it, encrypts its files. */
export function encrypts(fileSystem: FileSystem | undefined): boolean {
  if (!fileSystem) return false;
  return fileSystem.isEncrypted === true || encrypts(fileSystem.underlying);
}

/** Whether a file is encrypted, given at least its first `ENCRYPTED_HEAD_BYTES`. */
export function isEncryptedHead(head: Uint8Array): boolean {
  return String.fromCharCode(...head.subarray(0, ENCRYPTED_HEAD_BYTES)) === ENCRYPTED_MAGIC;
}

/**
 * Call this before reporting a file as corrupt, because callers replace or delete corrupt files.
 *
 * @param head The start of the file: at least `ENCRYPTED_HEAD_BYTES`, if it has that many.
 * @throws {FileSystemError} `io-error` if the file is encrypted and was read without decryption.
 */
export function rejectEncrypted(path: string, head: Uint8Array): void {
  if (!isEncryptedHead(head)) return;
  const message = `${path} is encrypted; pass an EncryptedFileSystem with its key as fileSystem`;
  throw new FileSystemError("io-error", path, message);
}
