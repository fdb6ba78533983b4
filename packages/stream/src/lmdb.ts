/**
 * On-disk storage for keyed state that is larger than memory. Requires the npm package `lmdb`.
 *
 * @example
 * ```ts
 * import { fileCheckpoints, runPipeline } from "@quorate/stream";
 * import { lmdbState } from "@quorate/stream/lmdb";
 *
 * runPipeline(pipeline, {
 *   checkpoints: fileCheckpoints({ directory: "/var/lib/totals/checkpoints" }),
 *   state: lmdbState({ directory: "/var/lib/totals/state", maxRowsInMemory: 100_000 }),
 * });
 * ```
 *
 * @packageDocumentation
 */
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";
import type { StateBackend } from "./core/state/state-backend.ts";
import { lmdbBackend, type LmdbStateOptions } from "./lmdb/lmdb-state.ts";

export type { StateBackend } from "./core/state/state-backend.ts";
export type { LmdbStateOptions } from "./lmdb/lmdb-state.ts";

checkPeerVersion("lmdb", import.meta.url);

/**
 * Stores keyed state in LMDB files under `directory`, one per operator and subtask. The files are a
 * cache of the checkpoints: a file that matches the newest checkpoint is reused, and any other is
 * rebuilt from the checkpoint.
 *
 * A start deletes the state files of operators and threads that no longer exist, and no other
 * files. A corrupt row causes `state-failed`, and the restart rebuilds the file. If two runs share
 * a directory, the earlier one fails with the same code.
 *
 * `keyGroups` can be at most 65,536. With `fileCheckpoints` and `savepointDirectory`, no step loads
 * all state into memory. A custom checkpoint store can do the same by implementing `open`.
 *
 * @throws {StreamError} `invalid-option`
 */
export function lmdbState(options: LmdbStateOptions): StateBackend {
  return lmdbBackend(options, moduleUrl(import.meta.url));
}
