/**
 * A single-node store in this process, with real clients. Use it to test programs that use the
 * store, or to try the API. It persists nothing.
 *
 * @example
 * ```ts
 * import { startLocalKv } from "@quorate/kv/local";
 *
 * await using store = await startLocalKv();
 * const client = await store.client();
 * await client.put("order/1", "soup");
 * console.log((await client.get("order/1"))?.version); // 1
 * ```
 *
 * @packageDocumentation
 */
export { type LocalKv, type LocalKvDependencies, startLocalKv } from "./local-kv.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
