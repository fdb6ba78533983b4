/**
 * A distributed file system: names in a replicated store, blocks that never change on storage nodes, and checksums from
 * the writer to the reader. Files appear whole or not at all.
 *
 * @packageDocumentation
 */
export { FILES_KEY_PREFIX, type FilesBackup, filesBackup } from "./backup/files-backup.ts";
export type { Attributes } from "./core/entries.ts";
export { DfsError, type DfsErrorCode } from "./dfs-error.ts";
export {
  type BlockLocation,
  createFileSystem,
  type DistributedFileSystem,
  type FileSystemOptions,
  type RenameOptions,
} from "./file-system.ts";
export type { Content, Layout, WriteOptions } from "./file-writer.ts";
export type { Health, NodeHealth } from "./health.ts";
export {
  createStorageNode,
  type StorageNode,
  type StorageNodeDependencies,
  type StorageNodeOptions,
} from "./node/storage-node.ts";
export type { ByteRange, FileStatus, OpenFile } from "./open-file.ts";
export type { Dependencies, SharedOptions } from "./store.ts";
