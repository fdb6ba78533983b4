import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { resumedWatermarkMs } from "../time/resumed-watermark.ts";

/** A split (partition or file) of a source, as tracked by the subtask that reads it. */
export interface Split {
  readonly name: string;
  position: unknown;
  /** See `Batch.storeId`. */
  storeId: string | undefined;
  watermarkMs: number;
  /** The watermark that applies after the current run of unsorted batches. It is not stored. */
  deferred: { watermarkMs: number } | undefined;
  /** Processing time of the last record. */
  lastRecordAtMs: number;
  /** Start of the idle timeout. It is moved forward by any time in which reading was blocked. */
  activeAtMs: number;
  isIdle: boolean;
  /** The source reported unread records, so the split cannot become idle. */
  hasMore: boolean;
  /** Whether a batch of this split has been fully processed since the subtask started. */
  isKnown: boolean;
}

/** The split that holds a source's watermark back. */
export interface SlowestSplit {
  /** Name of the split, or "" if the source has no splits. */
  readonly split: string;
  readonly watermarkMs: number;
  /** Processing time of its last record, or of its first batch if it has had no record. */
  readonly lastRecordAtMs: number;
  /** Watermark of the source's fastest split, which may be this one. */
  readonly highestWatermarkMs: number;
}

interface Ranked {
  readonly split: Split;
  readonly watermarkMs: number;
}

interface SplitState {
  readonly name: string;
  readonly position: unknown;
  readonly storeId?: string;
  watermarkMs: number;
  /** True if this subtask reads the split; false if it was copied from the previous checkpoint. */
  readonly isOwn: boolean;
}

/** The checkpointed state of a source in one subtask. */
export interface SourceState {
  readonly watermarkMs: number;
  readonly splits: readonly SplitState[];
  /** The restored splits that this subtask has removed, of which subtask 0 still has copies. */
  readonly removed?: readonly string[];
  readonly rest?: Rest;
}

/** The unprocessed records of a batch without `positionBefore`. They precede the split's position. */
export interface Rest {
  readonly records: readonly unknown[];
  /** The lowest watermark of the subtask's other splits, which a restore has not seen yet. */
  readonly othersMs: number;
}

/**
 * Tracks the positions and watermarks of a source's splits in one subtask. A split is active unless
 * it is idle or has ended, and the source's watermark is the minimum over the active splits.
 *
 * Subtask 0 copies restored splits that it has not read into each checkpoint, so that a checkpoint
 * taken before a split's first batch does not lose its position.
 */
export class SourceSplits {
  /** The source's watermark. It never decreases. */
  watermarkMs: number = -Infinity;
  readonly #known = new Map<string, Split>();
  /** The known splits that have not ended. */
  readonly #open = new Set<Split>();
  /**
   * The open splits by watermark. An entry is corrected when it reaches the top, which works because
   * watermarks only rise.
   */
  readonly #byWatermark = new MinHeap<Ranked>((a, b) => a.watermarkMs < b.watermarkMs);
  /** The splits in `#byWatermark`, including those that have ended since. */
  readonly #ranked = new Set<Split>();
  readonly #restored = new Map<string, SplitState>();
  readonly #removed: string[] = [];
  readonly #copiesRestored: boolean;
  #highestEndedMs = -Infinity;
  /** Start of the idle timeout while no split is open. */
  #activeAtMs: number;

  constructor(states: readonly SourceState[], subtask: number, nowMs: number, horizonMs: number) {
    this.#copiesRestored = subtask === 0;
    this.#activeAtMs = nowMs;
    if (states.length === 0) return;
    const checkpointedMs = Math.min(...states.map((state) => state.watermarkMs));
    this.watermarkMs = resumedWatermarkMs(checkpointedMs, horizonMs);
    const hadEnded = checkpointedMs === Infinity;
    const removed = new Set(states.flatMap((state) => state.removed ?? []));
    for (const split of states.flatMap(({ splits }) => splits)) {
      // Subtask 0's copy of a split is outdated if another subtask has read or removed the split.
      if (!split.isOwn && (this.#restored.has(split.name) || removed.has(split.name))) continue;
      const watermarkMs = hadEnded ? -Infinity : resumedWatermarkMs(split.watermarkMs, horizonMs);
      this.#restored.set(split.name, { ...split, watermarkMs });
    }
  }

  /** Whether the source has reported unread records in any split. */
  get hasMore(): boolean {
    for (const split of this.#open) if (split.hasMore) return true;
    return false;
  }

  /** Returns the named split. On first use, it is created from its checkpointed state. */
  of(name: string, nowMs: number): Split {
    const known = this.#known.get(name);
    if (known) return known;
    const { position, storeId, watermarkMs = -Infinity } = this.#restored.get(name) ?? {};
    const split: Split = {
      name,
      position,
      storeId,
      watermarkMs,
      deferred: undefined,
      lastRecordAtMs: nowMs,
      activeAtMs: nowMs,
      isIdle: false,
      hasMore: false,
      isKnown: false,
    };
    this.#known.set(name, split);
    this.#reopen(split);
    return split;
  }

  /** Returns a split's checkpointed state, without making this subtask its reader. */
  restored(name: string): Pick<Split, "watermarkMs"> {
    return this.#restored.get(name) ?? { watermarkMs: -Infinity };
  }

  /** Records whether a split has ended. A later batch can reopen it. */
  setEnded(split: Split, isEnded: boolean): void {
    if (!isEnded) return this.#reopen(split);
    this.#open.delete(split);
    this.#activeAtMs = Math.max(this.#activeAtMs, split.activeAtMs);
    this.#highestEndedMs = Math.max(this.#highestEndedMs, split.watermarkMs);
  }

  /** Forgets a split that has ended. */
  remove({ name }: Split): void {
    this.#known.delete(name);
    if (this.#ranked.size > 2 * this.#known.size)
      this.#byWatermark.retain(({ split }) => this.#open.has(split) || !this.#ranked.delete(split));
    if (this.#restored.delete(name) && !this.#copiesRestored) this.#removed.push(name);
  }

  /** Returns the lowest watermark of the active splits other than `except`, or `Infinity`. */
  othersMs(except?: Split): number {
    const heap = this.#byWatermark;
    const passed: Ranked[] = [];
    for (let top = heap.peek(); top; top = heap.peek()) {
      const { split } = top;
      const isOpen = this.#open.has(split);
      const hasRisen = split.watermarkMs > top.watermarkMs;
      if (isOpen && !hasRisen && split !== except && !split.isIdle) break;
      heap.pop();
      if (!isOpen) this.#ranked.delete(split);
      else if (hasRisen) heap.push({ split, watermarkMs: split.watermarkMs });
      else passed.push(top);
    }
    const leastMs = heap.peek()?.watermarkMs ?? Infinity;
    for (const ranked of passed) heap.push(ranked);
    return leastMs;
  }

  /**
   * Returns the lowest watermark of the active splits. If none is active, it returns the highest of
   * all, so that the result does not depend on the order in which they became inactive.
   */
  leastMs(): number {
    const leastMs = this.othersMs();
    return leastMs === Infinity ? this.#highestMs() : leastMs;
  }

  /** Returns the active split with the lowest watermark, or `undefined` if none is active. */
  slowest(): SlowestSplit | undefined {
    let slowest: Split | undefined;
    for (const split of this.#open) {
      if (split.isIdle) continue;
      if (!slowest || split.watermarkMs < slowest.watermarkMs) slowest = split;
    }
    if (!slowest) return undefined;
    const { name: split, watermarkMs, lastRecordAtMs } = slowest;
    return { split, watermarkMs, lastRecordAtMs, highestWatermarkMs: this.#highestMs() };
  }

  /** Excludes a period in which reading was blocked from the idle timeouts. */
  notRead(forMs: number): void {
    this.#activeAtMs += forMs;
    for (const split of this.#open) split.activeAtMs += forMs;
  }

  /** Restarts the idle timeout at `activeAtMs`, for the idle splits or the whole idle source. */
  wake(activeAtMs: number, isSourceIdle: boolean): void {
    if (isSourceIdle) this.#activeAtMs = activeAtMs;
    for (const split of this.#open) {
      if (split.isIdle || isSourceIdle) split.activeAtMs = activeAtMs;
      split.isIdle = false;
    }
  }

  /**
   * Marks the splits that have had no record since `sinceMs` as idle.
   *
   * @returns Whether a split became idle, or the timeout has passed with no open split.
   */
  goIdle(sinceMs: number): boolean {
    let hasChanged = this.#open.size === 0 && this.#activeAtMs <= sinceMs;
    for (const split of this.#open) {
      if (split.isIdle || split.hasMore || split.activeAtMs > sinceMs) continue;
      split.isIdle = true;
      hasChanged = true;
    }
    return hasChanged;
  }

  /** Whether no split is active. With no open split, there was no record since `sinceMs`. */
  isIdle(sinceMs: number): boolean {
    if (this.#open.size === 0) return this.#activeAtMs <= sinceMs;
    for (const split of this.#open) if (!split.isIdle) return false;
    return true;
  }

  /** Returns the name of a split without activity since `sinceMs`; "" if no split is open. */
  silentSince(sinceMs: number): string | undefined {
    for (const split of this.#open) if (split.activeAtMs <= sinceMs) return split.name;
    return this.#open.size === 0 && this.#activeAtMs <= sinceMs ? "" : undefined;
  }

  positions(): ReadonlyMap<string, unknown> {
    const positions = new Map<string, unknown>();
    for (const { name, position } of this.#restored.values()) positions.set(name, position);
    for (const { name, position } of this.#known.values()) positions.set(name, position);
    return positions;
  }

  restoredStoreIds(): ReadonlyMap<string, string | undefined> {
    return new Map(this.#restored.values().map(({ name, storeId }) => [name, storeId]));
  }

  ownPositions(): ReadonlyMap<string, unknown> {
    return new Map([...this.#known.values()].map(({ name, position }) => [name, position]));
  }

  state(): SourceState {
    const splits: SplitState[] = [];
    for (const { name, position, storeId, watermarkMs } of this.#known.values()) {
      splits.push({ name, position, watermarkMs, isOwn: true, ...(storeId && { storeId }) });
    }
    if (this.#copiesRestored) {
      for (const split of this.#restored.values()) {
        if (!this.#known.has(split.name)) splits.push({ ...split, isOwn: false });
      }
    }
    const removed = this.#removed.length > 0 && { removed: this.#removed };
    return { watermarkMs: this.watermarkMs, splits, ...removed };
  }

  #reopen(split: Split): void {
    this.#open.add(split);
    if (this.#ranked.has(split)) return;
    this.#ranked.add(split);
    this.#byWatermark.push({ split, watermarkMs: split.watermarkMs });
  }

  #highestMs(): number {
    let highestMs = this.#highestEndedMs;
    for (const split of this.#open) highestMs = Math.max(highestMs, split.watermarkMs);
    return highestMs;
  }
}
