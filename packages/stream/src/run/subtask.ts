import { isDeepStrictEqual } from "node:util";
import type { Clock } from "@quorate/runtime";
import type { CheckpointLayer } from "../core/state/layer.ts";
import type { Graph } from "../graph/graph.ts";
import { Job, type JobOptions } from "../job/job.ts";
import type { DroppedByOperator } from "../job/dropped-records.ts";
import { matchState } from "../job/program-facts.ts";
import { PauseWatch } from "./pause-watch.ts";
import { Reading } from "./reading.ts";
import { SourceProgress } from "./source-progress.ts";
import { SourcePacing, type Alignment } from "./watermark-alignment.ts";
import { Writing } from "./writing.ts";

/** One subtask's contribution to a checkpoint. */
export interface CheckpointPart {
  readonly id: number;
  readonly layer: CheckpointLayer;
  /** The transactions that its writers prepared, by sink ID. */
  readonly transactions: ReadonlyMap<string, unknown>;
  /** The records that the subtask dropped between its start and the barrier. */
  readonly dropped: DroppedByOperator;
}

/** Time that a barrier waits for records before the checkpoint stores them unprocessed. */
const BARRIER_WAIT_MS = 250;

interface Barrier {
  readonly id: number;
  readonly isFinal: boolean;
  /** Processing time from which the checkpoint may store unprocessed records. */
  readonly overdueAtMs: number;
  /** Whether all records must be processed first, because nothing would bring them back. */
  readonly awaitsRecords: boolean;
  isSent: boolean;
}

/** Waits for connectors to close, possibly with a deadline. */
type Wait = (closing: Promise<unknown>) => Promise<unknown>;

export interface SubtaskOptions extends JobOptions {
  readonly clock?: Clock;
  /** See `CheckpointStore.location`. */
  readonly checkpointLocation?: string | undefined;
  /** See `SinkContext.checkpointStoreId`. */
  readonly checkpointStoreId?: string | undefined;
  /**
   * A source is paused while it is more than this much event time ahead of the slowest source that
   * has a watermark and is not idle.
   *
   * @default see `SourcePacing`
   */
  readonly maxDriftMs?: number;
  /** Extends the pacing to the sources of other subtasks. @default this subtask only */
  readonly alignment?: Alignment;
}

/**
 * One subtask with its open sources and sinks. Each call of `drain` or `workOn` does one step.
 * Sources are read round-robin, and one that waits for records does not delay the others.
 */
export class Subtask {
  readonly job: Job;
  readonly #graph: Graph;
  readonly #options: SubtaskOptions;
  readonly #pacing: SourcePacing;
  readonly #progress: SourceProgress;
  readonly #createdAtMs: number;
  #pauses: PauseWatch | undefined;
  readonly #aborted = new AbortController();
  readonly #writings: Writing[] = [];
  /** The sources that have not ended, in the order in which they are read next. */
  #readings: Reading[] = [];
  readonly #opened: Reading[] = [];
  /** The barrier that was requested or is in flight. */
  #barrier: Barrier | undefined;
  #lastBarrier = -Infinity;
  /** ID of the checkpoint whose part was taken last. */
  #takenId = -Infinity;
  /** The sources' positions at the last barrier sent. `commit` reports them to the readers. */
  #positions = new Map<Reading, ReadonlyMap<string, unknown>>();
  /** ID of the checkpoint that `#positions` belongs to. */
  #positionsId = -Infinity;
  /** Set once reading has stopped permanently. */
  #isStopped = false;

  /** @throws {StreamError} `invalid-graph`, `incompatible-state` */
  constructor(graph: Graph, options: SubtaskOptions) {
    this.#graph = graph;
    this.#options = options;
    this.#createdAtMs = options.clock?.now() ?? 0;
    const restored = matchState(options.program ?? graph, options.restored ?? [], options.codec);
    this.job = new Job(graph, { ...options, restored });
    const { maxDriftMs = Infinity, alignment } = options;
    this.#pacing = new SourcePacing(graph, this.job.sources, maxDriftMs, alignment);
    this.#progress = new SourceProgress(graph, this.job, alignment);
  }

  /** Whether all input has been processed. A barrier can still follow. */
  get isEnded(): boolean {
    return this.job.isEnded;
  }

  /** IDs of the sources that have not ended, in the order in which they are read next. */
  get turns(): readonly string[] {
    return this.#readings.map(({ id }) => id);
  }

  /**
   * Opens sinks and sources.
   *
   * @param turns Source IDs in the order in which to read them, saved from the `turns` getter. A
   *   source that is not listed is marked as ended instead of being opened.
   */
  async open(turns?: readonly string[]): Promise<void> {
    await this.job.restored();
    const { subtask = 0, subtasks = 1, onReady = () => {} } = this.#options;
    const { checkpointLocation, checkpointStoreId } = this.#options;
    const { signal } = this.#aborted;
    for (const node of this.#graph) {
      if (signal.aborted) break;
      const { id } = node;
      if (node.role === "sink") {
        const buffer = this.job.sinks.get(id);
        const writer = await node.sink.open({
          id,
          subtask,
          subtasks,
          checkpointLocation,
          checkpointStoreId,
        });
        if (buffer) this.#writings.push(new Writing(id, buffer, writer));
      }
      const input = this.job.sources.get(id);
      if (node.role !== "source" || !input) continue;
      if (turns && !turns.includes(id)) {
        this.job.end(input);
        continue;
      }
      const { positions } = input;
      const watermarkBefore = node.isUntimed
        ? undefined
        : (record: unknown) => input.watermarkBefore(record);
      const reader = await node.source.open({
        id,
        subtask,
        subtasks,
        positions,
        storeIds: input.storeIds,
        signal,
        watermarkBefore,
        followsClock: node.watermarks.atClock !== undefined,
        hasDurableCheckpoints: this.#options.hasDurableCheckpoints ?? false,
        isResumed: input.isResumed,
        hasIdleTimeout: input.hasIdleTimeout,
        isTable: input.isTable,
        watermarks: node.isUntimed ? undefined : (node.watermarks as never),
      });
      this.#opened.push(new Reading(id, input, reader, onReady));
    }
    // The subtask was closed while a source or sink was opening.
    if (signal.aborted) return this.#closeConnectors((closing) => closing);
    const readings = new Map(this.#opened.map((reading) => [reading.id, reading]));
    this.#readings = (turns ?? [...readings.keys()]).flatMap((id) => readings.get(id) ?? []);
    // Restoring state and opening connectors can take longer than an idle timeout.
    this.notRead((this.#options.clock?.now() ?? 0) - this.#createdAtMs);
    const idleAfterMs = Math.min(...this.#readings.map(({ input }) => input.idleAfterMs));
    if (this.#options.clock && idleAfterMs < Infinity)
      this.#pauses = new PauseWatch(this.#options.clock, idleAfterMs);
  }

  /** Advances processing time. A pause of the process does not count as idleness. */
  tick(nowMs: number): void {
    const pausedMs = this.#pauses?.take(nowMs) ?? 0;
    if (pausedMs > 0) {
      for (const { input } of this.#readings) if (input.hasIdleTimeout) input.pausedMs += pausedMs;
    }
    this.job.tick(nowMs);
  }

  /**
   * Requests a barrier; only one may be in flight. Reading stops after a final barrier. A repeated
   * request is ignored.
   */
  barrier(id: number, isFinal: boolean): void {
    if (id <= this.#lastBarrier) return;
    this.#lastBarrier = id;
    if (isFinal) for (const reading of this.#readings) reading.drain();
    // A reader that has ended is not asked. It may be draining in another subtask.
    const isDrained = ({ isDraining, isDone, canDrain }: Reading): boolean =>
      isDraining || (isDone && canDrain);
    const awaitsRecords =
      isFinal && !this.#options.hasDurableCheckpoints && this.#opened.some(isDrained);
    const overdueAtMs = awaitsRecords ? Infinity : this.job.nowMs + BARRIER_WAIT_MS;
    this.#barrier = { id, isFinal, overdueAtMs, awaitsRecords, isSent: false };
  }

  /** Whether a source is at a position that cannot be resumed. A barrier waits, and reading continues. */
  get defersCheckpoints(): boolean {
    return this.#readings.some(({ input }) => input.defersCheckpoints);
  }

  /** Whether a source has requested a checkpoint since the last call. */
  takeCheckpointRequest(): boolean {
    const reading = this.#opened.find(({ input }) => input.needsCheckpoint);
    if (reading) reading.input.needsCheckpoint = false;
    return reading !== undefined;
  }

  /** Whether a sink has anything to write or to prepare. */
  get isWriteDue(): boolean {
    return this.#writings.some(({ isDue }) => isDue);
  }

  /** Whether a source is paused by backpressure. */
  get isHeld(): boolean {
    return this.#readings.some(({ input }) => !input.isReady);
  }

  /** Whether a source is paused because it is too far ahead of the others. */
  get isAhead(): boolean {
    return this.#readings.some(({ input }) => input.isAhead);
  }

  /**
   * Does one step: sends the barrier, or else resumes interrupted work, forwards a batch from each
   * gate and reads a batch. Returns whether there was anything to do.
   *
   * @throws {StreamError} `record-failed`, `source-failed`
   */
  workOn(): boolean {
    if (this.sendBarrier()) return true;
    // Output after the final checkpoint would be repeated by the next run.
    if (this.#isStopped && (!this.#barrier || this.job.isBarrierThrough)) return false;
    const isResumed = this.job.resume(!this.#isStopped);
    const isForwarded = this.job.forward(this.#isOverdue ? this.#lastBarrier : undefined);
    return this.sendBarrier() || this.read() || isForwarded || isResumed;
  }

  /** Sends the requested barrier. Returns false if there is none or it has to wait. */
  sendBarrier(): boolean {
    const barrier = this.#barrier;
    if (!barrier || barrier.isSent || this.#isDraining) return false;
    if (barrier.awaitsRecords && this.job.isDeferring) return false;
    if (!this.job.canCheckpoint(this.#isOverdue ? this.#survivesCodec : undefined)) return false;
    barrier.isSent = true;
    this.#isStopped ||= barrier.isFinal;
    this.#positionsId = barrier.id;
    this.job.barrier(barrier.id);
    for (const reading of this.#opened) this.#positions.set(reading, reading.input.ownPositions);
    return true;
  }

  /** Pushes one batch from the next source that is ready. Returns false if none is. */
  read(): boolean {
    this.#pacing.update();
    if (this.#isStopped || this.job.isInBatch) return false;
    if (this.#isDraining && this.#readTaken()) return true;
    if (this.#isBarrierDue) return false;
    if (this.#progress.update()) return true;
    for (let turn = this.#readings.length; turn > 0; turn--) {
      const reading = this.#readings.shift() as Reading;
      const { input } = reading;
      const mayRead = input.isReady && !input.isAhead && !reading.isDraining;
      const next = mayRead ? reading.take() : undefined;
      if (next?.done) {
        this.job.end(input);
        return true;
      }
      this.#readings.push(reading);
      if (!next) continue;
      this.job.push(input, next.value);
      return true;
    }
    return false;
  }

  /** Pushes one batch of a draining source. Returns false if none has one ready. */
  #readTaken(): boolean {
    for (const reading of this.#readings) {
      const { input, isDraining, isDone } = reading;
      const next = isDraining && !isDone && input.isReady ? reading.take() : undefined;
      if (next && !next.done) this.job.push(input, next.value);
      if (next) return true;
    }
    return false;
  }

  /** See `SourceReader.retainedBytes`. The keys are source IDs. */
  get retainedBytes(): ReadonlyMap<string, number | undefined> {
    return new Map(this.#opened.map(({ id, retainedBytes }) => [id, retainedBytes]));
  }

  /** Excludes time in which reading was blocked from the sources' idle timeouts. */
  notRead(forMs: number): void {
    for (const { input } of this.#readings) input.notRead(forMs);
  }

  /** Writes buffered records and prepares transactions. Returns whether a sink had work. */
  async drain(): Promise<boolean> {
    let isBusy = false;
    for (const writing of this.#writings) {
      if (!writing.isDue) continue;
      await writing.drain();
      isBusy = true;
    }
    return isBusy;
  }

  /** Does one piece of checkpoint encoding between two batches. Returns false if none is left. */
  encode(): boolean {
    return this.job.encode();
  }

  /**
   * Returns the subtask's part of the checkpoint, once the barrier has passed, the sinks have
   * prepared and all state is encoded.
   */
  takePart(): CheckpointPart | undefined {
    const barrier = this.#barrier;
    if (!barrier?.isSent || this.#writings.some((writing) => writing.isPreparing)) return undefined;
    const { id } = barrier;
    const layer = this.job.takeLayer(id);
    if (!layer) return undefined;
    this.#takenId = id;
    this.#barrier = undefined;
    const transactions = new Map<string, unknown>();
    for (const writing of this.#writings) {
      const transaction = writing.prepared(id);
      if (transaction !== undefined) transactions.set(writing.id, transaction);
    }
    return { id, layer, transactions, dropped: this.job.dropped() };
  }

  /**
   * Commits a stored checkpoint and notifies the sources. If state is stored in a changelog,
   * `position` is where the checkpoint ends in it.
   *
   * @throws {StreamError} `commit-failed`, `source-failed`
   */
  async commit(id: number, position?: string): Promise<void> {
    for (const writing of this.#writings) await writing.commit(id);
    if (id === this.#takenId) this.job.kept(position);
    // A repeated commit must not report the positions of a newer, unstored checkpoint.
    if (id < this.#positionsId) return;
    for (const [reading, positions] of this.#positions) await reading.checkpointed(positions);
    this.#positions = new Map();
  }

  /** Closes the sources first, so that nothing is read without a sink, then sinks and state. */
  async close(wait: Wait = (closing) => closing): Promise<void> {
    this.#isStopped = true;
    this.#pauses?.stop();
    this.#aborted.abort();
    await this.#closeConnectors(wait);
    await this.job.close();
  }

  async #closeConnectors(wait: Wait): Promise<void> {
    await wait(Promise.all(this.#opened.map((reading) => reading.close())));
    await wait(Promise.all(this.#writings.map((writing) => writing.close())));
  }

  /**
   * Whether a checkpoint can store these unprocessed records without changing them. The codec was
   * chosen for the state, and a source may yield values that it does not support.
   */
  readonly #survivesCodec = (records: readonly unknown[]): boolean => {
    const { codec } = this.#options;
    try {
      return isDeepStrictEqual(codec.decode(codec.encode(records)), records);
    } catch {
      return false;
    }
  };

  get #isDraining(): boolean {
    return this.#readings.some(({ isDraining, isDone }) => isDraining && !isDone);
  }

  get #isBarrierDue(): boolean {
    return this.#barrier !== undefined && !this.#barrier.isSent && !this.defersCheckpoints;
  }

  get #isOverdue(): boolean {
    return this.#barrier !== undefined && this.job.nowMs >= this.#barrier.overdueAtMs;
  }
}

/** Collects the transactions that the writers of all subtasks prepared, by sink ID. */
export function transactionsOf(
  parts: readonly CheckpointPart[],
): ReadonlyMap<string, readonly unknown[]> {
  const all = new Map<string, unknown[]>();
  for (const { transactions } of parts) {
    for (const [id, transaction] of transactions) {
      all.getOrInsert(id, []).push(transaction);
    }
  }
  return all;
}
