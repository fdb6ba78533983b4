import type { FileHeader } from "./file-header.ts";
import type { FileState } from "./recovery.ts";

/** Limit of the cache, in extents. An extent takes about 150 bytes. */
const MAX_WEIGHT = 200_000;
/** The memory for a file's keys and slots, in extents. */
const FILE_WEIGHT = 50;

/**
 * Caches the keys and indexes of closed files, for callers that reopen a file for each read. At
 * the limit, the least recently closed file is evicted.
 */
export class ClosedFiles {
  readonly #states = new Map<string, FileState>();
  #weight = 0;

  add(name: string, state: FileState): void {
    this.delete(name);
    this.#states.set(name, state);
    this.#weight += weightOf(state);
    for (const oldest of this.#states.keys()) {
      if (this.#weight <= MAX_WEIGHT || oldest === name) break;
      this.delete(oldest);
    }
  }

  /** Removes a file's state from the cache, and returns it if the stored file has not changed. */
  take(name: string, header: FileHeader, storedBytes: number): FileState | undefined {
    const state = this.#states.get(name);
    this.delete(name);
    if (state?.storedBytes !== storedBytes) return undefined;
    const { keys, syncMarkBytes } = state;
    const isSameMark = !keys.hasSyncMark || syncMarkBytes.equals(header.syncMarkBytes);
    return isSameMark && keys.slotBytes.equals(header.slotBytes) ? state : undefined;
  }

  delete(name: string): void {
    const state = this.#states.get(name);
    if (state) this.#weight -= weightOf(state);
    this.#states.delete(name);
  }
}

function weightOf({ index }: FileState): number {
  return FILE_WEIGHT + index.extents.count;
}
