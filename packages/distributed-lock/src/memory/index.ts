/**
 * An in-memory lock store, for tests and for locks within one process.
 *
 * @example
 * ```ts
 * import { createLocks } from "@quorate/distributed-lock";
 * import { createMemoryStore } from "@quorate/distributed-lock/memory";
 *
 * await using locks = createLocks(createMemoryStore());
 * await locks.mutex("orders/7").run(({ token }) => console.log(`held under token ${token}`));
 * ```
 *
 * @packageDocumentation
 */
import { validate } from "../options.ts";
import { CLOCK_RULES } from "../store/backend-options.ts";
import type { CoordinationStore } from "../store/coordination-store.ts";
import { MemoryStore, type MemoryStoreDependencies } from "./memory-store.ts";

export type { MemoryStoreDependencies } from "./memory-store.ts";

/** Creates an in-memory store. Only `Locks` that are given the same store object share locks. */
export function createMemoryStore(dependencies?: MemoryStoreDependencies): CoordinationStore {
  return new MemoryStore(validate.options("createMemoryStore", dependencies, CLOCK_RULES));
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
