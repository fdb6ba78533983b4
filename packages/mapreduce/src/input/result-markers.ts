import { dirname } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { MapReduceError } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "../result/output-names.ts";
import type { Storage } from "./storage.ts";

/**
 * Detects that another job has replaced a result between the listing of its files and the recording
 * of their versions. The plan would have the old names with the new contents. Every commit writes a
 * new `_SUCCESS`, so that file is compared.
 */
export class ResultMarkers {
  readonly #seen = new Map<string, { readonly storage: Storage; readonly marker: string }>();

  /**
   * Call this before the listing that is used. Returns false if the directory is already watched, or
   * is in S3, whose listing includes the versions.
   */
  watch(storage: Storage, directory: string): boolean {
    if (storage.scheme === "s3" || this.#seen.has(directory)) return false;
    this.#seen.set(directory, { storage, marker: markerOf(storage, directory) });
    return true;
  }

  /** Watches the directories above an absolute path, which may point into a result. */
  watchAbove(storage: Storage, path: string): void {
    let parent = dirname(path);
    // The root is its own parent. `dfs:/` has none.
    while (/[\\/]/.test(parent) && this.watch(storage, parent)) parent = dirname(parent);
  }

  /** @throws {MapReduceError} `invalid-input` if a watched result has been replaced. */
  check(): void {
    for (const [directory, { storage, marker }] of this.#seen) {
      if (markerOf(storage, directory) === marker) continue;
      throw new MapReduceError(
        "invalid-input",
        `the result in ${directory} was replaced while its files were being listed; run the job again`,
      );
    }
  }
}

/** Returns an empty string if the marker is missing or unreadable. */
function markerOf(storage: Storage, directory: string): string {
  const path = `${directory}/${SUCCESS_NAME}`;
  try {
    if (!storage.tree.exists(path)) return "";
    using file = storage.open(path);
    return JSON.stringify([storage.versionOf(path, file)]);
  } catch (error) {
    if (error instanceof FileSystemError) return "";
    throw error;
  }
}
