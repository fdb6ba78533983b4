import { type Clock, pause } from "@quorate/runtime";
import { markNotApplied } from "@quorate/runtime/errors/internal";
import { DurationHistogram } from "@quorate/runtime/metrics/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import type { OperationDetails, WritePhases } from "@quorate/runtime/tracing";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { WriteTiming } from "../../driver/write/write-timing.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { CallResult } from "../actions/run-call.ts";
import { type Call, hasKey, type RanBatch, SMALL_ENTRY_BYTES } from "../entries/entry.ts";
import { type SentResult, splitResults, unwrap } from "../entries/sent-results.ts";
import {
  type CallMetrics,
  CALLS,
  copyCall,
  requireRoom,
  SLOW_ATTEMPT_MS,
  takeBatch,
} from "../protocol/pending-calls.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { RunOutcome } from "../rounds/runner.ts";
import { Submission } from "../rounds/submission.ts";
import { decodeValue } from "../state/state-codec.ts";
import type { SizeLimit } from "../state/value-copier.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import type { BatchRouter } from "./batch-router.ts";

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
  /** Same as in `Submission`, for a call that an earlier batch has left over. */
  readonly isRepeat?: boolean;
}

/** A batch that is on its way. */
interface InFlight {
  /** Once the batch is applied, only the calls that have run. */
  calls: readonly PendingCall[];
  readonly submission: Submission;
  /** Same as in `Attempt`. */
  mayBeSlow: boolean;
}

type Ending = Pick<CallResult, "threw" | "value">;

interface Parts {
  readonly caller: string;
  readonly version: number;
  readonly timeoutMs: number;
  readonly sizeLimit: SizeLimit;
  readonly replica: Replica;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly router: BatchRouter;
  readonly clock: Clock;
}

/** A small batch is submitted again after this long. A larger one waits as long as its leader lasts. */
const ATTEMPT_TIMEOUT_MS = 3_000;
const RETRY_MS = 20;

/**
 * Submits this node's calls, in batches and in order.
 *
 * One batch is in flight at a time, and is submitted repeatedly until the local replica has applied
 * it. Rounds leave out the duplicates by their sequence number. All calls have the same timeout, so
 * the oldest call has the earliest deadline.
 */
export class CallQueue {
  /** The time from each call until it settled. */
  readonly durations: DurationHistogram = new DurationHistogram();
  readonly #parts: Parts;
  #waiting: PendingCall[] = [];
  #inFlight: InFlight | undefined;
  #sequence = 0;
  #calls = 0;
  #failedCalls = 0;
  #pendingCalls = 0;
  #pendingBytes = 0;
  #sending: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.replica.observe({
      applying: (batch) => this.#applying(batch),
      applied: (batch, errors) => this.#applied(batch, errors),
    });
  }

  /** Resolves when every call made so far has settled. */
  get drained(): Promise<void> {
    return this.#sending ?? Promise.resolve();
  }

  metrics(): CallMetrics {
    return { calls: this.#calls, failedCalls: this.#failedCalls, pendingCalls: this.#pendingCalls };
  }

  call(action: string, given: readonly unknown[], key?: string): Promise<unknown> {
    if (!CALLS.hasSubscribers) return this.#enqueue(action, given, key, undefined);
    const details: OperationDetails["replicate:call"] = { action };
    const timing = new WriteTiming(details, this.#parts.clock);
    return CALLS.trace(details, () => this.#enqueue(action, given, key, timing));
  }

  /** Proposes a timer. Resolves to undefined if the cluster could not serve the call. */
  fire({ name, action }: ScheduledCall): Promise<Ending | undefined> {
    return new Promise<Ending>((done, reject) => {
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
    key: string | undefined,
    timing: WriteTiming | undefined,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#parts.readiness.requireRunning();
      this.#calls++;
      const { call, bytes } = copyCall(action, given, this.#parts.sizeLimit, key);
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

  /** Returns the batch in flight, if it is the one that has run. */
  #inFlightOf({ caller, sequence }: RanBatch): InFlight | undefined {
    return caller === this.#parts.caller && sequence === this.#sequence
      ? this.#inFlight
      : undefined;
  }

  #applying(batch: RanBatch): void {
    const inFlight = this.#inFlightOf(batch);
    if (inFlight) endPhase(inFlight.calls, "replicationMs", inFlight.submission.firstRunMs);
  }

  /** Same as `ReplicaObserver.applied`. */
  #applied(batch: RanBatch, errors: ReadonlyMap<number, unknown>): void {
    const inFlight = this.#inFlightOf(batch);
    if (!inFlight) return;
    const { outcomes, run, results } = batch;
    inFlight.calls = inFlight.calls.slice(0, outcomes.length);
    const { calls, submission } = inFlight;
    endPhase(calls, "applyMs");
    const endings: readonly Ending[] =
      run === undefined
        ? splitResults(results!).map((sent, at) =>
            errors.has(at) ? { threw: true, value: errors.get(at) } : decode(sent, calls[at]!),
          )
        : submission.runs![run]!;
    const nowMs = this.#parts.clock.now();
    for (const [at, pending] of calls.entries()) {
      const { threw, value } = endings[at]!;
      // An action that throws is rolled back. `decode` marks the errors that it revives.
      if (threw && (run !== undefined || errors.has(at))) markNotApplied(value);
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
      const calls = takeBatch(this.#waiting);
      if (!calls.some(({ call }) => hasKey(call))) await this.#sendBatch(calls);
      else await this.#sendWithKeys(calls);
    }
    this.#sending = undefined;
  }

  /** Sends the calls once all members are known to store keys, or else returns them to the queue. */
  async #sendWithKeys(calls: readonly PendingCall[]): Promise<void> {
    const { keyRefusal, areReleasesUnknown } = this.#parts.peers;
    if (!keyRefusal && !areReleasesUnknown) return this.#sendBatch(calls);
    for (const pending of calls)
      if (keyRefusal && hasKey(pending.call))
        this.#fail(pending, new ReplicationError("unavailable", keyRefusal));
    this.#waiting = [...calls.filter(({ isSettled }) => !isSettled), ...this.#waiting];
    if (!keyRefusal) await pause(this.#parts.clock, RETRY_MS);
  }

  #rejectUnsent(): void {
    const { clock, readiness } = this.#parts;
    const error = readiness.unavailable("the action was not applied");
    const dueMs = readiness.isRejecting ? Infinity : clock.now();
    const firstNotDue = this.#waiting.findIndex(({ deadlineMs }) => deadlineMs > dueMs);
    const due = this.#waiting.splice(0, firstNotDue === -1 ? Infinity : firstNotDue);
    for (const pending of due) this.#fail(pending, error);
  }

  async #sendBatch(calls: readonly PendingCall[]): Promise<void> {
    const { caller, version, peers, sizeLimit, clock } = this.#parts;
    const header = { caller, sequence: ++this.#sequence, version, timeMs: peers.timeMs };
    const submission = new Submission(
      { kind: "batch", ...header, calls: calls.map(({ call }) => call) },
      { isOwn: true, isRepeat: calls.some(({ isRepeat }) => isRepeat) },
    );
    const { length } = submission.bytes;
    if (length > sizeLimit.bytes) {
      const message = `the call takes ${length} bytes, which exceeds ${sizeLimit.name}`;
      for (const pending of calls) this.#fail(pending, new ReplicationError("too-large", message));
      return;
    }
    const inFlight = (this.#inFlight = { calls, submission, mayBeSlow: false });
    endPhase(calls, "queueMs");
    const outcome = await this.#submit(inFlight, calls[0]!);
    // In a new batch, a slow call would run without a hold again.
    const returnsToQueue = outcome === "refused" && !inFlight.mayBeSlow;
    if (!returnsToQueue) await this.#retryUntilSettled(inFlight);
    this.#inFlight = undefined;
    const sent = returnsToQueue ? 0 : inFlight.calls.length;
    if (sent === calls.length) return;
    // A run may have changed the arguments.
    const unchanged = submission.take().calls;
    const { isRepeat } = submission;
    const unsent = calls
      .map((pending, at) => ({ ...pending, call: unchanged[at]!, isRepeat }))
      .slice(sent);
    this.#waiting = [...unsent.filter(({ isSettled }) => !isSettled), ...this.#waiting];
    if (sent === 0) await pause(clock, RETRY_MS);
  }

  /** Makes one attempt, which ends by the deadline of the oldest unsettled call. */
  async #submit(inFlight: InFlight, oldest: PendingCall): Promise<RunOutcome> {
    const { router, clock } = this.#parts;
    const { submission, mayBeSlow } = inFlight;
    const startedMs = clock.now();
    const attemptMs = submission.bytes.length > SMALL_ENTRY_BYTES ? Infinity : ATTEMPT_TIMEOUT_MS;
    const timeoutMs = Math.min(attemptMs, deadlineOf(oldest, submission) - startedMs);
    const outcome = await router.submit(submission, { timeoutMs, mayBeSlow });
    const wasSilent = outcome === "unknown" && clock.now() - startedMs >= SLOW_ATTEMPT_MS;
    submission.isRepeat ||= outcome === "unknown";
    inFlight.mayBeSlow ||= wasSilent || submission.wasSlow;
    return outcome;
  }

  /** The batch may be in the log, so its calls cannot return to the queue. */
  async #retryUntilSettled(inFlight: InFlight): Promise<void> {
    const { readiness, clock } = this.#parts;
    for (let oldest = this.#oldestOf(inFlight); oldest; oldest = this.#oldestOf(inFlight)) {
      const leftMs = deadlineOf(oldest, inFlight.submission) - clock.now();
      await pause(clock, Math.min(RETRY_MS, leftMs));
      if (this.#oldestOf(inFlight) === oldest && readiness.isReady)
        await this.#submit(inFlight, oldest);
    }
  }

  /**
   * Rejects the calls in flight that can no longer get a result, and returns the oldest other one.
   */
  #oldestOf({ calls, submission }: InFlight): PendingCall | undefined {
    const { caller, replica, readiness, clock } = this.#parts;
    // A snapshot covered the batch.
    const isLost = replica.lastSequenceOf(caller) >= this.#sequence;
    const errors = new Map<string, ReplicationError>();
    for (const pending of calls) {
      if (pending.isSettled) continue;
      const hasTime = clock.now() < deadlineOf(pending, submission);
      if (!isLost && !readiness.isHopeless && hasTime) return pending;
      const error = errors.getOrInsertComputed(pending.call[0], (action) =>
        this.#errorInFlight(action, isLost),
      );
      this.#fail(pending, error);
    }
    return undefined;
  }

  #errorInFlight(action: string, isLost: boolean): ReplicationError {
    const { version, replica, readiness } = this.#parts;
    if (isLost) {
      const message =
        "the action has run, but this node was catching up and does not have its result";
      return new ReplicationError("outcome-unknown", message);
    }
    // After a migration, no node runs the batches of earlier versions.
    if (replica.version > version) return readiness.unavailable("the action was not applied");
    const reason = readiness.describe();
    return new ReplicationError(
      "outcome-unknown",
      `the action ${describeValue(action)} may or may not be applied: ${reason}`,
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

/** The time for which the call's own action has blocked this node does not count. */
function deadlineOf({ deadlineMs }: PendingCall, { firstRunMs = 0 }: Submission): number {
  return deadlineMs + firstRunMs;
}

function decode(sent: Uint8Array, { call: [name] }: PendingCall): Ending {
  try {
    return {
      threw: false,
      value: unwrap(decodeValue(sent) as SentResult, { kind: "action", name }),
    };
  } catch (value) {
    return { threw: true, value };
  }
}

function endPhase(batch: readonly PendingCall[], phase: keyof WritePhases, runMs?: number): void {
  if (CALLS.hasSubscribers) for (const { timing } of batch) timing?.end(phase, runMs);
}
