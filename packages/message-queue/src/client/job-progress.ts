import type { FinishedJobs } from "../core/consumer-group.ts";
import type { JobState, PartitionKey } from "../core/state.ts";
import type { Claim } from "./claim.ts";

/** The new state of a job, or `null` if it is finished. */
export type JobResult = JobState | null;

/** Twice the maximum concurrency. Beyond it the oldest result is dropped, and its job runs again. */
const MAX_LATE_RESULTS = 20_000;

interface LateResult {
  readonly key: PartitionKey;
  readonly offset: number;
  readonly result: JobResult;
}

/**
 * Results that a worker could not commit because it had lost the partition. Successes are sent
 * with the next heartbeat. Every result is also applied if the worker gets the partition back.
 */
export class LateResults {
  readonly #results = new Map<string, LateResult>();
  readonly #unsent = new Set<LateResult>();

  /** Number of successes that the queue has not confirmed. */
  get unsent(): number {
    return this.#unsent.size;
  }

  add(key: PartitionKey, offset: number, result: JobResult): void {
    if (this.take(key, offset) === null) result = null;
    const late = { key, offset, result };
    this.#results.set(`${key}/${offset}`, late);
    if (result === null) this.#unsent.add(late);
    if (this.#results.size <= MAX_LATE_RESULTS) return;
    const [oldest = late] = this.#results.values();
    this.take(oldest.key, oldest.offset);
  }

  /** Removes and returns the result of a job, if there is one. */
  take(key: PartitionKey, offset: number): JobResult | undefined {
    const late = this.#results.get(`${key}/${offset}`);
    if (!late) return undefined;
    this.#results.delete(`${key}/${offset}`);
    this.#unsent.delete(late);
    return late.result;
  }

  /** Passes the unsent successes to `send`. They count as sent once it resolves. */
  async report<T>(send: (finished: FinishedJobs | undefined) => Promise<T>): Promise<T> {
    const unsent = [...this.#unsent];
    const finished = unsent.map(({ key, offset }) => [key, offset] as const);
    const response = await send(finished.length > 0 ? finished : undefined);
    for (const late of unsent) this.#unsent.delete(late);
    return response;
  }
}

/**
 * Commits the position and job states of one partition. One call is in flight at a time, and it
 * carries all changes since the previous one. After a call has failed, no further call is made.
 */
export class JobProgress {
  /** Every message before this offset is finished or has a job state. */
  offset: number;
  /** Resolves when all changes so far are committed. */
  committed: Promise<void> = Promise.resolve();
  readonly #claim: Claim;
  readonly #track: (commit: Promise<void>) => void;
  #pending = new Map<number, JobResult>();
  #inFlight = new Map<number, JobResult>();
  #isScheduled = false;

  /** @param track Called with each commit. It must handle a rejection. */
  constructor(claim: Claim, track: (commit: Promise<void>) => void) {
    this.#claim = claim;
    this.#track = track;
    this.offset = claim.position.offset;
  }

  get pendingChanges(): number {
    return this.#pending.size;
  }

  /** The changes that are not known to be committed. */
  uncommitted(): Map<number, JobResult> {
    return new Map([...this.#inFlight, ...this.#pending]);
  }

  record(offset: number, result: JobResult): void {
    this.#pending.set(offset, result);
    this.scheduleCommit();
  }

  scheduleCommit(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.committed = this.committed.then(async () => {
      this.#inFlight = this.#pending;
      this.#pending = new Map();
      this.#isScheduled = false;
      await this.#claim.advance({ offset: this.offset, jobs: this.#inFlight });
      this.#inFlight = new Map();
    });
    this.#track(this.committed);
  }
}
