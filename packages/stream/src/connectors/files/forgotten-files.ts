import { isLog, type KnownFile } from "./file-identity.ts";
import { ARCHIVES_SPLIT, type ArchiveList } from "./log-archives.ts";

/** What remains of the files whose positions were dropped. Stored in checkpoints. */
interface ForgottenList {
  /** The wall time at which each log was last dropped, oldest first. */
  readonly logs: readonly (readonly [log: string, atMs: number])[];
  /** The same for all logs that `logs` has no room for. */
  readonly earlierAtMs: number;
  readonly exportsUpToMs: number;
}

const MAX_LOGS = 256;

/** Whether a split holds a list, and not the position of a file. No file's name starts like that. */
export function isListSplit(split: string): boolean {
  return split.startsWith(ARCHIVES_SPLIT);
}

/** Tells an old copy of a file that was read from a file that no run has seen. */
export class ForgottenFiles {
  /** The latest modification time of a dropped file that was not a log. */
  exportsUpToMs: number = -Infinity;
  #earlierAtMs = -Infinity;
  readonly #logs = new Map<string, number>();

  constructor(positions: ReadonlyMap<string, unknown>) {
    const logs: ForgottenList["logs"][number][] = [];
    for (const [split, position] of positions) {
      if (!isListSplit(split)) continue;
      const list = position as Partial<ForgottenList & ArchiveList>;
      const { earlierAtMs = list.forgottenAtMs ?? -Infinity, exportsUpToMs = -Infinity } = list;
      this.#earlierAtMs = Math.max(this.#earlierAtMs, earlierAtMs);
      this.exportsUpToMs = Math.max(this.exportsUpToMs, exportsUpToMs);
      if (split !== ARCHIVES_SPLIT) logs.push(...(position as ForgottenList).logs);
    }
    for (const [log, atMs] of logs.toSorted(([, a], [, b]) => a - b)) this.#addLog(log, atMs);
  }

  /**
   * Each subtask has a split for its list, and stores that before it drops a position. A checkpoint
   * can fall between the batches of two subtasks.
   */
  static splitOf(subtask: number): string {
    return `${ARCHIVES_SPLIT}${subtask}`;
  }

  get list(): ForgottenList {
    return {
      logs: [...this.#logs],
      earlierAtMs: this.#earlierAtMs,
      exportsUpToMs: this.exportsUpToMs,
    };
  }

  /** The last time at which a position of this log was dropped. Older backups may repeat what it read. */
  droppedAtMs(log: string): number {
    return this.#logs.get(log) ?? this.#earlierAtMs;
  }

  add(file: KnownFile, nowMs: number): void {
    const { rotatedFrom = file.name, modifiedAtMs = -Infinity } = file.position;
    if (isLog(file)) this.#addLog(rotatedFrom, nowMs);
    else this.exportsUpToMs = Math.max(this.exportsUpToMs, modifiedAtMs);
  }

  #addLog(log: string, atMs: number): void {
    this.#logs.delete(log);
    this.#logs.set(log, atMs);
    if (this.#logs.size <= MAX_LOGS) return;
    const [oldest, oldestAtMs] = this.#logs.entries().next().value!;
    this.#logs.delete(oldest);
    this.#earlierAtMs = Math.max(this.#earlierAtMs, oldestAtMs);
  }
}
