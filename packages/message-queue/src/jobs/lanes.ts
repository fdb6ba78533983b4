// A lane is a set of jobs that one worker has at a time, and that start in the order of their
// offsets. A job is in the lane of its message key, and in that of its partition if it is pinned,
// which means that its publisher named the partition.
import type { Clock } from "@quorate/runtime";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { leaseId } from "../core/job-leases.ts";
import type { Leases, PartitionKey } from "../core/state.ts";
import type { JobReader } from "./job-reader.ts";
import type { WaitingJob } from "./waiting-jobs.ts";

/** The hash of a message key, or a partition. */
export type Lane = number | PartitionKey;

export interface LaneJob extends WaitingJob {
  /** The key's lane precedes the partition's. */
  readonly lanes: readonly Lane[];
}

/** An idle worker's request for a partition's lane. Its holder gets no further jobs of it. */
interface Claim {
  readonly member: string;
  readonly untilMs: number;
}

/** A claim ends after this time, so that one long job does not stop its partition. */
const CLAIM_MS = 60_000;

/** All lanes share this total order, so no two jobs can wait for each other. */
function isBefore(a: WaitingJob, b: WaitingJob): boolean {
  return a.offset === b.offset ? a.key < b.key : a.offset < b.offset;
}

/** The leader's index of the worker that holds each lane, and of the jobs that wait for lanes. */
export class Lanes {
  readonly #workers: ReadonlyMap<string, Leases>;
  readonly #reader: JobReader;
  readonly #clock: Clock;
  /** A job is listed in each of its lanes. No heap is empty. */
  readonly #blocked = new Map<Lane, MinHeap<LaneJob>>();
  /**
   * The number of blocked jobs by lane, in round-robin order. A job counts only in its last lane,
   * so that a pinned backlog has one entry for its partition instead of one for each key.
   */
  readonly #turns = new Map<Lane, number>();
  /** An expired claim stays until its lane is free, which prevents another one. */
  readonly #claims = new Map<Lane, Claim>();
  /** Computed when a round needs it. */
  #holders: Map<Lane, string> | undefined;
  /** The IDs of the leases on pinned jobs. A lease records only the hash of the key. */
  #pinned = new Set<string>();
  /** The partitions for which `#pinned` includes the leases that are older than this index. */
  readonly #loaded = new Set<PartitionKey>();

  constructor(workers: ReadonlyMap<string, Leases>, reader: JobReader, clock: Clock) {
    this.#clock = clock;
    this.#workers = workers;
    this.#reader = reader;
  }

  /** The lanes through which all blocked jobs are found, in the order of their turns. */
  get blocked(): ReadonlyMap<Lane, unknown> {
    return this.#turns;
  }

  /** Finds the holder of a partition's lane. Must precede all other calls for a pinned job. */
  async load(partition: PartitionKey): Promise<void> {
    if (this.#loaded.has(partition)) return;
    this.#loaded.add(partition);
    for (const [member, { held }] of this.#workers) {
      for (const [id, [key, offset]] of Array.from(held)) {
        if (key !== partition || !(await this.#reader.recordAt(key, offset))?.isPinned) continue;
        this.#pinned.add(id);
        this.#holders?.set(key, member);
      }
    }
  }

  /** Called when the leases have changed. */
  nextRound(): void {
    this.#holders = undefined;
  }

  /** Whether no other worker holds or claims one of the job's lanes. */
  mayHold(member: string, { lanes }: LaneJob): boolean {
    return lanes.every(
      (lane) =>
        (this.#currentHolders().get(lane) ?? member) === member &&
        (this.#claimant(lane) ?? member) === member,
    );
  }

  /**
   * Call it after each grant. Under a backlog, a lane's holder gets its next job before the last one
   * has finished, so a worker with free slots must claim a partition to ever get one.
   */
  rebalance(member: string, hasFreeSlots: boolean): void {
    for (const [lane, claim] of this.#claims) {
      if (claim.member !== member) continue;
      const isOver = (this.#currentHolders().get(lane) ?? member) === member;
      if (isOver || !hasFreeSlots) this.#claims.delete(lane);
    }
    const lane = hasFreeSlots ? this.claimable(member) : undefined;
    if (lane !== undefined)
      this.#claims.set(lane, { member, untilMs: this.#clock.now() + CLAIM_MS });
  }

  /**
   * Returns a partition with blocked jobs whose holder has at least two partitions more than this
   * worker. A claimed partition counts for its claimant, and a worker has one claim at a time.
   */
  claimable(member: string): Lane | undefined {
    if (this.#turns.size === 0 || this.#loaded.size === 0) return undefined;
    const holders = this.#currentHolders();
    const counts = new Map<string | undefined, number>();
    for (const lane of this.#loaded) {
      const claimant = this.#claimant(lane);
      if (claimant === member) return undefined;
      const owner = claimant ?? holders.get(lane);
      if (owner !== undefined) counts.set(owner, (counts.get(owner) ?? 0) + 1);
    }
    const least = (counts.get(member) ?? 0) + 2;
    return [...this.#loaded].find(
      (lane) =>
        this.#turns.has(lane) &&
        !this.#claims.has(lane) &&
        (counts.get(holders.get(lane)) ?? 0) >= least,
    );
  }

  hold(member: string, { key, offset, lanes }: LaneJob): void {
    for (const lane of lanes) this.#currentHolders().set(lane, member);
    if (lanes.includes(key)) this.#pinned.add(leaseId(key, offset));
  }

  /** Whether the worker may get the job without overtaking a blocked one. */
  isFree(member: string, job: LaneJob): boolean {
    return !job.lanes.some((lane) => this.#blocked.has(lane)) && this.mayHold(member, job);
  }

  block({ key, offset, state, lanes }: LaneJob): void {
    const job = { key, offset, state, lanes };
    for (const lane of lanes) {
      this.#blocked.getOrInsertComputed(lane, () => new MinHeap<LaneJob>(isBefore)).push(job);
    }
    const turn = lanes.at(-1)!;
    this.#turns.set(turn, (this.#turns.get(turn) ?? 0) + 1);
  }

  /** Returns a lane's first blocked job, if it is first in all its lanes and the worker may get it. */
  peek(member: string, lane: Lane): LaneJob | undefined {
    const job = this.#blocked.get(lane)?.peek();
    const isFirst = job?.lanes.every((each) => !isBefore(this.#blocked.get(each)!.peek()!, job));
    return job && isFirst && this.mayHold(member, job) ? job : undefined;
  }

  /** Removes and returns the result of `peek`. The next turn of its lane comes after all others. */
  take(member: string, lane: Lane): LaneJob | undefined {
    const job = this.peek(member, lane);
    if (!job) return undefined;
    for (const each of job.lanes) {
      const jobs = this.#blocked.get(each)!;
      jobs.pop();
      if (jobs.size === 0) this.#blocked.delete(each);
    }
    const turn = job.lanes.at(-1)!;
    const remaining = this.#turns.get(turn)! - 1;
    this.#turns.delete(turn);
    if (remaining > 0) this.#turns.set(turn, remaining);
    return job;
  }

  #claimant(lane: Lane): string | undefined {
    const claim = this.#claims.get(lane);
    return claim && this.#clock.now() < claim.untilMs ? claim.member : undefined;
  }

  #currentHolders(): Map<Lane, string> {
    if (this.#holders) return this.#holders;
    const holders = new Map<Lane, string>();
    const stillPinned = new Set<string>();
    for (const [member, { held }] of this.#workers) {
      for (const [id, [key, , keyHash]] of held) {
        holders.set(keyHash, member);
        if (!this.#pinned.has(id)) continue;
        holders.set(key, member);
        stillPinned.add(id);
      }
    }
    this.#pinned = stillPinned;
    return (this.#holders = holders);
  }
}
