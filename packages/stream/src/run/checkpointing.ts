import { type Abortable, type Clock, pause, type Timer } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { inScopeOf, OperationChannel } from "@quorate/runtime/tracing/internal";
import type { Operation, OperationDetails } from "@quorate/runtime/tracing";
import type { CheckpointStore } from "../checkpoint/checkpoint-store.ts";
import { bytesById } from "../checkpoint/layer-bytes.ts";
import { layerOfSubtasks } from "../checkpoint/merge-layers.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { StreamError } from "../base/stream-error.ts";
import { type DroppedByOperator, type DropReport, dropReport } from "../job/dropped-records.ts";
import type { CheckpointMetrics, StateBytes } from "./metrics.ts";
import type { Receipts } from "./receipts.ts";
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

/** State that the attempts of a run share: the next checkpoint ID and the run's counters. */
export interface CheckpointLedger {
  nextId: number;
  metrics: CheckpointMetrics;
  stateBytes: StateBytes;
  /** The records dropped up to the last stored checkpoint. */
  dropped: DropReport;
  /** Called before a checkpoint is stored, with the records dropped up to it. */
  readonly onStoring: (dropped: DropReport) => void;
  /** Called after each completed checkpoint. */
  readonly onCompleted: () => void;
}

/** A request for a checkpoint in addition to the periodic ones. */
export interface CheckpointRequest {
  /** Whether reading stops at this checkpoint. */
  readonly isFinal: boolean;
  /** Called once it is stored and committed. The next checkpoint waits for this call. */
  readonly onStored: () => void | Promise<void>;
}

interface Pending {
  readonly id: number;
  readonly startedAtMs: number;
  readonly request: CheckpointRequest | undefined;
  readonly parts: (CheckpointPart | undefined)[];
  timeout?: Timer;
}

const CHECKPOINT = new OperationChannel("stream:checkpoint");

/** Longest delay before a requested checkpoint that could not be stored is retried. */
const RETRY_MS = 10_000;

/**
 * Coordinates the checkpoints of one attempt, one at a time. It sends a barrier to every subtask,
 * stores the parts that they return, and then has them commit.
 *
 * Changes that could not be stored are included in the next checkpoint. A checkpoint that changes
 * nothing is not written, but counts as completed. The periodic ones after it are published as
 * operations only once they store something or fail, so an idle pipeline creates no traces.
 */
export class Checkpointing {
  /** Number of checkpoints completed in this attempt. */
  completed = 0;
  readonly #options: CheckpointingOptions;
  readonly #ledger: CheckpointLedger;
  readonly #subtasks: readonly SubtaskHandle[];
  readonly #receipts: Receipts;
  readonly #onFailed: (error: unknown) => void;
  readonly #requests: CheckpointRequest[] = [];
  /** The records that the run's earlier attempts dropped. */
  readonly #droppedBefore: DroppedByOperator;
  /** ID of the stored checkpoint that the next one builds on. */
  #base: number | undefined;
  /** The newest layer that this attempt has stored. */
  #lastLayer: StoredLayer | undefined;
  /** Layers that the store does not have yet, oldest first. The next save includes them all. */
  #unstored: StoredLayer[];
  #unstoredTransactions: ReadonlyMap<string, readonly unknown[]> = new Map();
  #failedInARow = 0;
  #pending: Pending | undefined;
  /** The operation of the pending checkpoint, until it has ended. */
  #operation: Operation<OperationDetails["stream:checkpoint"]> | undefined;
  /** Whether the last checkpoint changed nothing. */
  #isIdle = false;
  #timer: Timer | undefined;
  /** Settles when the store operation in progress has succeeded or failed. */
  #storing: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  /** The subtasks whose sources defer checkpoints. */
  readonly #deferring = new Set<number>();
  /** Whether a checkpoint starts as soon as no subtask defers it. */
  #isPostponed = false;
  /** Whether the next periodic checkpoint starts without its delay. */
  #isHurried = false;

  /** `unstored` is initial state that the store does not have yet, such as a savepoint. */
  constructor(
    options: CheckpointingOptions,
    ledger: CheckpointLedger,
    subtasks: readonly SubtaskHandle[],
    base: number | undefined,
    unstored: readonly StoredLayer[],
    receipts: Receipts,
    onFailed: (error: unknown) => void,
  ) {
    this.#options = options;
    this.#ledger = ledger;
    this.#subtasks = subtasks;
    this.#droppedBefore = ledger.dropped.operators;
    this.#base = base;
    this.#unstored = [...unstored];
    this.#receipts = receipts;
    this.#onFailed = onFailed;
  }

  start(): void {
    this.#schedule(this.#options.checkpointIntervalMs);
  }

  /** Takes an extra checkpoint as soon as the one in progress has completed. */
  request(request: CheckpointRequest): void {
    this.#requests.push(request);
    if (!this.#pending) this.#trigger();
  }

  /** Starts the next periodic checkpoint now, or after the one in progress or after `start`. */
  hurry(): void {
    this.#isHurried = true;
    if (this.#timer && !this.#pending) this.#schedule(0);
  }

  get isDeferred(): boolean {
    return this.#deferring.size > 0;
  }

  onDeferring(subtask: number, isDeferring: boolean): void {
    if (this.#isClosed) return;
    if (isDeferring) this.#deferring.add(subtask);
    else this.#deferring.delete(subtask);
    if (this.#pending && !this.#pending.parts[subtask]) this.#restartTimeout(this.#pending);
    if (this.#isPostponed) this.#trigger();
  }

  onPart(subtask: number, part: CheckpointPart): void {
    const pending = this.#pending;
    if (this.#isClosed || part.id !== pending?.id || pending.parts[subtask]) return;
    pending.parts[subtask] = part;
    if (this.#deferring.has(subtask)) this.#restartTimeout(pending);
    if (this.#subtasks.some((_, at) => !pending.parts[at])) return;
    this.#complete(pending).catch((error: unknown) => this.#fail(error));
  }

  /**
   * Waits for a checkpoint that is being stored, unless `signal` aborts. If it were stored after
   * the next attempt had loaded the newest checkpoint, it would list transactions that the sinks
   * have aborted by then. No attempt may follow if this throws or `signal` aborts.
   *
   * @throws {StreamError} `checkpoint-failed`
   */
  async close(signal: Abortable): Promise<void> {
    this.#isClosed = true;
    CHECKPOINT.end(this.#takeOperation(), "cancelled");
    this.#timer?.cancel();
    this.#pending?.timeout?.cancel();
    const { clock, checkpointTimeoutMs: timeoutMs } = this.#options;
    let isStored = false;
    const stored = this.#storing.then(() => (isStored = true));
    await pause(clock, timeoutMs, [signal], stored);
    if (isStored || signal.aborted) return;
    const message = `storing a checkpoint took longer than ${timeoutMs} ms; restart the program`;
    throw new StreamError("checkpoint-failed", message);
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    if (delayMs === Infinity || this.#isClosed) return;
    this.#timer = this.#options.clock.setTimer(this.#isHurried ? 0 : delayMs, () =>
      this.#trigger(),
    );
  }

  #trigger(): void {
    if (this.#pending || this.#isClosed) return;
    this.#timer?.cancel();
    // A barrier would block the sources of the other subtasks until it is aligned.
    this.#isPostponed = this.isDeferred;
    if (this.#isPostponed) return;
    this.#isHurried = false;
    const id = this.#ledger.nextId++;
    const request = this.#requests.shift();
    if (request || !this.#isIdle) this.#startOperation(id);
    this.#pending = { id, startedAtMs: this.#options.clock.now(), request, parts: [] };
    this.#restartTimeout(this.#pending);
    for (const subtask of this.#subtasks) subtask.barrier(id, request?.isFinal ?? false);
  }

  /** The timeout is suspended while the checkpoint waits for a subtask that defers it. */
  #restartTimeout(pending: Pending): void {
    pending.timeout?.cancel();
    if ([...this.#deferring].some((subtask) => !pending.parts[subtask])) return;
    const { clock, checkpointTimeoutMs } = this.#options;
    pending.timeout = clock.setTimer(checkpointTimeoutMs, () => {
      const message = `checkpoint ${pending.id} took longer than ${checkpointTimeoutMs} ms`;
      this.#fail(new StreamError("checkpoint-failed", message));
    });
  }

  async #complete(pending: Pending): Promise<void> {
    const { id, request, startedAtMs, timeout } = pending;
    const parts = pending.parts as CheckpointPart[];
    this.#unstored.push(layerOfSubtasks(parts.map(({ layer }) => layer)));
    this.#unstoredTransactions = concatTransactions(
      this.#unstoredTransactions,
      transactionsOf(parts),
    );
    const dropped = dropReport([this.#droppedBefore, ...parts.map((part) => part.dropped)]);
    this.#ledger.onStoring(dropped);
    const storing = this.#store(id, request?.isFinal ?? false, dropped);
    this.#storing = storing.catch(() => {});
    const bytes = await storing;
    if (this.#isClosed) return;
    if (bytes !== undefined) await Promise.all(this.#subtasks.map((subtask) => subtask.commit(id)));
    if (this.#isClosed) return;
    timeout?.cancel();
    CHECKPOINT.end(this.#takeOperation(), bytes === undefined ? "checkpoint-failed" : undefined);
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
    // A request that has just failed is retried after a delay, as the store would fail again.
    if (isWaiting && (bytes !== undefined || !request)) return this.#trigger();
    const intervalMs = isWaiting ? Math.min(RETRY_MS, checkpointIntervalMs) : checkpointIntervalMs;
    this.#schedule(Math.max(minPauseMs, intervalMs - tookMs));
  }

  /** Returns the number of bytes added, or `undefined` after a tolerated failure. */
  async #store(id: number, isFinal: boolean, dropped: DropReport): Promise<number | undefined> {
    const { checkpoints, maxFailedCheckpoints } = this.#options;
    const transactions = this.#unstoredTransactions;
    const layers = this.#unstored;
    if (transactions.size === 0 && this.#lastLayer && layers.every(repeats(this.#lastLayer))) {
      this.#unstored = [];
      this.#ledger.dropped = dropped;
      this.#isIdle = true;
      return 0;
    }
    this.#startOperation(id);
    try {
      const listed = this.#receipts.addTo(transactions);
      const checkpoint = { id, base: this.#base, layers, transactions: listed };
      const { bytes } = await inScopeOf(this.#operation, () => checkpoints.save(checkpoint));
      this.#ledger.dropped = dropped;
      if (transactions.size > 0) await checkpoints.committing(id);
      this.#base = id;
      this.#receipts.advance(transactions);
      this.#lastLayer = layers.at(-1);
      this.#unstored = [];
      const { restored } = this.#ledger.stateBytes;
      this.#ledger.stateBytes = { restored, lastLayer: bytesById(layers) };
      this.#unstoredTransactions = new Map();
      this.#failedInARow = 0;
      return bytes;
    } catch (cause) {
      const { metrics } = this.#ledger;
      this.#ledger.metrics = { ...metrics, failed: metrics.failed + 1 };
      this.#failedInARow++;
      const message = `checkpoint ${id} could not be stored: ${messageOf(cause)}`;
      if (isFinal || this.#failedInARow > maxFailedCheckpoints)
        throw new StreamError("checkpoint-failed", message, { cause });
      if (this.#failedInARow === 1) {
        const warning = `${message}. The run continues, and commits no output until one is stored`;
        emitWarning("QUORATE_STREAM_CHECKPOINT", warning, { checkpoint: id, err: cause });
      }
      return undefined;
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

  #startOperation(id: number): void {
    this.#isIdle = false;
    this.#operation ??= CHECKPOINT.start({ id }, {});
  }

  #takeOperation(): Operation<OperationDetails["stream:checkpoint"]> | undefined {
    const operation = this.#operation;
    this.#operation = undefined;
    return operation;
  }

  #fail(error: unknown): void {
    if (this.#isIdle && this.#pending && !this.#pending.request && !this.#isClosed)
      this.#startOperation(this.#pending.id);
    CHECKPOINT.fail(this.#takeOperation(), error);
    if (!this.#isClosed) this.#onFailed(error);
  }
}

/** Returns a test of whether a layer adds nothing to `stored`. */
function repeats(stored: StoredLayer): (layer: StoredLayer) => boolean {
  return ({ operators }) =>
    [...operators].every(([id, { groups, own, log }]) => {
      const before = stored.operators.get(id)?.own;
      const isSame =
        own.length === before?.length && own.every((each, at) => isEqual(each, before[at]!));
      return isSame && groups.size === 0 && !log;
    });
}

function isEqual(first: Uint8Array, second: Uint8Array): boolean {
  return Buffer.compare(first, second) === 0;
}

function concatTransactions(
  first: ReadonlyMap<string, readonly unknown[]>,
  second: ReadonlyMap<string, readonly unknown[]>,
): ReadonlyMap<string, readonly unknown[]> {
  const all = new Map(first);
  for (const [id, transactions] of second) all.set(id, [...(all.get(id) ?? []), ...transactions]);
  return all;
}
