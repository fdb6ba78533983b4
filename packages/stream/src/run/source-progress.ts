import type { Settling, SourceInput } from "../core/sources/source-input.ts";
import type { Graph } from "../graph/graph.ts";
import type { Job } from "../job/job.ts";
import { warnQuietInput } from "../base/warnings.ts";
import {
  type Alignment,
  ALL_IDLE,
  joinedSources,
  type SharedProgress,
} from "./watermark-alignment.ts";

/** An input causes a warning once it has held windows back for this long without a record. */
const QUIET_MS = 60_000;
const CHECK_INTERVAL_MS = 1_000;

/**
 * Compares a subtask's sources with each other and with the other subtasks. It ends a source whose
 * windows stay open, and names a quiet input that windows wait for.
 */
export class SourceProgress {
  readonly #job: Job;
  readonly #alignment: Alignment | undefined;
  /** For each source that has not been named yet, the sources that feed the same windows. */
  readonly #unreported = new Map<string, readonly string[]>();
  /** The highest finite watermark of each source in any subtask. */
  readonly #highestMs = new Map<string, number>();
  readonly #restoredMs = new Map<string, number>();
  readonly #endless = new Set<string>();
  #checkedAtMs = -Infinity;

  constructor(graph: Graph, job: Job, alignment: Alignment | undefined) {
    this.#job = job;
    this.#alignment = alignment;
    for (const [id, { watermarkMs }] of job.sources) this.#restoredMs.set(id, watermarkMs);
    for (const group of joinedSources(graph, 1)) {
      for (const id of group) this.#unreported.set(id, group);
    }
    for (const node of graph) {
      if (node.role !== "source") continue;
      if (node.source.isEndless) this.#endless.add(node.id);
      // `followClock` has a warning of its own.
      if (node.watermarks.atClock) this.#unreported.delete(node.id);
    }
  }

  /** Returns whether a source has ended. Call it only while the sources may be read. */
  update(): boolean {
    let hasEnded = false;
    for (const [at, [id, input]] of [...this.#job.sources].entries()) {
      const watermarkMs = input.watermarkMs < Infinity ? input.watermarkMs : -Infinity;
      const readingMs = input.isExhausted ? Infinity : input.isIdle ? ALL_IDLE : watermarkMs;
      const own = { watermarkMs, readingMs };
      const all = this.#alignment?.share?.(at, own) ?? own;
      this.#highestMs.set(id, all.watermarkMs);
      if (!input.isExhausted || input.isEnded || !input.isReady) continue;
      hasEnded ||= all.readingMs === Infinity;
      this.#job.settle(input, this.#settlingOf(id, input, all));
    }
    const { nowMs, sources } = this.#job;
    if (!hasEnded && nowMs - this.#checkedAtMs < CHECK_INTERVAL_MS) return false;
    this.#checkedAtMs = nowMs;
    for (const [id, input] of sources) this.#warnIfQuiet(id, input);
    return hasEnded;
  }

  /**
   * An awaited input follows the subtasks that still read. If it went idle, a union in this subtask
   * would pass it permanently, although the next run may have records for it.
   */
  #settlingOf(id: string, input: SourceInput<unknown>, all: SharedProgress): Settling {
    if (all.readingMs === Infinity) return { watermarkMs: all.watermarkMs, isFinal: true };
    const follows = input.isAwaited && all.readingMs !== ALL_IDLE && !this.#endless.has(id);
    return follows ? { watermarkMs: all.readingMs, isFinal: false } : "idle";
  }

  #warnIfQuiet(id: string, input: SourceInput<unknown>): void {
    const group = this.#unreported.get(id);
    if (!group || !input.isAwaited || input.isIdle || input.hasMore || input.isAhead) return;
    // The subtasks that still read report for it.
    if (input.isExhausted && !input.isEnded) return;
    const slowest = input.slowestSplit;
    const othersMs = group.map((one) => this.#highestMs.get(one) ?? -Infinity);
    const aheadMs = Math.max(slowest?.highestWatermarkMs ?? -Infinity, ...othersMs);
    const quietMs = this.#job.nowMs - (slowest ?? input).lastRecordAtMs;
    // A short run would end before the warning, and so would each of its successors.
    const hadNothingNew = input.isEnded && input.watermarkMs === this.#restoredMs.get(id);
    if (aheadMs <= input.watermarkMs || (quietMs < QUIET_MS && !hadNothingNew)) return;
    this.#unreported.delete(id);
    warnQuietInput(id, slowest?.split ?? "");
  }
}
