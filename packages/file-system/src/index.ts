/**
 * A distributed file system. Metadata is in a replicated key-value store, and immutable blocks are
 * replicated on storage nodes. Writes are atomic, and checksums protect data from writer to reader.
 *
 * @packageDocumentation
 */
export type { Attributes } from "./core/entries.ts";
export { DfsError, type DfsErrorCode } from "./dfs-error.ts";
export {
  type BlockLocation,
  createFileSystem,
  type DistributedFileSystem,
  type FileSystemOptions,
} from "./file-system.ts";
export type { ByteRange, Content, Layout, RenameOptions, WriteOptions } from "./file-options.ts";
export type { Health, NodeHealth } from "./health.ts";
export type { FileSystemMetrics, StorageMetrics } from "./metrics.ts";
export {
  createStorageNode,
  type StorageNode,
  type StorageNodeDependencies,
  type StorageNodeOptions,
} from "./node/storage-node.ts";
export {
  type FileSystemNode,
  type FileSystemNodeOptions,
  startFileSystemNode,
} from "./node/start-file-system-node.ts";
export type { FileStatus, OpenFile } from "./open-file.ts";
export type { Dependencies, SharedOptions } from "./store.ts";
