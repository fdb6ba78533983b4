import { type Abortable, type Clock, pause, type Timer } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options";
import type { CheckpointStore } from "../checkpoint/checkpoint-store.ts";
import { bytesById } from "../checkpoint/layer-bytes.ts";
import { layerOfSubtasks } from "../checkpoint/merge-layers.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { StreamError } from "../stream-error.ts";
import { type DroppedByOperator, type DropReport, dropReport } from "./dropped-records.ts";
import type { CheckpointMetrics, StateBytes } from "./metrics.ts";
import { type CheckpointPart, transactionsOf } from "./subtask.ts";
import type { SubtaskHandle } from "./subtask-handle.ts";

export interface CheckpointingOptions {
  readonly clock: Clock;
  readonly checkpoints: CheckpointStore;
  readonly checkpointIntervalMs: number;
  readonly minPauseMs: number;
  readonly checkpointTimeoutMs: number;
  readonly maxFailedCheckpoints: number;
}

/** What outlives an attempt: ids are given once, and what is counted goes on. */
export interface CheckpointLedger {
  nextId: number;
  metrics: CheckpointMetrics;
  stateBytes: StateBytes;
  /** The records dropped up to the last stored checkpoint. */
  dropped: DropReport;
  /** Called after each completed checkpoint. */
  readonly onCompleted: () => void;
}

/** Asked for by someone, besides those by the clock. */
export interface CheckpointRequest {
  /** Nothing is read after it. */
  readonly isFinal: boolean;
  /** Called when it is kept and committed, before there is a next one. */
  readonly onStored: () => void | Promise<void>;
}

interface Pending {
  readonly id: number;
  readonly startedAtMs: number;
  readonly request: CheckpointRequest | undefined;
  readonly parts: (CheckpointPart | undefined)[];
  readonly timeout: Timer;
}

/** Longest time until a checkpoint that was asked for, and could not be stored, is tried again. */
const RETRY_MS = 10_000;

/**
 * Checkpoints of one attempt, one at a time: barriers to all subtasks, what they hand in into the
 * store, then the commits. What could not be stored is stored with the next one; one that would add
 * nothing to the last is not stored, and counts as kept.
 */
export class Checkpointing {
  /** Since the start of the attempt. */
  completed = 0;
  readonly #options: CheckpointingOptions;
  readonly #ledger: CheckpointLedger;
  readonly #subtasks: readonly SubtaskHandle[];
  readonly #onFailed: (error: unknown) => void;
  readonly #requests: CheckpointRequest[] = [];
  /** The records that the run's earlier attempts dropped. */
  readonly #droppedBefore: DroppedByOperator;
  /** The kept one that layers are added to. */
  #base: number | undefined;
  /** What that one added, if it was kept by this attempt. */
  #kept: StoredLayer | undefined;
  #unkept: StoredLayer[];
  #unkeptTransactions: ReadonlyMap<string, readonly unknown[]> = new Map();
  #failedInARow = 0;
  #pending: Pending | undefined;
  #timer: Timer | undefined;
  /** Settles when what is being stored is kept, or has failed. */
  #stored: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `unkept`: state that the attempt began with and that is in no checkpoint of the store. */
  constructor(
    options: CheckpointingOptions,
    ledger: CheckpointLedger,
    subtasks: readonly SubtaskHandle[],
    base: number | undefined,
    unkept: readonly StoredLayer[],
    onFailed: (error: unknown) => void,
  ) {
    this.#options = options;
    this.#ledger = ledger;
    this.#subtasks = subtasks;
    this.#droppedBefore = ledger.dropped.operators;
    this.#base = base;
    this.#unkept = [...unkept];
    this.#onFailed = onFailed;
  }

  start(): void {
    this.#schedule(this.#options.checkpointIntervalMs);
  }

  /** One more, as soon as the one that is under way is through. */
  request(request: CheckpointRequest): void {
    this.#requests.push(request);
    if (!this.#pending) this.#trigger();
  }

  onPart(subtask: number, part: CheckpointPart): void {
    const pending = this.#pending;
    if (this.#isClosed || part.id !== pending?.id || pending.parts[subtask]) return;
    pending.parts[subtask] = part;
    if (this.#subtasks.some((_, at) => !pending.parts[at])) return;
    this.#complete(pending).catch((error: unknown) => this.#fail(error));
  }

  /**
   * Waits for what is being stored: kept after the next attempt has looked for the newest, it would
   * bring back transactions that were dropped by then. No attempt may follow when it throws.
   *
   * @throws {StreamError} `checkpoint-failed`
   */
  async close(signal: Abortable): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#pending?.timeout.cancel();
    const { clock, checkpointTimeoutMs: timeoutMs } = this.#options;
    let isStored = false;
    const stored = this.#stored.then(() => (isStored = true));
    await pause(clock, timeoutMs, [signal], stored);
    if (isStored || signal.aborted) return;
    const message = `what is being stored took longer than ${timeoutMs} ms; start the program again`;
    throw new StreamError("checkpoint-failed", message);
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    if (delayMs === Infinity || this.#isClosed) return;
    this.#timer = this.#options.clock.setTimer(delayMs, () => this.#trigger());
  }

  #trigger(): void {
    if (this.#pending || this.#isClosed) return;
    this.#timer?.cancel();
    const { clock, checkpointTimeoutMs } = this.#options;
    const id = this.#ledger.nextId++;
    const request = this.#requests.shift();
    this.#pending = {
      id,
      startedAtMs: clock.now(),
      request,
      parts: [],
      timeout: clock.setTimer(checkpointTimeoutMs, () => {
        const message = `checkpoint ${id} took longer than ${checkpointTimeoutMs} ms`;
        this.#fail(new StreamError("checkpoint-failed", message));
      }),
    };
    for (const subtask of this.#subtasks) subtask.barrier(id, request?.isFinal ?? false);
  }

  async #complete(pending: Pending): Promise<void> {
    const { id, request, startedAtMs, timeout } = pending;
    const parts = pending.parts as CheckpointPart[];
    this.#unkept.push(layerOfSubtasks(parts.map(({ layer }) => layer)));
    this.#unkeptTransactions = joined(this.#unkeptTransactions, transactionsOf(parts));
    const dropped = dropReport([this.#droppedBefore, ...parts.map((part) => part.dropped)]);
    const storing = this.#store(id, request?.isFinal ?? false, dropped);
    this.#stored = storing.catch(() => {});
    const bytes = await storing;
    if (this.#isClosed) return;
    if (bytes !== undefined) await Promise.all(this.#subtasks.map((subtask) => subtask.commit(id)));
    if (this.#isClosed) return;
    timeout.cancel();
    const { clock, checkpointIntervalMs, minPauseMs } = this.#options;
    const tookMs = clock.now() - startedAtMs;
    if (bytes === undefined) {
      if (request) this.#requests.unshift(request);
    } else {
      this.#count(id, tookMs, bytes);
      await request?.onStored();
    }
    this.#pending = undefined;
    const isWaiting = this.#requests.length > 0;
    // One that failed itself is not tried at once: the store would fail again.
    if (isWaiting && (bytes !== undefined || !request)) return this.#trigger();
    const intervalMs = isWaiting ? Math.min(RETRY_MS, checkpointIntervalMs) : checkpointIntervalMs;
    this.#schedule(Math.max(minPauseMs, intervalMs - tookMs));
  }

  /** How many bytes it added; undefined if it failed, and may. */
  async #store(id: number, isFinal: boolean, dropped: DropReport): Promise<number | undefined> {
    const { checkpoints, maxFailedCheckpoints } = this.#options;
    const transactions = this.#unkeptTransactions;
    const layers = this.#unkept;
    if (transactions.size === 0 && this.#kept && layers.every(repeats(this.#kept))) {
      this.#unkept = [];
      this.#ledger.dropped = dropped;
      return 0;
    }
    try {
      const { bytes } = await checkpoints.save({ id, base: this.#base, layers, transactions });
      this.#ledger.dropped = dropped;
      if (transactions.size > 0) await checkpoints.committing(id);
      this.#base = id;
      this.#kept = layers.at(-1);
      this.#unkept = [];
      const { restored } = this.#ledger.stateBytes;
      this.#ledger.stateBytes = { restored, lastLayer: bytesById(layers) };
      this.#unkeptTransactions = new Map();
      this.#failedInARow = 0;
      return bytes;
    } catch (cause) {
      const { metrics } = this.#ledger;
      this.#ledger.metrics = { ...metrics, failed: metrics.failed + 1 };
      this.#failedInARow++;
      if (!isFinal && this.#failedInARow <= maxFailedCheckpoints) return undefined;
      const message = `checkpoint ${id} could not be stored: ${messageOf(cause)}`;
      throw new StreamError("checkpoint-failed", message, { cause });
    }
  }

  #count(id: number, tookMs: number, bytes: number): void {
    this.completed++;
    const { completed, failed } = this.#ledger.metrics;
    this.#ledger.metrics = {
      completed: completed + 1,
      failed,
      lastId: id,
      lastMs: tookMs,
      lastBytes: bytes,
    };
    this.#ledger.onCompleted();
  }

  #fail(error: unknown): void {
    if (!this.#isClosed) this.#onFailed(error);
  }
}

/** Of a layer: whether the state is the same without it, once `kept` is there. */
function repeats(kept: StoredLayer): (layer: StoredLayer) => boolean {
  return ({ operators }) =>
    [...operators].every(([id, { groups, own, log }]) => {
      const before = kept.operators.get(id)?.own;
      const isSame =
        own.length === before?.length && own.every((each, at) => isEqual(each, before[at]!));
      return isSame && groups.size === 0 && !log;
    });
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0;
}

function joined(
  one: ReadonlyMap<string, readonly unknown[]>,
  other: ReadonlyMap<string, readonly unknown[]>,
): ReadonlyMap<string, readonly unknown[]> {
  const all = new Map(one);
  for (const [id, transactions] of other) all.set(id, [...(all.get(id) ?? []), ...transactions]);
  return all;
}
