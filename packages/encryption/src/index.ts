/**
 * Encryption at rest: an encrypting `FileSystem` for write-ahead logs, snapshots and other files,
 * and an encrypting wrapper for object stores, such as those that hold backups.
 *
 * @packageDocumentation
 */
export type { ObjectStore } from "@quorate/runtime";
export {
  EncryptedFileSystem,
  type EncryptionOptions,
  isEncrypted,
} from "./encrypted-file-system.ts";
export { type EncryptedObjects, encryptedObjects } from "./encrypted-objects.ts";
export { createKey, KeyDirectory } from "./key-directory.ts";
export { type KeyService, rsaKeys, secretKey, type WrappedKey } from "./key-service.ts";
export type { EncryptionMetrics } from "./metrics.ts";
