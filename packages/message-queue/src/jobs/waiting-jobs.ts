import type { Clock, Random } from "@quorate/runtime";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { delayMsOf, dueAtMsOf, interruptionsOf, isSuspect } from "../core/job-state.ts";
import type { JobState, PartitionKey } from "../core/state.ts";

export interface WaitingJob {
  readonly key: PartitionKey;
  readonly offset: number;
  readonly state: JobState;
}

export type Ranked = WaitingJob & { readonly rank: number };

/** Due jobs that are sorted at a time. */
const MAX_COLLECTED = 20_000;

/** Cancelled jobs are dropped whenever the timed jobs have doubled, and are at least this many. */
const MIN_SWEPT = 1_000;

/** The wall clock has whole milliseconds, so a smaller change of its distance is rounding. */
const CLOCK_ROUNDING_MS = 2;

/** About the number of small messages in a batch. */
const RUN_OFFSETS = 512;

/** Takes a run of offsets from each partition in turn, so that consecutive jobs share their reads. */
export function byLocation(a: WaitingJob, b: WaitingJob): boolean {
  if (a.key === b.key) return a.offset < b.offset;
  const difference = Math.floor(a.offset / RUN_OFFSETS) - Math.floor(b.offset / RUN_OFFSETS);
  return difference === 0 ? a.key < b.key : difference < 0;
}

export function byRank(a: Ranked, b: Ranked): boolean {
  return a.rank === b.rank ? a.offset < b.offset : a.rank < b.rank;
}

/** The leader's index of the jobs that a group has read from a topic, and that no worker or lane holds. */
export class WaitingJobs {
  /** Jobs without a due time, such as those that a worker gave back. */
  readonly ready: MinHeap<WaitingJob> = new MinHeap(byLocation);
  /** The least suspected job comes first. */
  readonly suspects: MinHeap<Ranked> = new MinHeap(byRank);
  /** Ranked by due time on the monotonic clock. */
  readonly #timed = new MinHeap(byRank);
  /** Due jobs in descending order of offsets, so that taking them reads no batch twice. */
  #due: WaitingJob[] = [];
  /** The wall clock minus the monotonic clock. A steady value keeps the order of due times. */
  #wallOffsetMs = Infinity;
  #sweepsAt = MIN_SWEPT;
  readonly #env: { readonly clock: Clock; readonly random: Random };
  readonly #exists: (job: WaitingJob) => boolean;

  constructor(
    env: { readonly clock: Clock; readonly random: Random },
    exists: (job: WaitingJob) => boolean,
  ) {
    this.#env = env;
    this.#exists = exists;
  }

  /** Time until a delayed or retrying job is due, in ms. */
  get nextDueInMs(): number {
    if (this.#due.length > 0) return 0;
    return (this.#timed.peek()?.rank ?? Infinity) - this.#env.clock.now();
  }

  add(job: WaitingJob): void {
    const { state } = job;
    if (isSuspect(state)) {
      // In a fixed order, a job that hangs could always come first and share the blame.
      this.suspects.push({ ...job, rank: interruptionsOf(state) + this.#env.random.next() });
    } else if (dueAtMsOf(state) === 0) this.ready.push(job);
    else this.#timed.push({ ...job, rank: this.#dueTimeOf(state) });
    if (this.#timed.size < this.#sweepsAt) return;
    this.#timed.retain(this.#exists);
    this.#sweepsAt = Math.max(MIN_SWEPT, 2 * this.#timed.size);
  }

  /** The wait is at most the job's delay, because the clock that set its due time may be ahead. */
  #dueTimeOf(state: JobState): number {
    const { clock } = this.#env;
    const nowMs = clock.now();
    const offsetMs = clock.wallTime() - nowMs;
    if (Math.abs(offsetMs - this.#wallOffsetMs) > CLOCK_ROUNDING_MS) this.#wallOffsetMs = offsetMs;
    return Math.min(nowMs + delayMsOf(state), dueAtMsOf(state) - this.#wallOffsetMs);
  }

  takeDue(): WaitingJob | undefined {
    if (this.#due.length === 0) {
      const nowMs = this.#env.clock.now();
      while (this.#due.length < MAX_COLLECTED && (this.#timed.peek()?.rank ?? Infinity) <= nowMs)
        this.#due.push(this.#timed.pop()!);
      this.#due.sort((a, b) => (a.key === b.key ? b.offset - a.offset : a.key < b.key ? 1 : -1));
    }
    return this.#due.pop();
  }
}
