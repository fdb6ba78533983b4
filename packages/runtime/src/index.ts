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
export { Backoff, type BackoffOptions } from "./backoff.ts";
export type { Clock, Timer } from "./clock.ts";
export { makeDurableDirectory } from "./durable-directory.ts";
export type { LogFields, Logger } from "./emit-warning.ts";
export { setLogger } from "./logger.ts";
export type { ObjectStore, StoredObject } from "./objects/object-store.ts";
export { type Abortable, pause } from "./pause.ts";
export { systemClock } from "./system-clock.ts";
export { integerBetween, pick, type Random, shuffled } from "./random.ts";
export { RuntimeError, type RuntimeErrorCode } from "./runtime-error.ts";
export { seededRandom } from "./seeded-random.ts";
export { systemRandom } from "./system-random.ts";
export type { File, FileSystem, OpenOptions } from "./file-system.ts";
export { FileSystemError, type FileSystemErrorCode } from "./file-system-error.ts";
export { systemFileSystem } from "./system-file-system.ts";
export { withTimeout } from "./with-timeout.ts";
