/**
 * A virtual clock, and an in-memory file system that simulates crashes.
 *
 * @example
 * ```ts
 * import { VirtualClock } from "@quorate/runtime/testing";
 *
 * const clock = new VirtualClock();
 * let fired = false;
 * clock.setTimer(60_000, () => (fired = true));
 * await clock.advance(60_000); // takes no real time
 * console.log(fired); // true
 * ```
 *
 * @packageDocumentation
 */
export { VirtualClock } from "./virtual-clock.ts";
export { type Fault, MemoryFileSystem } from "./memory-file-system.ts";
