import type { Clock } from "@quorate/runtime";
import { recordFailed } from "../base/record-failed.ts";
import type { ErrorPolicy } from "../core/channels/error-policy.ts";
import type { ExchangeBatch } from "../core/exchange/exchange-batch.ts";
import type { ExchangeGate } from "../core/exchange/exchange-gate.ts";
import type { ExchangeOutput } from "../core/exchange/exchange-output.ts";
import type { Batch } from "../core/sources/batch.ts";
import type { OperatorCounts } from "./operator-counts.ts";
import type { SinkBuffer } from "../core/channels/sink-buffer.ts";
import type { Settling, SourceInput } from "../core/sources/source-input.ts";
import type {
  CheckpointLayer,
  LayerPieces,
  OperatorLayer,
  PieceLimits,
  StateCodec,
  StoredLayer,
} from "../core/state/layer.ts";
import { checkFits } from "./restored-layers.ts";
import type { StateBackend } from "../core/state/state-backend.ts";
import type { Graph } from "../graph/graph.ts";
import { JobParts, type KeptRows, type Stopped } from "./job-parts.ts";
import type { DroppedByOperator, OperatorDrops } from "./dropped-records.ts";

export interface JobOptions {
  readonly codec: StateCodec;
  readonly keyGroups: number;
  /** Processing time at the start. */
  readonly nowMs: number;
  /** Limits how long one call processes records or timers. @default no limit */
  readonly clock?: Pick<Clock, "now">;
  /** The layers of the checkpoint to resume from, oldest first. */
  readonly restored?: readonly StoredLayer[];
  /** The graph as the program built it, if nodes were inserted. @default the job's graph */
  readonly program?: Graph;
  /** See `RunOptions.allowDropped`. @default none */
  readonly allowDropped?: readonly string[];
  /** See `RunOptions.closeWindowsAtEnd`. */
  readonly closeWindowsAtEnd?: boolean | undefined;
  /** See `SourceContext.hasDurableCheckpoints`. @default false */
  readonly hasDurableCheckpoints?: boolean;
  /** Index of this subtask among `subtasks`. @default 0 of 1 */
  readonly subtask?: number;
  readonly subtasks?: number;
  /** Number of buffered records at which a sink applies backpressure. @default 8192 */
  readonly sinkRecords?: number;
  /** Counts each operator's records, and names it in errors. @default false */
  readonly isObserved?: boolean;
  /** @default "fail" */
  readonly onError?: ErrorPolicy;
  /** Limits on the work of one `encode` call. */
  readonly pieces?: PieceLimits;
  /** Whether layers are only passed to `changesOf`, so that rows can be encoded for that. */
  readonly isLogged?: boolean;
  /** The backend for keyed state. @default in memory */
  readonly state?: StateBackend | undefined;
  /** Called when an awaited batch or asynchronous result has arrived. */
  readonly onReady?: () => void;
  /** Required if there are several subtasks. */
  readonly exchange?: ExchangeOptions;
}

/**
 * Options for sending batches to other subtasks. Edges are numbered in the order of their readers.
 */
export interface ExchangeOptions {
  /** Number of records at which a batch is sent. */
  readonly batchRecords: number;
  /** Maximum number of batches in flight per edge and pair of subtasks. */
  readonly credits: number;
  readonly send: (edge: number, target: number, batch: ExchangeBatch) => void;
  /** Called to return the credit of a processed batch to `writer`. */
  readonly onForwarded: (edge: number, writer: number) => void;
}

/**
 * One subtask of every operator in a graph, fused into chains of function calls. A job is
 * synchronous and has no I/O. Its driver pushes batches into `sources` and `gates`, drains `sinks`,
 * calls `tick`, and calls `resume` for work that backpressure or the time limit has interrupted.
 */
export class Job {
  readonly sources: ReadonlyMap<string, SourceInput<unknown>>;
  readonly sinks: ReadonlyMap<string, SinkBuffer<unknown>>;
  /** Exchange outputs by edge number. Empty if there is only one subtask. */
  readonly outputs: readonly ExchangeOutput[];
  readonly gates: readonly ExchangeGate[];
  readonly #parts: JobParts;
  /** Operators that paused while firing timers. Each blocks its input until it has finished. */
  readonly #stopped: Stopped[] = [];
  /** The source whose records are being processed, so that an error can locate its record. */
  #pushing: SourceInput<unknown> | undefined;
  /** The encoded changes for the current barrier, by operator, until `takeLayer` returns them. */
  #layer = new Map<string, OperatorLayer>();
  /** The parts of `#layer` that are not fully encoded yet, by operator. */
  readonly #encoding = new Map<string, LayerPieces>();
  /** Rows whose last layer is not in a stored checkpoint yet, by operator. */
  readonly #unstored = new Map<string, KeptRows>();
  /** Work that the state backend does after a checkpoint is stored. */
  readonly #settling: Generator<undefined, void>[] = [];
  /** Number of chain ends that the current barrier has reached. */
  #arrived = 0;

  /** @throws {StreamError} `invalid-graph`, `incompatible-state` */
  constructor(graph: Graph, options: JobOptions) {
    checkFits(graph, options.restored ?? [], options.allowDropped ?? []);
    this.#parts = new JobParts(graph, options, {
      onBarrier: () => void this.#arrived++,
      keep: (id, layer) => void this.#layer.set(id, layer),
      keepPieces: (id, pieces, rows) => {
        if (rows) this.#unstored.set(id, rows);
        this.#encodeFirst(id, pieces);
      },
      stop: (stopped) => void this.#stopped.push(stopped),
      wake: options.onReady ?? (() => {}),
      place: () => this.#pushing?.place,
    });
    const { sources, sinks, outputs, gates } = this.#parts;
    this.sources = sources;
    this.sinks = sinks;
    this.outputs = outputs;
    this.gates = gates;
  }

  /** Resolves when all state is loaded. Nothing may be pushed before that. */
  async restored(): Promise<void> {
    // Round-robin, so that operators whose rows share a log read it in one pass.
    let pending = this.#parts.restoring.splice(0).map((filling) => {
      return { filling, wanted: filling.next() };
    });
    while (pending.length > 0) {
      for (const operator of pending) {
        if (!operator.wanted.done)
          operator.wanted = operator.filling.next(await operator.wanted.value.read());
      }
      pending = pending.filter(({ wanted }) => !wanted.done);
    }
  }

  /** Whether all sources and gates have ended and no operator has pending work. */
  get isEnded(): boolean {
    for (const source of this.sources.values()) if (!source.isEnded) return false;
    if (this.isDeferring) return false;
    return this.#stopped.length === 0 && this.gates.every((gate) => gate.isEnded);
  }

  /** Whether the graph has a node with this ID that stores nothing in a checkpoint. */
  isStateless(id: string): boolean {
    return this.#parts.stateless.has(id);
  }

  /**
   * Whether a barrier can be sent now.
   *
   * @param mayStore Whether the checkpoint may store these records unprocessed. @default never
   */
  canCheckpoint(mayStore?: (records: readonly unknown[]) => boolean): boolean {
    for (const source of this.sources.values()) if (!source.canCheckpoint(mayStore)) return false;
    return true;
  }

  /**
   * Whether a source has an interrupted batch that can continue. No other batch is read until then,
   * so that the order of records does not depend on where the time limit fell.
   */
  get isInBatch(): boolean {
    for (const source of this.sources.values()) if (source.canResume) return true;
    return false;
  }

  /** Whether the barrier in flight has reached the end of every chain. */
  get isBarrierThrough(): boolean {
    return this.#arrived >= this.#parts.ends;
  }

  /** The processing time of the last tick. */
  get nowMs(): number {
    return this.#parts.time.nowMs;
  }

  /** Whether records are waiting for asynchronous calls. */
  get isDeferring(): boolean {
    return this.#parts.deferred.some(({ deferred }) => deferred.size > 0);
  }

  /** Returns the counters by operator. Only an observed job counts every operator's records. */
  counts(): ReadonlyMap<string, OperatorCounts> {
    return new Map([...this.#parts.counters].map(([id, counter]) => [id, counter.counts()]));
  }

  /** Returns the records that each operator had dropped when the last barrier reached it. */
  dropped(): DroppedByOperator {
    const dropped = new Map<string, OperatorDrops>();
    for (const [id, { droppedAtBarrier: counts }] of this.counts()) {
      if (counts.late + counts.invalid + counts.skipped === 0) continue;
      const watermarkMs = this.#parts.counters.get(id)?.lateWatermarkMs;
      const reason = this.#parts.dropReasons.get(id);
      dropped.set(id, { ...counts, reason, ...(counts.late > 0 && { watermarkMs }) });
    }
    return dropped;
  }

  /** Advances processing time, never backwards. Due timers and idle timeouts fire immediately. */
  tick(nowMs: number): void {
    // No source is read during a batch, so that time must not count toward idle timeouts.
    const waitedMs = this.isInBatch ? nowMs - this.nowMs : 0;
    if (waitedMs > 0) for (const source of this.sources.values()) source.notRead(waitedMs);
    this.#parts.slice.start();
    this.#parts.time.tick(nowMs);
  }

  /**
   * Pushes a batch into a source that `isReady`.
   *
   * @throws {StreamError} `record-failed`
   */
  push(source: SourceInput<unknown>, batch: Batch<unknown>): void {
    this.#guarded(source, () => source.push(batch));
  }

  /**
   * Ends a source that `isReady`.
   *
   * @throws {StreamError} `record-failed`
   */
  end(source: SourceInput<unknown>): void {
    this.#guarded(source, () => source.end());
  }

  /**
   * See `SourceInput.settle`.
   *
   * @throws {StreamError} `record-failed`
   */
  settle(source: SourceInput<unknown>, settling: Settling): void {
    this.#guarded(source, () => source.settle(settling));
  }

  /**
   * Continues interrupted work and emits completed asynchronous results, as far as
   * backpressure allows.
   *
   * @param isReading Whether sources may continue their batches.
   * @returns Whether there was anything to do.
   * @throws {StreamError} `record-failed`
   */
  resume(isReading = true): boolean {
    const { slice } = this.#parts;
    let isAny = false;
    for (const { flow, deferred } of this.#parts.deferred) {
      slice.start();
      if (flow.blocked === 0 && deferred.flush()) isAny = true;
    }
    if (this.#stopped.length > 0) slice.start();
    for (let at = 0; at < this.#stopped.length; at++) {
      const { flow, backpressure, resume } = this.#stopped[at] as Stopped;
      if (flow.blocked > 0) continue;
      isAny = true;
      if (!resume()) continue;
      this.#stopped.splice(at, 1);
      backpressure.set(false);
      // Start over, because this may have unblocked an operator earlier in the list.
      at = -1;
    }
    for (const source of this.sources.values()) {
      if (!isReading || !source.canResume) continue;
      this.#guarded(source, () => source.resume());
      isAny = true;
    }
    return isAny;
  }

  /**
   * Forwards one batch from each gate. Returns false if no gate has one ready.
   *
   * @param overdue The ID of a barrier that may overtake records.
   */
  forward(overdue?: number): boolean {
    let isAny = false;
    for (const gate of this.gates) {
      this.#parts.slice.start();
      if (gate.forward(overdue)) isAny = true;
    }
    return isAny;
  }

  /** Sends a barrier from all sources. Call it only if `canCheckpoint`. */
  barrier(id: number): void {
    for (const source of this.sources.values()) source.barrier(id);
  }

  /** Reports that the last layer taken is stored. `position` is where it ends in a changelog. */
  kept(position?: string): void {
    for (const rows of this.#unstored.values()) this.#settling.push(rows.kept(position));
    this.#unstored.clear();
  }

  /**
   * Does one piece of checkpoint work: encoding rows that the barrier froze, or the state backend's
   * work after a stored checkpoint. Returns false if there is none left.
   */
  encode(): boolean {
    const [settling] = this.#settling;
    if (settling) {
      if (settling.next().done) this.#settling.shift();
      return true;
    }
    for (const [id, pieces] of this.#encoding) {
      const { done, value } = pieces.next();
      if (!done) return true;
      this.#encoding.delete(id);
      this.#layer.set(id, value);
    }
    return false;
  }

  /** Encodes the first piece at the barrier, which completes a small layer. */
  #encodeFirst(id: string, pieces: LayerPieces): void {
    const { done, value } = pieces.next();
    if (done) this.#layer.set(id, value);
    else this.#encoding.set(id, pieces);
  }

  /**
   * Returns the changes between the previous barrier and this one. Returns `undefined` until the
   * barrier has reached every chain end and everything is encoded.
   */
  takeLayer(id: number): CheckpointLayer | undefined {
    if (!this.isBarrierThrough || this.#encoding.size > 0) return undefined;
    const operators = this.#layer;
    this.#arrived = 0;
    this.#layer = new Map();
    return { id, operators };
  }

  /** Takes a checkpoint synchronously. The job must be the only subtask, with drained sinks. */
  checkpoint(id: number): CheckpointLayer {
    this.barrier(id);
    while (this.encode());
    const layer = this.takeLayer(id);
    if (!layer) throw new Error(`barrier ${id} did not reach the end of every chain`);
    for (const sink of this.sinks.values()) sink.prepared();
    return layer;
  }

  async close(): Promise<void> {
    await this.#parts.close();
  }

  #guarded(source: SourceInput<unknown>, push: () => void): void {
    this.#pushing = source;
    this.#parts.slice.start();
    try {
      push();
    } catch (error) {
      throw recordFailed("an operator", error, source.place);
    } finally {
      this.#pushing = undefined;
    }
  }
}
