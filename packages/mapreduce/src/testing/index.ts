/**
 * An in-memory disk with injectable failures and crashes, for testing jobs, inputs and outputs.
 *
 * @packageDocumentation
 */
export {
  type DiskOperation,
  type DiskOperationKind,
  MemoryDisk,
  type MemoryDiskOptions,
} from "./memory-disk.ts";
export type { Survival } from "./memory-tree.ts";
