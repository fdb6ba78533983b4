import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { encodeBatch, isBatchable } from "../codec/batch.ts";
import type { BatchPermit } from "./batch-permit.ts";
import { atEndOfTurn } from "./end-of-turn.ts";
import { type Write, WriteCall, type WriteDependencies } from "./write-call.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import { rejected, type WriteResult } from "./write-task.ts";

/** A larger write gains little from a batch, and is sent alone. */
const MAX_WRITE_BYTES = 4_096;
/** A full batch is sent immediately. */
const MAX_BATCH_WRITES = 128;
const MAX_BATCH_BYTES = 65_536;
/** With two, the nodes work on one batch while the callers of the other prepare their next. */
const BATCHES_IN_FLIGHT = 2;
/** The most that a batch in flight adds to the latency of the next, as with a distant cluster. */
const MAX_HOLD_MS = 10;
/** A batch has the latest deadline of its writes. No write's own is earlier by more than this. */
const MAX_DEADLINE_SPREAD_MS = 20;

/**
 * Starts the writes of one client in the order of their calls. Small ones that leave together
 * share a log entry, a sequence number and their retries. While two batches are in flight, they wait
 * for the next outcome. A write therefore costs less as the load rises, and a lone one does not wait.
 */
export class WriteBatcher {
  readonly #client: WriteDependencies;
  readonly #permit: BatchPermit;
  readonly #clock: Clock;
  #held: Write[] = [];
  #heldBytes = 0;
  #earliestMs = 0;
  #latestMs = 0;
  /** The batches and small writes without an outcome. */
  #inFlight = 0;
  #isFlushDue = false;
  #timer: Timer | undefined;

  constructor(client: WriteDependencies, permit: BatchPermit, clock: Clock) {
    this.#client = client;
    this.#permit = permit;
    this.#clock = clock;
  }

  start(write: Write): void {
    const { command, deadline, traceHeaders } = write;
    const isSmall = command.length <= MAX_WRITE_BYTES && isBatchable(command);
    if (!isSmall || deadline.signal || traceHeaders) {
      this.flush();
      return new WriteCall(this.#client, write).start();
    }
    const { atMs } = deadline;
    if (Math.max(atMs - this.#earliestMs, this.#latestMs - atMs) > MAX_DEADLINE_SPREAD_MS) {
      this.flush();
    }
    const isFirst = this.#held.push(write) === 1;
    this.#heldBytes += command.length;
    this.#earliestMs = isFirst ? atMs : Math.min(this.#earliestMs, atMs);
    this.#latestMs = isFirst ? atMs : Math.max(this.#latestMs, atMs);
    if (this.#held.length >= MAX_BATCH_WRITES || this.#heldBytes >= MAX_BATCH_BYTES) this.flush();
    else if (isFirst) this.#schedule();
  }

  /** Sends the writes that are waiting. */
  flush(): void {
    const writes = this.#held;
    if (writes.length === 0) return;
    this.#held = [];
    this.#heldBytes = 0;
    this.#timer?.cancel();
    outsideTraces(() => this.#send(writes, this.#latestMs));
  }

  #schedule(): void {
    if (this.#isFlushDue) return;
    if (this.#inFlight >= BATCHES_IN_FLIGHT) {
      this.#timer = this.#clock.setTimer(MAX_HOLD_MS, () => this.flush());
      return;
    }
    this.#isFlushDue = true;
    if (this.#inFlight > 0) atEndOfTurn(this.#clock, this.#flushDue);
    else queueMicrotask(this.#flushDue);
  }

  readonly #flushDue = (): void => {
    this.#isFlushDue = false;
    this.flush();
  };

  #send(writes: readonly Write[], atMs: number): void {
    if (writes.length === 1 || !this.#permit.check()) return this.#sendEach(writes);
    this.#track({
      command: encodeBatch(writes.map(({ command }) => command)),
      deadline: { atMs, signal: undefined },
      settle: (outcome) => this.#distribute(writes, outcome),
      fail: (error) => writes.forEach((write) => write.fail(error)),
    });
  }

  #sendEach(writes: readonly Write[]): void {
    for (const write of writes) this.#track(write);
  }

  #track(write: Write): void {
    this.#inFlight++;
    new WriteCall(this.#client, {
      command: write.command,
      deadline: write.deadline,
      settle: (outcome) => {
        this.#ended();
        write.settle(outcome);
      },
      fail: (error) => {
        this.#ended();
        write.fail(error);
      },
    }).start();
  }

  /** The next writes of the callers that get an outcome now join those that are waiting. */
  #ended(): void {
    this.#inFlight--;
    if (this.#isFlushDue || (this.#inFlight === 0 && this.#held.length === 0)) return;
    this.#isFlushDue = true;
    atEndOfTurn(this.#clock, this.#flushDue);
  }

  #distribute(writes: readonly Write[], outcome: WriteOutcome<WriteResult>): void {
    if (outcome.kind === "committed" && outcome.result.kind === "batch") {
      const { kind, index } = outcome;
      const { results } = outcome.result;
      this.#sendEach(writes.slice(results.length));
      for (const [at, result] of results.entries()) {
        writes[at]!.settle(
          result.kind === "refused" ? rejected(result.code) : { kind, index, result },
        );
      }
      return;
    }
    // These two rejections are about the batch, and may not apply to its writes.
    const reason = outcome.kind === "rejected" && outcome.reason;
    if (reason === "unsupported-version") this.#permit.revoke();
    if (reason === "unsupported-version" || reason === "request-too-large") this.#sendEach(writes);
    else for (const write of writes) write.settle(outcome);
  }
}
