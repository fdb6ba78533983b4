import { emitWarning } from "@quorate/runtime/internal";
import type { Channel } from "../core/channels/channel.ts";
import type { Deferral, Deferred } from "../core/channels/deferred.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import { encodeState, NO_GROUPS } from "../core/state/layer.ts";
import { StreamError } from "../base/stream-error.ts";
import type { AsyncCall, CheckedAsyncOptions } from "./async-map-options.ts";
import { Attempt } from "./attempt.ts";

/**
 * Reading pauses when the queue has this many entries per unit of `maxInFlight`. Calls stay fully
 * concurrent behind one that takes up to this many times as long as the others.
 */
const ENTRIES_PER_CALL = 100;
/** A record whose call, including retries, is outstanding for this long causes a warning. */
export const SLOW_CALL_MS = 120_000;
/** Minimum time between two such warnings of one operator and subtask. */
const WARN_EVERY_MS = 600_000;

/** A record or control event in the output queue. */
type Entry<In, Out> = RecordEntry<In, Out> | { readonly watermarkMs: number } | "idle" | "end";

interface RecordEntry<In, Out> {
  readonly value: In;
  readonly timestampMs: number;
  attempts: number;
  /** The processing time of the first attempt. */
  startedAtMs: number;
  /** The call in flight. `undefined` before the first attempt and between attempts. */
  attempt: Attempt<Out> | undefined;
  /** The processing time at which to retry a failed attempt. */
  retryAtMs: number;
  result: { readonly value: Out } | undefined;
  failure: { readonly error: unknown } | undefined;
}

/**
 * The checkpointed queue. A restore repeats all of its calls, including those that had returned.
 */
interface OwnState {
  readonly entries: readonly ({ value: unknown; timestampMs: number } | { watermarkMs: number })[];
}

/**
 * Runs asynchronous calls concurrently. Records wait in a queue, together with the watermarks
 * between them. In `ordered` mode, everything leaves in order. In `unordered` mode, records may
 * overtake each other, but not a watermark. A barrier overtakes the whole queue, which is saved
 * in the checkpoint. The input is paused while a record waits for a slot or the queue is full.
 *
 * Modeled on Flink's `AsyncWaitOperator`.
 */
export class AsyncMapOperator<In, Out> implements Channel<In>, Deferred {
  readonly #context: OperatorContext;
  readonly #next: Channel<Out>;
  readonly #call: AsyncCall<In, Out>;
  readonly #options: CheckedAsyncOptions<In, Out>;
  #queue: Entry<In, Out>[] = [];
  /** Records whose first call has not started, oldest first. */
  readonly #waiting: RecordEntry<In, Out>[] = [];
  /** Records with a call in flight or a retry pending, oldest first. */
  readonly #inFlight = new Set<RecordEntry<In, Out>>();
  #warnedAtMs = -Infinity;
  #isStarting = false;
  readonly #deferral: Deferral;
  #needsFlush = false;

  constructor(
    context: OperatorContext,
    next: Channel<Out>,
    call: AsyncCall<In, Out>,
    options: CheckedAsyncOptions<In, Out>,
  ) {
    this.#context = context;
    this.#next = next;
    this.#call = call;
    this.#options = options;
    this.#deferral = context.defer(this);
    this.#restore();
    context.processingTime.onTick((nowMs) => this.#tick(nowMs));
  }

  get size(): number {
    return this.#queue.length;
  }

  record(value: In, timestampMs: number): void {
    this.#add(value, timestampMs);
    this.#start();
    // If the call returned synchronously and the queue was empty, emit its result right away.
    if (this.#queue.length === 1) this.flush();
  }

  watermark(ms: number): void {
    this.#control({ watermarkMs: ms });
  }

  idle(): void {
    this.#control("idle");
  }

  end(): void {
    this.#control("end");
  }

  barrier(checkpointId: number): void {
    const entries: OwnState["entries"][number][] = [];
    for (const entry of this.#queue) {
      // Upstream nodes send idleness and the end again after a restore.
      if (typeof entry === "string") continue;
      if ("watermarkMs" in entry) entries.push(entry);
      else entries.push({ value: entry.value, timestampMs: entry.timestampMs });
    }
    const own: OwnState = { entries };
    const { codec, id } = this.#context;
    const bytes = encodeState(codec, own, () => `${id}: a record that waits for its call`);
    this.#context.keep(checkpointId, { groups: NO_GROUPS, own: [bytes] });
    this.#next.barrier(checkpointId);
  }

  flush(): boolean {
    if (!this.#needsFlush) return false;
    this.#needsFlush = false;
    const before = this.#queue.length;
    if (this.#options.order === "ordered") this.#flushOrdered();
    else this.#flushUnordered();
    this.#updateBackpressure();
    return this.#queue.length < before;
  }

  close(): void {
    for (const { attempt } of this.#inFlight) attempt?.cancel();
  }

  #flushOrdered(): void {
    let at = 0;
    while (at < this.#queue.length && this.#forward(this.#queue[at] as Entry<In, Out>)) at++;
    if (at === this.#queue.length) this.#queue.length = 0;
    else if (at > 0) this.#queue = this.#queue.slice(at);
  }

  #flushUnordered(): void {
    const remaining: Entry<In, Out>[] = [];
    let isAfterControl = false;
    for (const entry of this.#queue) {
      const mustWait = isAfterControl || (!isRecord(entry) && remaining.length > 0);
      if (!mustWait && this.#forward(entry)) continue;
      isAfterControl ||= !isRecord(entry);
      remaining.push(entry);
    }
    this.#queue = remaining;
  }

  /** Sends an entry downstream. Returns false if the entry must wait. */
  #forward(entry: Entry<In, Out>): boolean {
    if (this.#context.flow.mustPause()) {
      this.#needsFlush = true;
      return false;
    }
    if (entry === "idle") this.#next.idle();
    else if (entry === "end") this.#next.end();
    else if ("watermarkMs" in entry) this.#next.watermark(entry.watermarkMs);
    else if (entry.result) this.#next.record(entry.result.value, entry.timestampMs);
    else if (entry.failure) this.#fail(entry, entry.failure.error);
    else return false;
    return true;
  }

  #fail({ value, timestampMs }: RecordEntry<In, Out>, error: unknown): void {
    this.#deferral.failed(error, value, timestampMs);
  }

  #control(entry: Entry<In, Out>): void {
    this.#queue.push(entry);
    if (this.#queue.length > 1) return this.#updateBackpressure();
    this.#needsFlush = true;
    this.flush();
  }

  #add(value: In, timestampMs: number): RecordEntry<In, Out> {
    const entry: RecordEntry<In, Out> = {
      value,
      timestampMs,
      attempts: 0,
      startedAtMs: Infinity,
      attempt: undefined,
      retryAtMs: Infinity,
      result: undefined,
      failure: undefined,
    };
    this.#queue.push(entry);
    this.#waiting.push(entry);
    return entry;
  }

  /** Starts calls until `maxInFlight` is reached. */
  #start(): void {
    // A call that returns synchronously re-enters this method.
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#inFlight.size < this.#options.maxInFlight) {
      const entry = this.#waiting.shift();
      if (!entry) break;
      entry.startedAtMs = this.#context.processingTime.nowMs;
      this.#inFlight.add(entry);
      this.#attempt(entry);
    }
    this.#isStarting = false;
    this.#updateBackpressure();
  }

  #updateBackpressure(): void {
    const isFull = this.#queue.length >= ENTRIES_PER_CALL * this.#options.maxInFlight;
    this.#deferral.hold(isFull || this.#waiting.length > 0);
  }

  #attempt(entry: RecordEntry<In, Out>): void {
    const { nowMs } = this.#context.processingTime;
    entry.attempts++;
    const attempt = new Attempt<Out>(nowMs + this.#options.timeoutMs);
    entry.attempt = attempt;
    attempt.run(
      () => this.#call(entry.value, attempt),
      (value) => this.#settle(entry, value),
      (error) => this.#failed(entry, error),
    );
  }

  #failed(entry: RecordEntry<In, Out>, error: unknown): void {
    entry.attempt = undefined;
    const { maxRetries, retryDelayMs, onFailure } = this.#options;
    if (entry.attempts <= maxRetries) {
      if (retryDelayMs === 0) this.#attempt(entry);
      else entry.retryAtMs = this.#context.processingTime.nowMs + retryDelayMs;
      return;
    }
    try {
      if (!onFailure) throw error;
      this.#settle(entry, onFailure(entry.value, error));
    } catch (failure) {
      entry.failure = { error: failure };
      this.#done(entry);
    }
  }

  #settle(entry: RecordEntry<In, Out>, value: Out): void {
    entry.attempt = undefined;
    entry.result = { value };
    this.#done(entry);
  }

  #done(entry: RecordEntry<In, Out>): void {
    this.#inFlight.delete(entry);
    this.#start();
    this.#needsFlush = true;
    this.#deferral.wake();
  }

  #tick(nowMs: number): void {
    this.#warnIfSlow(nowMs);
    const { timeoutMs, retryDelayMs } = this.#options;
    if (timeoutMs === Infinity && retryDelayMs === 0) return;
    for (const entry of this.#inFlight) {
      if (entry.retryAtMs <= nowMs) {
        entry.retryAtMs = Infinity;
        this.#attempt(entry);
      } else if (entry.attempt && entry.attempt.deadlineMs <= nowMs) {
        const text = `${this.#context.id}: the call timed out after ${timeoutMs} ms (timeoutMs)`;
        entry.attempt.abort(new StreamError("timeout", text));
      }
    }
  }

  #warnIfSlow(nowMs: number): void {
    const [oldest] = this.#inFlight;
    const waitedMs = oldest ? nowMs - oldest.startedAtMs : 0;
    if (waitedMs < SLOW_CALL_MS || nowMs - this.#warnedAtMs < WARN_EVERY_MS) return;
    this.#warnedAtMs = nowMs;
    emitWarning(
      "QUORATE_STREAM_SLOW_CALL",
      `${this.#context.id} has waited ${Math.round(waitedMs / 1_000)} s for a call (attempt ` +
        `${oldest?.attempts}), which delays later output; set timeoutMs to limit each attempt`,
      { operator: this.#context.id },
    );
  }

  #restore(): void {
    const { restored, codec, subtask, subtasks } = this.#context;
    const states = (restored.at(-1)?.own ?? []).map((own) => codec.decode(own) as OwnState);
    states.forEach(({ entries }, at) => {
      if (at % subtasks !== subtask) return;
      for (const entry of entries) {
        if (!("watermarkMs" in entry)) this.#add(entry.value as In, entry.timestampMs);
        // Watermarks of different subtasks have no common order, so rescaling discards them. The
        // final watermark is discarded too, because this run may have more input.
        else if (states.length === subtasks && entry.watermarkMs < this.#context.horizonMs) {
          this.#queue.push(entry);
        }
      }
    });
    // The queue may hold only a watermark, and then no call would trigger the flush.
    this.#needsFlush = this.#queue.length > 0;
    this.#start();
  }
}

function isRecord<In, Out>(entry: Entry<In, Out>): entry is RecordEntry<In, Out> {
  return typeof entry !== "string" && "attempts" in entry;
}
