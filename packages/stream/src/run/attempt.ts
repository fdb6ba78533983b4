import type { Abortable } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { StoredCheckpoint } from "../checkpoint/checkpoint.ts";
import type { Sink } from "../graph/connector.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { withoutDropped } from "../job/restored-layers.ts";
import type { Graph } from "../graph/graph.ts";
import { StreamError } from "../base/stream-error.ts";
import { Checkpointing, type CheckpointLedger, type CheckpointRequest } from "./checkpointing.ts";
import type { SubtaskMetrics } from "./metrics.ts";
import { Receipts, receiptsKey } from "./receipts.ts";
import type { CheckedRunOptions } from "./run-options.ts";
import type { SubtaskEvents, SubtaskHandle } from "./subtask-handle.ts";
import { describeTransaction } from "./writing.ts";

/** `finished` if all sources have ended, `stopped` after a call of `stop`. */
export type AttemptEnd = "finished" | "stopped";

/** Creates the subtasks of an attempt. */
export type SubtaskFactory = (
  restored: readonly StoredLayer[],
  events: (subtask: number) => SubtaskEvents,
  checkpointStoreId?: string,
) => readonly SubtaskHandle[];

/** One attempt of a run, from a start or restart until the run ends or fails. */
export class Attempt {
  readonly ended: Promise<AttemptEnd | "cancelled">;
  readonly #graph: Graph;
  readonly #from: StoredCheckpoint | undefined;
  readonly #origin: Omit<Parameters<Sink<unknown>["recover"]>[0], "id">;
  readonly #subtasks: readonly SubtaskHandle[];
  readonly #checkpointing: Checkpointing;
  readonly #endedSubtasks = new Set<number>();
  #end: (end: AttemptEnd | "cancelled") => void = () => {};
  #fail: (error: unknown) => void = () => {};
  #isStarted = false;
  #isClosed = false;
  #cancelsIfDeferred = false;

  /** `savepoint` is the initial state if there is no checkpoint `from`. */
  constructor(
    graph: Graph,
    options: CheckedRunOptions,
    ledger: CheckpointLedger,
    from: StoredCheckpoint | undefined,
    savepoint: readonly StoredLayer[],
    createSubtasks: SubtaskFactory,
  ) {
    this.#graph = graph;
    this.#from = from;
    const isStored = options.checkpoints.acquire !== undefined;
    const start = from ?? savepoint.at(-1);
    const origin = start ? { checkpointId: start.id } : { isFirstStart: true };
    const { location: checkpointLocation } = options.checkpoints;
    const receipts = new Receipts(graph, checkpointLocation !== undefined, from?.transactions);
    const checkpointStoreId = from && receipts.storeId;
    this.#origin = isStored ? { ...origin, checkpointLocation, checkpointStoreId } : {};
    this.ended = new Promise((resolve, reject) => {
      this.#end = resolve;
      this.#fail = reject;
    });
    // The caller awaits `ended` only after `start`, but the attempt can fail before that.
    this.ended.catch(() => {});
    const restored = from?.layers ?? savepoint;
    const events = (at: number): SubtaskEvents => ({
      onPart: (part) => this.#checkpointing.onPart(at, part),
      onDeferring: (isDeferring) => {
        this.#checkpointing.onDeferring(at, isDeferring);
        this.#cancelIfDeferred();
      },
      onNeedsCheckpoint: () => this.#checkpointing.hurry(),
      onEnded: () => this.#onEnded(at),
      onFailed: (error) => this.#fail(error),
    });
    this.#subtasks = createSubtasks(restored, events, receipts.storeId);
    // Layers with a dropped operator are stored again without it, or a later run would restore it.
    const kept = withoutDropped(graph, restored);
    const base = kept === restored ? from?.id : undefined;
    this.#checkpointing = new Checkpointing(
      options,
      ledger,
      this.#subtasks,
      base,
      base === undefined ? kept : [],
      receipts,
      (error) => this.#fail(error),
    );
  }

  /** Number of checkpoints that this attempt has completed. */
  get completed(): number {
    return this.#checkpointing.completed;
  }

  /** Recovers the sinks with the checkpoint's transactions, then starts all subtasks. */
  async start(): Promise<void> {
    for (const node of this.#graph) {
      if (node.role !== "sink" || this.#isClosed) continue;
      const { id } = node;
      const transactions = this.#from?.transactions.get(id) ?? [];
      const receipts = this.#from?.transactions.get(receiptsKey(id));
      try {
        await node.sink.recover(
          { id, ...this.#origin, ...(receipts && { receipts }) },
          transactions,
        );
      } catch (cause) {
        const names = transactions.map(describeTransaction).join(", ");
        const pending = names && `, with transactions to be committed: ${names}`;
        // Node.js reports a refused connection with a code and an empty message.
        const detail =
          (cause as NodeJS.ErrnoException)?.message === ""
            ? (cause as NodeJS.ErrnoException).code
            : messageOf(cause);
        const reason = `sink ${id} failed before the run began${pending}: ${detail}`;
        throw new StreamError("commit-failed", reason, { cause });
      }
    }
    if (this.#isClosed) return;
    await Promise.all(this.#subtasks.map((subtask) => subtask.start()));
    this.#isStarted = true;
    this.#checkpointing.start();
    this.#finishIfEnded();
  }

  request(request: CheckpointRequest): void {
    this.#checkpointing.request(request);
  }

  /**
   * Stops reading and takes a last checkpoint. `ended` resolves once it is committed. If a source
   * defers checkpoints, the attempt is cancelled instead, unless it `needsCheckpoint`.
   */
  stop(needsCheckpoint = false): void {
    this.#cancelsIfDeferred = !needsCheckpoint;
    this.#cancelIfDeferred();
    this.request({ isFinal: true, onStored: () => this.#end("stopped") });
  }

  metrics(): Promise<SubtaskMetrics[]> {
    return Promise.all(this.#subtasks.map((subtask) => subtask.metrics()));
  }

  /** Closes the subtasks and waits for a checkpoint that is being stored, until `signal` aborts. */
  async close(signal: Abortable): Promise<void> {
    this.#isClosed = true;
    this.#fail(new StreamError("closed", "the attempt was closed"));
    const closing = this.#subtasks.map((subtask) => subtask.close());
    await Promise.all([this.#checkpointing.close(signal), ...closing]);
  }

  #cancelIfDeferred(): void {
    if (this.#cancelsIfDeferred && this.#checkpointing.isDeferred) this.#end("cancelled");
  }

  #onEnded(subtask: number): void {
    this.#endedSubtasks.add(subtask);
    this.#finishIfEnded();
  }

  #finishIfEnded(): void {
    if (!this.#isStarted || this.#endedSubtasks.size < this.#subtasks.length) return;
    this.request({ isFinal: true, onStored: () => this.#end("finished") });
  }
}
