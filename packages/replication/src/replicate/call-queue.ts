import { type Clock, pause } from "@quorate/runtime";
import { DurationHistogram } from "@quorate/runtime/metrics/internal";
import type { OperationDetails, WritePhases } from "@quorate/runtime/tracing";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { WriteTiming } from "../driver/write/write-timing.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import { ReplicationError } from "../replication-error.ts";
import type { Checkpoints } from "./checkpoints.ts";
import { type Call, encodeEntry, isTimerCall, SMALL_ENTRY_BYTES } from "./entry.ts";
import { type CallMetrics, CALLS, copyCall, requireRoom, takeBatch } from "./pending-calls.ts";
import type { Peers } from "./peers.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica } from "./replica.ts";
import type { CallResult } from "./run-action.ts";
import type { StateSender, TransferOutcome } from "./state-sender.ts";
import type { SizeLimit } from "./state/value-copier.ts";
import type { ScheduledCall } from "./timers.ts";

interface PendingCall {
  readonly call: Call;
  readonly bytes: number;
  readonly deadlineMs: number;
  readonly resolve: (result: unknown) => void;
  /** Called with what the action threw. */
  readonly threw: (error: unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly timing: WriteTiming | undefined;
  isSettled: boolean;
}

interface Parts {
  readonly caller: string;
  readonly version: number;
  readonly timeoutMs: number;
  readonly sizeLimit: SizeLimit;
  readonly log: ReplicatedLog;
  readonly replica: Replica;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly checkpoints: Checkpoints;
  readonly sender: StateSender;
  readonly clock: Clock;
}

/** A small batch is proposed again after this long. A larger one waits as long as its leader lasts. */
const ATTEMPT_TIMEOUT_MS = 3_000;
const RETRY_MS = 20;
/** Delay before calls are sent as a state, in which other nodes retry their suspended batches. */
const YIELD_MS = 2 * RETRY_MS;

/**
 * Sends this node's calls to the log, in batches and in order.
 *
 * One batch is in flight at a time, and is proposed repeatedly until the local replica has applied
 * it. Replicas skip the duplicates by their sequence number. All calls have the same timeout, so
 * the oldest call has the earliest deadline; no wait here lasts beyond it.
 */
export class CallQueue {
  /** The time from each call until it settled. */
  readonly durations: DurationHistogram = new DurationHistogram();
  readonly #parts: Parts;
  #waiting: PendingCall[] = [];
  #inFlight: readonly PendingCall[] = [];
  /** The sequence number of the latest batch, which is that of `#inFlight` unless that is empty. */
  #sequence = 0;
  /** The sequence number of a batch whose results are waiting for a checkpoint. */
  #held: number | undefined;
  #calls = 0;
  #failedCalls = 0;
  #pendingCalls = 0;
  #pendingBytes = 0;
  #sending: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves when every call made so far has settled. */
  get drained(): Promise<void> {
    return this.#sending ?? Promise.resolve();
  }

  metrics(): CallMetrics {
    return { calls: this.#calls, failedCalls: this.#failedCalls, pendingCalls: this.#pendingCalls };
  }

  call(action: string, given: readonly unknown[]): Promise<unknown> {
    if (!CALLS.hasSubscribers) return this.#enqueue(action, given, undefined);
    const details: OperationDetails["replicate:call"] = { action };
    const timing = new WriteTiming(details, this.#parts.clock);
    return CALLS.trace(details, () => this.#enqueue(action, given, timing));
  }

  /** Proposes a timer. Resolves to undefined if the cluster could not serve the call. */
  fire({ name, action }: ScheduledCall): Promise<Pick<CallResult, "threw" | "value"> | undefined> {
    return new Promise<Pick<CallResult, "threw" | "value">>((done, reject) => {
      const resolve = (value: unknown): void => done({ threw: false, value });
      const threw = (value: unknown): void => done({ threw: true, value });
      this.#parts.readiness.requireRunning();
      this.#calls++;
      const { missingActions } = this.#parts.replica.timers;
      const { bytes } = copyCall(action, [name, missingActions]);
      // The replica has the timer's arguments. Their place holds the actions that this node lacks,
      // whose earlier timers may be overtaken.
      this.#add([action, missingActions, name], bytes, {
        resolve,
        threw,
        reject,
        timing: undefined,
      });
    }).catch(() => undefined);
  }

  #enqueue(
    action: string,
    given: readonly unknown[],
    timing: WriteTiming | undefined,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#parts.readiness.requireRunning();
      this.#calls++;
      const { call, bytes } = copyCall(action, given, this.#parts.sizeLimit);
      this.#add(call, bytes, { resolve, threw: reject, reject, timing });
    });
  }

  #add(
    call: Call,
    bytes: number,
    {
      resolve,
      threw,
      reject,
      timing,
    }: Pick<PendingCall, "resolve" | "threw" | "reject" | "timing">,
  ): void {
    const { clock, timeoutMs } = this.#parts;
    requireRoom(this.#pendingCalls, this.#pendingBytes, bytes, this.#countFailure);
    this.#pendingCalls++;
    this.#pendingBytes += bytes;
    const deadlineMs = clock.now() + timeoutMs;
    this.#waiting.push({
      call,
      bytes,
      deadlineMs,
      resolve,
      threw,
      reject,
      timing,
      isSettled: false,
    });
    this.#sending ??= outsideTraces(() => this.#sendAll());
  }

  readonly #countFailure = (): void => void this.#failedCalls++;

  /** Reports that the local replica is about to run a batch. */
  applying(sequence: number): void {
    if (sequence === this.#sequence) endPhase(this.#inFlight, "replicationMs");
  }

  /** Settles the calls of a batch that the local replica has applied. */
  applied(sequence: number, results: readonly CallResult[]): void {
    // The node's `StopRecord` promises that it returned no result after its index. A later version
    // relies on that to discard those calls.
    if (this.#parts.readiness.isStopped) return;
    if (sequence !== this.#sequence) return;
    endPhase(this.#inFlight, "applyMs");
    const { checkpoints } = this.#parts;
    const batch = this.#inFlight;
    if (!checkpoints.isConfirming || batch.every(({ call }) => isTimerCall(call))) {
      return this.#deliver(batch, results);
    }
    this.#held = sequence;
    checkpoints.verify((isTrue) => {
      if (this.#held === sequence) this.#held = undefined;
      if (isTrue) return this.#deliver(batch, results);
      const error = new ReplicationError(
        "outcome-unknown",
        "the action has run, but the cluster did not confirm this node's result; if an action was edited, increase version",
      );
      for (const pending of batch) if (!pending.isSettled) this.#fail(pending, error);
    });
  }

  get #isHeld(): boolean {
    return this.#held === this.#sequence;
  }

  #deliver(batch: readonly PendingCall[], results: readonly CallResult[]): void {
    const nowMs = this.#parts.clock.now();
    for (const [at, pending] of batch.entries()) {
      const { threw, value } = results[at]!;
      this.#settle(pending, threw ? pending.threw : pending.resolve, value, nowMs);
    }
  }

  async #sendAll(): Promise<void> {
    const { readiness, peers, clock } = this.#parts;
    // Calls that are made in the same tick share a batch.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const isReady = await readiness.wait(this.#waiting[0]!.deadlineMs);
      if (isReady && peers.hasOwnClockJumped) await peers.poll();
      if (!isReady || clock.now() >= this.#waiting[0]!.deadlineMs) {
        this.#rejectUnsent();
        continue;
      }
      const batch = takeBatch(this.#waiting);
      const { missingActions } = peers;
      if (batch.some(({ call }) => missingActions.includes(call[0])))
        await this.#sendAsState(batch);
      else await this.#sendBatch(batch);
    }
    this.#sending = undefined;
  }

  #rejectUnsent(): void {
    const { clock, readiness } = this.#parts;
    const error = readiness.unavailable("the action was not applied");
    const dueMs = readiness.isRejecting ? Infinity : clock.now();
    const firstNotDue = this.#waiting.findIndex(({ deadlineMs }) => deadlineMs > dueMs);
    const due = this.#waiting.splice(0, firstNotDue === -1 ? Infinity : firstNotDue);
    for (const pending of due) this.#fail(pending, error);
  }

  #encodeNextBatch(calls: readonly Call[]): Uint8Array {
    const { caller, version, peers } = this.#parts;
    const sequence = ++this.#sequence;
    const { timeMs } = peers;
    return encodeEntry({ kind: "batch", caller, sequence, version, timeMs, calls });
  }

  async #sendBatch(batch: readonly PendingCall[]): Promise<void> {
    const entry = this.#encodeNextBatch(batch.map(({ call }) => call));
    this.#inFlight = batch;
    endPhase(batch, "queueMs");
    const rejection = await this.#propose(entry, batch[0]!.deadlineMs);
    if (rejection === undefined) await this.#retryUntilSettled(entry);
    this.#inFlight = [];
    if (rejection === "too-large") {
      const message = `the call takes ${entry.length} bytes, which exceeds log.maxCommandBytes`;
      const error = new ReplicationError("too-large", message);
      for (const pending of batch) this.#fail(pending, error);
    } else if (rejection !== undefined) {
      this.#waiting = [...batch, ...this.#waiting];
      await pause(this.#parts.clock, RETRY_MS);
    }
  }

  /** Runs calls on this node alone and sends the resulting state, for members without the code. */
  async #sendAsState(batch: readonly PendingCall[]): Promise<void> {
    const { caller, replica, readiness, sender, clock } = this.#parts;
    const { deadlineMs } = batch[0]!;
    // An empty batch advances the time in the log, and marks the cluster as used.
    await this.#propose(this.#encodeNextBatch([]), deadlineMs);
    const sequence = this.#sequence;
    await pause(clock, YIELD_MS);
    const startedMs = clock.now();
    const attempt: { results?: CallResult[]; outcome?: TransferOutcome; isOver?: true } = {};
    if (readiness.isReady && replica.lastSequenceOf(caller) === sequence) {
      const sending = sender.send(() => {
        if (attempt.isOver || !readiness.isReadable) return undefined;
        const { state, timers, results, changedBy } = replica.preview(
          sequence,
          batch.map(({ call }) => call),
        );
        attempt.results = results;
        if (changedBy.length > 0) return { state, timers, changedBy, version: replica.version };
        attempt.outcome = "installed"; // All replicas already have this state.
        return undefined;
      });
      await pause(
        clock,
        deadlineMs - startedMs,
        [],
        sending.then((outcome) => (attempt.outcome ??= outcome)),
      );
      attempt.isOver = true;
    }
    if (!attempt.results || attempt.outcome === "not-installed") {
      this.#waiting = [...batch, ...this.#waiting];
    } else if (attempt.outcome === "installed") {
      this.#deliver(batch, attempt.results);
      // Gives other senders a turn. The leader would otherwise win every race.
      const restMs = clock.now() - startedMs + YIELD_MS;
      await readiness.until(() => false, Math.min(deadlineMs, clock.now() + restMs));
    } else {
      const error = this.#outcomeUnknown();
      for (const pending of batch) this.#fail(pending, error);
    }
  }

  /** Makes one attempt. Returns the reason if this attempt definitely did not reach the log. */
  async #propose(entry: Uint8Array, deadlineMs: number): Promise<string | undefined> {
    const { log, replica, readiness, clock } = this.#parts;
    const attemptMs = entry.length > SMALL_ENTRY_BYTES ? Infinity : ATTEMPT_TIMEOUT_MS;
    const timeoutMs = Math.min(attemptMs, Math.max(1, deadlineMs - clock.now()));
    const outcome = await log.propose(entry, { forward: true, timeoutMs });
    if (outcome.kind === "rejected") return outcome.reason;
    if (outcome.kind === "committed") {
      await readiness.until(() => replica.index >= outcome.index, deadlineMs);
    }
    return undefined;
  }

  /** The batch may be in the log, so its calls cannot return to the queue. */
  async #retryUntilSettled(entry: Uint8Array): Promise<void> {
    const { readiness, clock } = this.#parts;
    for (let oldest = this.#oldestInFlight(); oldest; oldest = this.#oldestInFlight()) {
      if (this.#isHeld) {
        await readiness.until(() => !this.#isHeld, oldest.deadlineMs);
        continue;
      }
      await pause(clock, Math.min(RETRY_MS, oldest.deadlineMs - clock.now()));
      if (this.#oldestInFlight() === oldest && readiness.isReady && !this.#isHeld) {
        await this.#propose(entry, oldest.deadlineMs);
      }
    }
  }

  /**
   * Rejects the calls in flight that can no longer get a result, and returns the oldest other one.
   */
  #oldestInFlight(): PendingCall | undefined {
    const { caller, replica, readiness, clock } = this.#parts;
    // A snapshot covered the batch, or the replica applied it while it was out of sync.
    const isLost = !this.#isHeld && replica.lastSequenceOf(caller) >= this.#sequence;
    let error: ReplicationError | undefined;
    for (const pending of this.#inFlight) {
      if (pending.isSettled) continue;
      if (!isLost && !readiness.isHopeless && clock.now() < pending.deadlineMs) return pending;
      error ??= this.#errorInFlight(isLost);
      this.#fail(pending, error);
    }
    return undefined;
  }

  #errorInFlight(isLost: boolean): ReplicationError {
    const { version, replica, readiness } = this.#parts;
    if (this.#isHeld || (isLost && readiness.isStopped)) return this.#outcomeUnknown();
    if (isLost) {
      const message =
        "the action has run, but this node was catching up and does not have its result";
      return new ReplicationError("outcome-unknown", message);
    }
    // After a migration, replicas skip the batches of earlier versions.
    if (replica.version > version) return readiness.unavailable("the action was not applied");
    return this.#outcomeUnknown();
  }

  #outcomeUnknown(): ReplicationError {
    const reason = this.#parts.readiness.describe();
    return new ReplicationError(
      "outcome-unknown",
      `the action may or may not be applied: ${reason}`,
    );
  }

  #fail(pending: PendingCall, error: ReplicationError): void {
    this.#failedCalls++;
    this.#settle(pending, pending.reject, error, this.#parts.clock.now());
  }

  #settle(
    pending: PendingCall,
    settle: (value: unknown) => void,
    value: unknown,
    nowMs: number,
  ): void {
    if (pending.isSettled) return;
    pending.isSettled = true;
    this.durations.record(nowMs - (pending.deadlineMs - this.#parts.timeoutMs));
    this.#pendingCalls--;
    this.#pendingBytes -= pending.bytes;
    settle(value);
  }
}

function endPhase(batch: readonly PendingCall[], phase: keyof WritePhases): void {
  if (CALLS.hasSubscribers) for (const { timing } of batch) timing?.end(phase);
}
