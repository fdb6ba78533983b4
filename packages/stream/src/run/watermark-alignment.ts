import type { JoinedSources } from "../connector.ts";
import type { SourceInput } from "../core/source-input.ts";
import { type Graph, upstreamSources } from "../graph.ts";

/** Number of groups of sources that can be aligned separately. Further sources join the last. */
const MAX_GROUPS = 16;

/** Extends the pacing of a subtask's sources to those of other subtasks or tasks. */
export interface Alignment {
  /**
   * Whether a source that alone feeds a window is paced against its own readers in other subtasks
   * or tasks, even without `maxDriftMs`. @default false
   */
  readonly alignsSingleSources?: boolean;
  /** Publishes `ownMs` and returns the minimum of all. `Infinity` means no limit. */
  slowestMs(ownMs: number, group: number): number;
}

/**
 * Allocates the memory that the subtasks of an attempt share across threads. Every slot starts at
 * `-Infinity`, so no subtask runs ahead of one that has not started.
 */
export function alignmentMemory(subtasks: number): SharedArrayBuffer {
  const memory = new SharedArrayBuffer(MAX_GROUPS * subtasks * Float64Array.BYTES_PER_ELEMENT);
  new Float64Array(memory).fill(-Infinity);
  return memory;
}

/**
 * Shares the watermark of each subtask's slowest source, so that no source reads far ahead of
 * another (FLIP-182). There are no messages: before it reads a batch, each subtask writes its own
 * watermark and reads those of the others.
 */
export class WatermarkAlignment implements Alignment {
  /** One double per subtask and group, stored as bits because `Atomics` works only on integers. */
  readonly #shared: BigInt64Array;
  readonly #subtask: number;
  readonly #ms = new Float64Array(1);
  readonly #bits = new BigInt64Array(this.#ms.buffer);

  constructor(memory: SharedArrayBuffer, subtask: number) {
    this.#shared = new BigInt64Array(memory);
    this.#subtask = subtask;
  }

  slowestMs(ownMs: number, group = 0): number {
    this.#ms[0] = ownMs;
    Atomics.store(this.#shared, this.#subtask * MAX_GROUPS + group, this.#bits[0] as bigint);
    let slowestMs = ownMs;
    for (let at = group; at < this.#shared.length; at += MAX_GROUPS) {
      this.#bits[0] = Atomics.load(this.#shared, at);
      slowestMs = Math.min(slowestMs, this.#ms[0]);
    }
    return slowestMs;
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
        if (isAwaited && !input.isIdle) ownMs = Math.min(ownMs, input.watermarkMs);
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

interface AwaitedSource extends Pick<JoinedSources, "pause"> {
  readonly others: readonly string[];
}

/**
 * Maps the ID of each joined source to those of the others in its group. The tables of temporal
 * joins are left out, because they may be static.
 */
export function awaitedSources(graph: Graph): ReadonlyMap<string, AwaitedSource> {
  const groups = joinedSources(graph, 2);
  const awaited = new Set(groups.flat());
  for (const { kind, inputs } of graph) {
    const table = kind === "temporalJoin" ? inputs[1] : undefined;
    if (table) for (const { id } of upstreamSources(graph, table.from)) awaited.delete(id);
  }
  return new Map(
    groups.flatMap((group) => {
      const ids = group.filter((id) => awaited.has(id));
      // Shared by the group: when one of its sources last resumed after a long pause.
      const pause = { endedAtMs: -Infinity };
      return ids.map((id) => [id, { others: ids.filter((other) => other !== id), pause }] as const);
    }),
  );
}

/** Returns disjoint groups of the IDs of sources whose event times meet in an operator. */
function joinedSources(graph: Graph, minSources: number): string[][] {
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
