import type { SourceInput } from "../core/sources/source-input.ts";
import { type Graph, upstreamSources } from "../graph/graph.ts";

/** Number of groups of sources that can be aligned separately. Further sources join the last. */
const MAX_GROUPS = 16;

export interface SharedProgress {
  /** The highest watermark. */
  readonly watermarkMs: number;
  /** The lowest watermark of the readers. Otherwise `ALL_IDLE`, or `Infinity` if all have ended. */
  readonly readingMs: number;
}

export const ALL_IDLE: number = Number.MAX_VALUE;

/** Extends the pacing of a subtask's sources to those of other subtasks or tasks. */
export interface Alignment {
  /**
   * Whether a source that alone feeds a window is paced against its own readers in other subtasks
   * or tasks, even without `maxDriftMs`. @default false
   */
  readonly alignsSingleSources?: boolean;
  /** Publishes `ownMs` and returns the minimum of all. `Infinity` means no limit. */
  slowestMs(ownMs: number, group: number): number;
  /** Publishes the progress of the source with this index, and returns that of all its subtasks. */
  share?(source: number, own: SharedProgress): SharedProgress;
}

/**
 * Allocates the memory that the subtasks of an attempt share across threads. Every slot starts at
 * `-Infinity`, so no subtask runs ahead of one that has not started.
 */
export function alignmentMemory(subtasks: number, graph: Graph): SharedArrayBuffer {
  const slots = MAX_GROUPS + 2 * graph.filter(({ role }) => role === "source").length;
  const memory = new SharedArrayBuffer(slots * subtasks * Float64Array.BYTES_PER_ELEMENT);
  new Float64Array(memory).fill(-Infinity);
  return memory;
}

/**
 * Shares the watermark of each subtask's slowest source, so that no source reads far ahead of
 * another (FLIP-182). There are no messages: before it reads a batch, each subtask writes its own
 * watermark and reads those of the others.
 */
export class WatermarkAlignment implements Alignment {
  /** Each subtask has a double per group and two per source, stored as bits for `Atomics`. */
  readonly #shared: BigInt64Array;
  readonly #subtask: number;
  readonly #slots: number;
  readonly #ms = new Float64Array(1);
  readonly #bits = new BigInt64Array(this.#ms.buffer);

  constructor(memory: SharedArrayBuffer, subtask: number, subtasks: number) {
    this.#shared = new BigInt64Array(memory);
    this.#subtask = subtask;
    this.#slots = this.#shared.length / subtasks;
  }

  slowestMs(ownMs: number, group = 0): number {
    return this.#combine(group, ownMs, Math.min);
  }

  share(source: number, own: SharedProgress): SharedProgress {
    const slot = MAX_GROUPS + 2 * source;
    // A watermark is written before its end, and read after it, so that the final one is not missed.
    this.#combine(slot, own.watermarkMs, Math.max);
    const readingMs = this.#combine(slot + 1, own.readingMs, Math.min);
    return { watermarkMs: this.#combine(slot, own.watermarkMs, Math.max), readingMs };
  }

  /** Publishes this subtask's value of a slot, and combines it with those of the others. */
  #combine(slot: number, own: number, combine: typeof Math.min): number {
    this.#ms[0] = own;
    Atomics.store(this.#shared, this.#subtask * this.#slots + slot, this.#bits[0] as bigint);
    let result = own;
    for (let at = slot; at < this.#shared.length; at += this.#slots) {
      this.#bits[0] = Atomics.load(this.#shared, at);
      result = combine(result, this.#ms[0]);
    }
    return result;
  }
}

/**
 * Decides which sources of a subtask are too far ahead to be read.
 *
 * With `maxDriftMs`, every source waits for the slowest. Without it, a source waits only for one
 * that feeds the same join or window and has unread records, so a quiet source stalls nothing.
 */
export class SourcePacing {
  readonly #groups: readonly (readonly SourceInput<unknown>[])[];
  readonly #maxDriftMs: number;
  readonly #alignment: Alignment | undefined;

  constructor(
    graph: Graph,
    sources: ReadonlyMap<string, SourceInput<unknown>>,
    maxDriftMs: number,
    alignment: Alignment | undefined,
  ) {
    this.#maxDriftMs = maxDriftMs;
    this.#alignment = alignment;
    const joined = joinedSources(graph, alignment?.alignsSingleSources ? 1 : 2);
    const groups = maxDriftMs === Infinity ? joined : [[...sources.keys()]];
    this.#groups = groups.map((ids) => ids.flatMap((id) => sources.get(id) ?? []));
  }

  /** Updates `isAhead` of each source. */
  update(): void {
    const isLimited = this.#maxDriftMs < Infinity;
    for (const [group, inputs] of this.#groups.entries()) {
      let ownMs = Infinity;
      for (const input of inputs) {
        const isAwaited = isLimited ? input.watermarkMs > -Infinity : input.hasMore;
        if (isAwaited && !input.isIdle && !input.isExhausted)
          ownMs = Math.min(ownMs, input.watermarkMs);
      }
      const slowestMs = this.#alignment?.slowestMs(ownMs, group) ?? ownMs;
      for (const input of inputs) {
        // Without `maxDriftMs`, the allowed lead is counted in records: `earlierWatermarkMs` is the
        // watermark that the source had a fixed number of records ago.
        const isAhead = isLimited
          ? input.watermarkMs > slowestMs + this.#maxDriftMs
          : input.earlierWatermarkMs > slowestMs;
        // An idle source must be read, or the watermark could pass its new records.
        input.isAhead = isAhead && !input.isIdle;
        // This source cannot send a barrier until it has read further. The slower one may be
        // blocked until that barrier arrives, so pausing this one could deadlock.
        if (input.defersCheckpoints) input.isAhead = false;
      }
    }
  }
}

/** Returns disjoint groups of the IDs of sources whose event times meet in an operator. */
export function joinedSources(graph: Graph, minSources: number): string[][] {
  let groups: string[][] = [];
  for (const [at, node] of graph.entries()) {
    if (node.role !== "operator" || !node.usesEventTime) continue;
    const ids = upstreamSources(graph, at).flatMap(({ id, isUntimed }) => (isUntimed ? [] : [id]));
    if (ids.length < minSources) continue;
    // Merge this operator's sources with each group that shares one, and with any beyond the limit.
    const apart = groups.filter((group) => !group.some((id) => ids.includes(id)));
    const others = apart.slice(0, MAX_GROUPS - 1);
    const joined = groups.filter((group) => !others.includes(group)).flat();
    groups = [...others, [...new Set([...joined, ...ids])]];
  }
  return groups;
}
