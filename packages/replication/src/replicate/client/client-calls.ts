import type { Clock, Timer } from "@quorate/runtime";
import { type Cancellation, renewed, sharedSignal } from "@quorate/runtime/internal";
import { DurationHistogram } from "@quorate/runtime/metrics/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import { OperationChannel, outsideTraces } from "@quorate/runtime/tracing/internal";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { WriteTiming } from "../../driver/write/write-timing.ts";
import { ReplicationError } from "../../replication-error.ts";
import { type Call, hasKey } from "../entries/entry.ts";
import { splitResults, type SentResult, unwrap } from "../entries/sent-results.ts";
import {
  type CallsRequest,
  encode,
  LARGEST_REQUEST_BYTES,
  MAX_FEW_CALLS,
  type Problem,
} from "../protocol/client-protocol.ts";
import {
  type CallMetrics,
  CALLS,
  copyCall,
  MAX_BATCH_BYTES,
  requireRoom,
  SLOW_ATTEMPT_MS,
  takeBatch,
} from "../protocol/pending-calls.ts";
import { decodeValue } from "../state/state-codec.ts";
import type { NodeLink } from "./node-link.ts";

/** A batch exceeds `MAX_BATCH_BYTES` only as far as it takes this long at the rate of the last one. */
const LARGE_BATCH_MS = 100;
const SIZE_LIMIT = { bytes: LARGEST_REQUEST_BYTES, name: "maxRequestBytes" };

/**
 * Further queries wait for a turn. The transport rejects requests beyond its own limit, and each
 * rejected query would retry by itself.
 */
const MAX_OPEN_QUERIES = 2_048;

const QUERIES = new OperationChannel("replicate:query");

interface CallTrace {
  readonly headers: TraceHeaders | undefined;
  readonly timing: WriteTiming;
}

/**
 * Not an object literal, because after one burst of calls V8 would allocate all later ones in the
 * old generation, where they keep their promises and results alive until a full collection.
 */
class Pending {
  call!: Call;
  bytes = 0;
  startedMs = 0;
  /** The node that the link used when the call was made. */
  node: string | undefined;
  resolve!: (result: unknown) => void;
  reject!: (error: unknown) => void;
  signal: Cancellation | undefined;
  onAbort: (() => void) | undefined;
  /** Whether an attempt may have reached the log. A failure is then `outcome-unknown`. */
  mayBeApplied = false;
  /** Whether an attempt without a result may be blocking a node, even if it cannot be applied. */
  isRepeat = false;
  /** Cancels the requests of a query. */
  requests: AbortController | undefined;
  trace: CallTrace | undefined;
}

interface Parts {
  readonly caller: string;
  readonly timeoutMs: number;
  readonly link: NodeLink;
  /** Its timers keep the process alive while a call is pending. */
  readonly clock: Clock;
}

/**
 * A client's pending actions and queries. Actions are sent in order, one batch at a time. Once a
 * batch may be in the log, it is repeated under its number, and replicas skip its duplicates.
 */
export class ClientCalls {
  /** The time from each call until it settled. */
  readonly durations: DurationHistogram = new DurationHistogram();
  readonly #parts: Parts;
  /** All actions and queries that have not settled. */
  #pending = new Set<Pending>();
  /** The actions that wait for a batch, in call order. Some may have settled in the meantime. */
  #waiting: Pending[] = [];
  /** The queries that wait for a turn, in call order, with the functions that start them. */
  readonly #waitingQueries = new Map<Pending, () => void>();
  /** Stays at the first waiting query. A new iterator would pass every deleted entry again. */
  readonly #nextQuery = this.#waitingQueries.entries();
  #openQueries = 0;
  #pendingBytes = 0;
  #sequence = 0;
  #calls = 0;
  #failedCalls = 0;
  #isSending = false;
  /** The size of the next batch, or 0 if it must be one that any node takes. */
  #manyCallsBytes = 0;
  /** All calls have the same timeout, so one timer serves them. It is set while any is pending. */
  #timer: Timer | undefined;
  #onDrained: (() => void) | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  metrics(): CallMetrics {
    return { calls: this.#calls, failedCalls: this.#failedCalls, pendingCalls: this.#pending.size };
  }

  call(
    action: string,
    args: readonly unknown[],
    signal?: AbortSignal,
    key?: string,
  ): Promise<unknown> {
    if (!CALLS.hasSubscribers) return this.#enqueue(action, args, signal, key);
    return CALLS.trace({ action }, ({ details, headers }) => {
      const timing = new WriteTiming(details, this.#parts.clock);
      return this.#enqueue(action, args, signal, key, { headers, timing });
    });
  }

  #enqueue(
    action: string,
    args: readonly unknown[],
    signal: AbortSignal | undefined,
    key: string | undefined,
    trace?: CallTrace,
  ): Promise<unknown> {
    return this.#start(action, args, signal, key, (pending) => {
      if (trace) pending.trace = trace;
      this.#waiting.push(pending);
      if (!this.#isSending) void outsideTraces(() => this.#sendAll());
    });
  }

  query(query: string, args: readonly unknown[], signal?: AbortSignal): Promise<unknown> {
    const send = (pending: Pending): void => void this.#sendInTurn(pending);
    if (!QUERIES.hasSubscribers) return this.#start(query, args, signal, undefined, send);
    return QUERIES.trace({ query }, ({ details }) =>
      this.#start(query, args, signal, undefined, send).catch((error: unknown) => {
        if (signal?.aborted && error === signal.reason) details.isCancelled = true;
        throw error;
      }),
    );
  }

  /** Resolves when no call is pending. */
  drained(): Promise<void> {
    return new Promise((resolve) =>
      this.#pending.size === 0 ? resolve() : (this.#onDrained = resolve),
    );
  }

  stop(): void {
    for (const pending of this.#pending)
      this.#fail(pending, { code: "stopped", message: "the client was stopped" });
  }

  #start(
    name: string,
    args: readonly unknown[],
    signal: AbortSignal | undefined,
    key: string | undefined,
    send: (pending: Pending) => void,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { clock, timeoutMs, link } = this.#parts;
      this.#calls++;
      signal?.throwIfAborted();
      const { call, bytes } = copyCall(name, args, SIZE_LIMIT, key);
      requireRoom(this.#pending.size, this.#pendingBytes, bytes, () => this.#failedCalls++);
      this.#timer ??= clock.setTimer(timeoutMs, this.#expire);
      const pending = new Pending();
      pending.call = call;
      pending.bytes = bytes;
      pending.startedMs = clock.now();
      pending.node = link.node;
      pending.resolve = resolve;
      pending.reject = reject;
      this.#pending = renewed(this.#pending, this.#calls).add(pending);
      if (signal) {
        pending.signal = sharedSignal(signal);
        pending.onAbort = () => this.#abort(pending, signal.reason);
        pending.signal.addEventListener("abort", pending.onAbort);
      }
      this.#pendingBytes += bytes;
      send(pending);
    });
  }

  readonly #expire = (): void => {
    const { clock, timeoutMs, link } = this.#parts;
    const nowMs = clock.now();
    for (const pending of this.#pending) {
      const leftMs = pending.startedMs + timeoutMs - nowMs;
      if (leftMs > 0) return void (this.#timer = clock.setTimer(leftMs, this.#expire));
      // The node may serve every request, but too slowly for this timeout.
      link.leave(pending.node);
      this.#fail(pending, link.problem);
    }
  };

  async #sendInTurn(pending: Pending): Promise<void> {
    if (this.#openQueries < MAX_OPEN_QUERIES) this.#openQueries++;
    else await new Promise<void>((start) => this.#waitingQueries.set(pending, start));
    if (this.#pending.has(pending)) await this.#sendQuery(pending);
    if (this.#waitingQueries.size === 0) return void this.#openQueries--;
    const [next, start] = this.#nextQuery.next().value!;
    this.#waitingQueries.delete(next);
    start();
  }

  #sendQuery(pending: Pending): Promise<void> {
    const [query, args] = pending.call;
    const request = encode({ kind: "query", query, args });
    pending.requests = new AbortController();
    return this.#parts.link.query(request, pending.requests.signal, (reply, isOtherOpen) => {
      if (reply.kind === "rejected") this.#fail(pending, reply.problem);
      if (reply.kind !== "results") return false;
      // Aborting a signal costs more than decoding a result.
      if (!isOtherOpen) pending.requests = undefined;
      this.#deliver(pending, "query", reply.results[0]!);
      return !isOtherOpen;
    });
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    // Calls that are made in the same tick share a batch.
    await Promise.resolve();
    let wait = this.#parts.link.retries();
    while (this.#waiting.length > 0) {
      const taken = this.#manyCallsBytes
        ? takeBatch(this.#waiting, Infinity, this.#manyCallsBytes)
        : takeBatch(this.#waiting, MAX_FEW_CALLS);
      const batch = taken.filter((pending) => this.#pending.has(pending));
      const unsent = batch.length === 0 ? [] : await this.#sendBatch(batch, wait);
      if (unsent !== batch) wait = this.#parts.link.retries();
      if (unsent.length > 0) this.#waiting = [...unsent, ...this.#waiting];
    }
    this.#isSending = false;
  }

  /**
   * Retries until it has the results or all calls have settled. Resolves to the calls that were
   * definitely not applied, which can form another batch.
   */
  async #sendBatch(
    batch: readonly Pending[],
    wait: () => Promise<void>,
  ): Promise<readonly Pending[]> {
    const { caller, link, timeoutMs, clock } = this.#parts;
    const calls = batch.map(({ call }) => call);
    const message = {
      kind: "calls",
      caller,
      sequence: ++this.#sequence,
      calls,
      joinsResults: true,
    } as const;
    const few = takeBatch(batch.slice(0, MAX_FEW_CALLS)).length;
    const kind: CallsRequest["kind"] = few < calls.length ? "many-calls" : "calls";
    const isRepeat = batch.some((pending) => pending.isRepeat);
    let request = encode({ ...message, kind, ...(isRepeat && { isRepeat }) });
    let mayBeSlow = false;
    const traces = CALLS.hasSubscribers ? endQueueing(batch) : undefined;
    let mayBeApplied = false;
    for (const pending of batch) pending.mayBeApplied = true;
    do {
      const sentMs = clock.now();
      const reply = await link.send(request, timeoutMs, undefined, traces);
      this.#manyCallsBytes = 0;
      if (reply.kind === "joined-results") {
        const results = splitResults(reply.results);
        const ranBytes = results.reduce((sum, _, at) => sum + batch[at]!.bytes, 0);
        const quickBytes = (ranBytes * LARGE_BATCH_MS) / Math.max(1, clock.now() - sentMs);
        this.#manyCallsBytes = Math.min(reply.maxBatchBytes, Math.max(MAX_BATCH_BYTES, quickBytes));
        return this.#deliverAll(batch, results);
      }
      if (reply.kind === "results")
        return this.#deliverAll(batch, reply.results.slice(0, reply.ran));
      mayBeApplied ||= reply.kind === "retry" && reply.mayBeApplied;
      if (!mayBeApplied) for (const pending of batch) pending.mayBeApplied = false;
      else {
        for (const pending of batch) pending.isRepeat = true;
        mayBeSlow ||= clock.now() - sentMs >= SLOW_ATTEMPT_MS;
        // Any release serves the first calls. Its reply covers all that the earlier attempt has run.
        request = encode({
          ...message,
          calls: calls.slice(0, few),
          isRepeat: true,
          ...(mayBeSlow && { mayBeSlow }),
        });
      }
      // A rejection says nothing about an earlier attempt, which another node may have accepted.
      if (!mayBeApplied && reply.kind === "rejected") {
        // This node may have lower limits than the one that allowed the batch.
        if (kind === "many-calls" && reply.problem.code === "too-large") break;
        const rejected = batch.filter(({ call }) =>
          reply.isForKeys ? hasKey(call) : (reply.actions?.includes(call[0]) ?? true),
        );
        for (const pending of rejected) this.#fail(pending, reply.problem);
      } else await wait();
    } while (mayBeApplied && batch.some((pending) => this.#pending.has(pending)));
    return mayBeApplied ? [] : batch;
  }

  /** Returns the calls after those that have run. */
  #deliverAll(batch: readonly Pending[], results: readonly Uint8Array[]): readonly Pending[] {
    for (const [at, result] of results.entries()) this.#deliver(batch[at]!, "action", result);
    const rest = batch.slice(results.length);
    for (const pending of rest) pending.mayBeApplied = false;
    return rest;
  }

  #deliver(pending: Pending, kind: "action" | "query", result: Uint8Array): void {
    if (!this.#settle(pending)) return;
    try {
      pending.resolve(unwrap(decodeValue(result) as SentResult, { kind, name: pending.call[0] }));
    } catch (error) {
      pending.reject(error);
    }
  }

  #fail(pending: Pending, { code, message }: Problem): void {
    if (!this.#settle(pending)) return;
    this.#failedCalls++;
    pending.reject(
      pending.mayBeApplied
        ? new ReplicationError(
            "outcome-unknown",
            `the action ${describeValue(pending.call[0])} may or may not be applied: ${message}`,
          )
        : new ReplicationError(code === "outcome-unknown" ? "unavailable" : code, message),
    );
  }

  #abort(pending: Pending, cause: unknown): void {
    this.#settle(pending);
    if (pending.requests) this.#parts.link.queryAborted(pending.startedMs);
    // Aborted calls no longer count toward the limits, so they must not pile up behind a batch.
    if (this.#waiting.length > 2 * this.#pending.size) {
      this.#waiting = this.#waiting.filter((other) => this.#pending.has(other));
    }
    const message = "the action may or may not be applied: the call was aborted after it was sent";
    pending.reject(
      pending.mayBeApplied ? new ReplicationError("outcome-unknown", message, { cause }) : cause,
    );
  }

  /** Returns false if the call has already settled. */
  #settle(pending: Pending): boolean {
    if (!this.#pending.delete(pending)) return false;
    if (this.#waitingQueries.size > 0) this.#waitingQueries.delete(pending);
    pending.signal?.removeEventListener("abort", pending.onAbort!);
    pending.requests?.abort("the query has ended");
    this.#pendingBytes -= pending.bytes;
    this.durations.record(this.#parts.clock.now() - pending.startedMs);
    if (this.#pending.size > 0) return true;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#onDrained?.();
    return true;
  }
}

/** Records how long each call was queued, and returns their trace headers if any has some. */
function endQueueing(batch: readonly Pending[]): (TraceHeaders | undefined)[] | undefined {
  for (const { trace } of batch) trace?.timing.end("queueMs");
  const traces = batch.map(({ trace }) => trace?.headers);
  return traces.some(Boolean) ? traces : undefined;
}
