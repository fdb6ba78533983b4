/**
 * The vitest suite that every implementation of `CoordinationStore` must pass.
 *
 * @example
 * ```ts
 * // my-store.test.ts, run by vitest
 * import { coordinationStoreCompliance } from "@quorate/distributed-lock/compliance";
 * import { startMyServer } from "./my-server.ts";
 *
 * coordinationStoreCompliance("my store", async () => {
 *   const server = await startMyServer();
 *   return {
 *     minTtlMs: 1_000,
 *     connect: () => server.connect(),
 *     stop: () => server.stop(),
 *   };
 * });
 * ```
 *
 * @packageDocumentation
 */
import { describe } from "vitest";
import { queueCases } from "./queue-cases.ts";
import { recordCases } from "./record-cases.ts";
import { sessionCases } from "./session-cases.ts";
import type { StoreFactory } from "./store-under-test.ts";
import { tryCases } from "./try-cases.ts";
import { waitingCases } from "./waiting-cases.ts";

export type { StoreFactory, StoreUnderTest } from "./store-under-test.ts";

/** Declares the suite. `factory` is called once for each test. */
export function coordinationStoreCompliance(name: string, factory: StoreFactory): void {
  describe(`${name} complies with CoordinationStore`, () => {
    sessionCases(factory);
    queueCases(factory);
    waitingCases(factory);
    tryCases(factory);
    recordCases(factory);
  });
}
