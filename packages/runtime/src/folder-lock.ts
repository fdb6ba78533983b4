/**
 * The deprecated path of `@quorate/runtime/directory-lock`.
 *
 * @packageDocumentation
 */
import { type DirectoryLock, lockDirectory } from "./directory-lock/index.ts";

export { lockDataDirectory } from "./directory-lock/lock-directory.ts";

/** @deprecated Use `DirectoryLock` of `@quorate/runtime/directory-lock`. */
export type FolderLock = DirectoryLock;

/** @deprecated Use `lockDirectory` of `@quorate/runtime/directory-lock`. */
export const lockFolder: typeof lockDirectory = lockDirectory;
