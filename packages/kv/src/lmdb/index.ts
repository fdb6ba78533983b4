/**
 * An on-disk engine for stores that are larger than memory. Requires the npm package `lmdb`.
 *
 * @example
 * ```ts
 * import { KvStateMachine } from "@quorate/kv";
 * import { LmdbEngine } from "@quorate/kv/lmdb";
 *
 * const machine = new KvStateMachine({}, { engine: LmdbEngine.open("/var/lib/store") });
 * ```
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export { LmdbEngine } from "./lmdb-engine.ts";

checkPeerVersion("lmdb", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
