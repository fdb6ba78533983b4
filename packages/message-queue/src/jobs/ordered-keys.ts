import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { leaseId } from "../core/job-leases.ts";
import type { PartitionKey } from "../core/state.ts";
import { byLocation, byRank, type Ranked, type WaitingJob } from "./waiting-jobs.ts";

interface Turns {
  /** The number of admitted jobs. It exceeds 1 only for the leases of an unordered worker. */
  admitted: number;
  /** Ranked by their arrival. */
  following?: MinHeap<Ranked>;
}

/**
 * The leader's index for ordered workers. It admits one job of each key, which keeps its turn
 * through retries and interruptions. The planner sees no other job of that key until it has ended.
 */
export class OrderedKeys {
  /** The jobs that were waiting when the index was created, and whose keys have yet to be read. */
  readonly unexamined: MinHeap<WaitingJob> = new MinHeap(byLocation);
  /** By the hash of the key. */
  readonly #turns = new Map<number, Turns>();
  /** By lease ID. */
  readonly #admitted = new Map<string, { readonly job: WaitingJob; readonly keyHash: number }>();
  /**
   * Delayed jobs that are due but have not joined the queue of their message key, by partition.
   * Ranked by due time. No heap is empty.
   */
  readonly #overdue = new Map<PartitionKey, MinHeap<Ranked & { readonly keyHash: number }>>();
  readonly #exists: (job: WaitingJob) => boolean;
  #arrivals = 0;

  constructor(exists: (job: WaitingJob) => boolean) {
    this.#exists = exists;
  }

  /** The partitions that have jobs for `admitOverdue`. */
  get withOverdue(): readonly PartitionKey[] {
    return [...this.#overdue.keys()];
  }

  /** Returns the admitted job with this lease ID. */
  get(id: string): WaitingJob | undefined {
    return this.#admitted.get(id)?.job;
  }

  /** Admits a job, even if another one of its key has been. */
  hold({ key, offset, state }: WaitingJob, keyHash: number): void {
    this.#turns.getOrInsert(keyHash, { admitted: 0 }).admitted++;
    this.#admitted.set(leaseId(key, offset), { job: { key, offset, state }, keyHash });
  }

  /** Admits a job if it is its key's turn, and otherwise keeps it for `release`. */
  admit({ key, offset, state }: WaitingJob, keyHash: number): boolean {
    const turns = this.#turns.get(keyHash);
    const rank = this.#arrivals++;
    if (turns) (turns.following ??= new MinHeap(byRank)).push({ key, offset, state, rank });
    else this.hold({ key, offset, state }, keyHash);
    return !turns;
  }

  /** Keeps a delayed job until the messages that were published before its due time have arrived. */
  addOverdue({ key, offset, state }: WaitingJob, keyHash: number, dueAtMs: number): void {
    const jobs = this.#overdue.getOrInsertComputed(
      key,
      () => new MinHeap<Ranked & { keyHash: number }>(byRank),
    );
    jobs.push({ key, offset, state, keyHash, rank: dueAtMs });
  }

  /** Lets the delayed jobs that were due by `timeMs` arrive, and returns those that are admitted. */
  admitOverdue(key: PartitionKey, timeMs: number): WaitingJob[] {
    const jobs = this.#overdue.get(key);
    const admitted: WaitingJob[] = [];
    for (let job; (job = jobs?.peek()) && job.rank <= timeMs; jobs?.pop())
      if (this.#exists(job) && this.admit(job, job.keyHash)) admitted.push(job);
    if (jobs?.size === 0) this.#overdue.delete(key);
    return admitted;
  }

  /** Ends the turn of an admitted job. Admits and returns the next job of its key. */
  release(id: string): WaitingJob | undefined {
    const { keyHash } = this.#admitted.get(id)!;
    const turns = this.#turns.get(keyHash)!;
    this.#admitted.delete(id);
    if (--turns.admitted > 0) return undefined;
    let next = turns.following?.pop();
    while (next && !this.#exists(next)) next = turns.following?.pop();
    if (next) this.hold(next, keyHash);
    else this.#turns.delete(keyHash);
    return next;
  }
}
