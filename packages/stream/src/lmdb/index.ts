/**
 * Keyed state on disk, for more than fits into memory: LMDB, by the npm package `lmdb`.
 *
 * @example
 * ```ts
 * import { fileCheckpoints, runPipeline } from "@quorate/stream";
 * import { lmdbState } from "@quorate/stream/lmdb";
 *
 * runPipeline(pipeline, {
 *   checkpoints: fileCheckpoints({ dir: "/var/lib/totals/checkpoints" }),
 *   state: lmdbState({ folder: "/var/lib/totals/state", maxRowsInMemory: 100_000 }),
 * });
 * ```
 *
 * @packageDocumentation
 */
import { moduleUrl } from "@quorate/runtime/package-files";
import type { StateBackend } from "../core/state/state-backend.ts";
import { lmdbBackend, type LmdbStateOptions } from "./lmdb-state.ts";

export type { StateBackend } from "../core/state/state-backend.ts";
export type { LmdbStateOptions } from "./lmdb-state.ts";

/**
 * Keeps keyed state in LMDB files below `folder`, one for each operator and subtask. They are a cache of
 * the checkpoints, which stay what a run is restored from: a file that is of the newest one is used as it
 * is; any other is emptied, and filled from the checkpoint.
 *
 * @throws {StreamError} `invalid-option`
 */
export function lmdbState(options: LmdbStateOptions): StateBackend {
  return lmdbBackend(options, moduleUrl(import.meta.url));
}

/** What a thread makes its backend by, from `StateBackend.options`. @internal */
export function stateBackend(options: unknown): StateBackend {
  return lmdbState(options as LmdbStateOptions);
}
