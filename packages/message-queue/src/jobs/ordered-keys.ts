import { MinHeap } from "@quorate/runtime/min-heap";
import { leaseId } from "../core/job-leases.ts";
import { isBefore, type WaitingJob } from "./waiting-jobs.ts";

interface Turns {
  /** The number of admitted jobs. It exceeds 1 only for the leases of an unordered worker. */
  admitted: number;
  following?: MinHeap<WaitingJob>;
}

/**
 * The leader's index for ordered workers. It admits one job of each key, which keeps its turn
 * through retries and interruptions. The planner sees no other job of that key until it has ended.
 */
export class OrderedKeys {
  /** The jobs that were waiting when the index was created. Their keys have yet to be read. */
  readonly unsorted: MinHeap<WaitingJob> = new MinHeap(isBefore);
  /** By the hash of the key. */
  readonly #turns = new Map<number, Turns>();
  /** By lease ID. */
  readonly #admitted = new Map<string, { readonly job: WaitingJob; readonly keyHash: number }>();

  /** Returns the admitted job with this lease ID. */
  get(id: string): WaitingJob | undefined {
    return this.#admitted.get(id)?.job;
  }

  /** Admits a job, even if another one of its key has been. */
  hold({ key, offset, state }: WaitingJob, keyHash: number): void {
    const turns = this.#turns.get(keyHash) ?? { admitted: 0 };
    turns.admitted++;
    this.#turns.set(keyHash, turns);
    this.#admitted.set(leaseId(key, offset), { job: { key, offset, state }, keyHash });
  }

  /** Admits a job if it is its key's turn, and otherwise keeps it for `release`. */
  admit({ key, offset, state }: WaitingJob, keyHash: number): boolean {
    const turns = this.#turns.get(keyHash);
    if (turns) (turns.following ??= new MinHeap(isBefore)).push({ key, offset, state });
    else this.hold({ key, offset, state }, keyHash);
    return !turns;
  }

  /** Ends the turn of an admitted job. Admits and returns its first follower that `exists`. */
  release(id: string, exists: (job: WaitingJob) => boolean): WaitingJob | undefined {
    const { keyHash } = this.#admitted.get(id)!;
    const turns = this.#turns.get(keyHash)!;
    this.#admitted.delete(id);
    if (--turns.admitted > 0) return undefined;
    let next = turns.following?.pop();
    while (next && !exists(next)) next = turns.following?.pop();
    if (next) this.hold(next, keyHash);
    else this.#turns.delete(keyHash);
    return next;
  }
}
