/**
 * An exclusive lock on a directory, which also holds between containers that share a volume.
 *
 * @packageDocumentation
 */
export { type DirectoryLock, lockDirectory } from "./lock-directory.ts";
