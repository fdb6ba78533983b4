/**
 * Small interfaces for time, randomness and files, with implementations backed by the operating
 * system. `@quorate/runtime/testing` has a virtual clock and an in-memory file system.
 *
 * @example
 * ```ts
 * import { seededRandom, systemClock } from "@quorate/runtime";
 *
 * const random = seededRandom("my seed").fork("elections");
 * const delayMs = 5 + 5 * random.next();
 * const startedAt = systemClock.now();
 * await new Promise<void>((resolve) => systemClock.setTimer(delayMs, resolve));
 * console.log(`waited ${Math.round(systemClock.now() - startedAt)} ms`);
 * ```
 *
 * @packageDocumentation
 */
export { Backoff, backoffBoundMs, type BackoffOptions } from "./backoff.ts";
export { CleanupStack } from "./cleanup-stack.ts";
export type { Clock, Timer } from "./clock.ts";
export { inTime } from "./deprecated.ts";
export { makeDurableDirectory } from "./durable-directory.ts";
export {
  emitFailure,
  emitWarning,
  hasLogger,
  type LogFields,
  type Logger,
  tryToLog,
} from "./emit-warning.ts";
export { ENCRYPTED_HEAD_BYTES, rejectEncrypted, usesSystemPaths } from "./layered-files.ts";
export { Listeners } from "./listeners.ts";
export { setLogger } from "./logger.ts";
export { type Abortable, pause } from "./pause.ts";
export { systemClock } from "./system-clock.ts";
export { integerBetween, pick, type Random, shuffled } from "./random.ts";
export { createFile, replaceFile } from "./replace-file.ts";
export { RuntimeError, type RuntimeErrorCode } from "./runtime-error.ts";
export { seededRandom } from "./seeded-random.ts";
export { systemRandom } from "./system-random.ts";
export type { File, FileSystem, OpenOptions } from "./file-system.ts";
export { FileSystemError, type FileSystemErrorCode } from "./file-system-error.ts";
export { makeDirectories, makeDirectoriesSync } from "./system-directories.ts";
export { fileSystemError } from "./system-error.ts";
export { systemFileSystem } from "./system-file-system.ts";
export { timeOrderedId } from "./time-ordered-id.ts";
export { withTimeout } from "./with-timeout.ts";
