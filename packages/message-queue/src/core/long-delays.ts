// A group at its limit of unfinished jobs reads those with a long delay in the order of their
// offsets. Such a job therefore starts late if that many earlier jobs are due after it. To reject
// it instead, a partition summarizes the due times of its jobs in runs of consecutive ones.
import { isDeferrable, LONG_DELAY_MS, MAX_UNFINISHED_JOBS } from "./job-reading.ts";
import { dueAtMsOf } from "./job-state.ts";
import { largestJobLag, unreadOf } from "./positions.ts";
import { type DelayRun, type PartitionKey, partitionOf, type QueueState } from "./state.ts";
import { hasJobsIn } from "./worker-groups.ts";

/** One distant job makes this many count as distant. */
const JOBS_PER_RUN = 1_000;

/** The jobs with a long delay in one partition. Valid for one command. */
export class LongDelays {
  readonly #runs: DelayRun[];
  /** The most unfinished jobs that a group has. The runs also count cancelled and replaced ones. */
  #backlog: number;

  constructor(state: QueueState, key: PartitionKey, nowMs: number) {
    const partition = partitionOf(state, key);
    const groups = [...state.groups.values()].filter((group) => hasJobsIn(state, group, key));
    const stored = partition.delayRuns;
    this.#runs = partition.delayRuns = stored?.filter(([, dueAtMs]) => dueAtMs > nowMs) ?? [];
    this.#backlog = groups.length > 0 ? largestJobLag(state, key) : unreadOf(partition, undefined);
    if (stored) return;
    // A job from an earlier version or a backup is known only if a group has read it.
    const read = groups.flatMap(({ positions }) => positions.get(key)?.jobs ?? []);
    for (const job of read.toSorted((a, b) => b.size - a.size)[0]?.values() ?? [])
      if (isDeferrable(job)) this.#record(dueAtMsOf(job));
  }

  /** Tolerates `LONG_DELAY_MS`, so that jobs for the same time do not reject each other. */
  wouldStartLate(dueAtMs: number): boolean {
    if (this.#backlog < MAX_UNFINISHED_JOBS) return false;
    let later = 0;
    for (const [count, latestMs] of this.#runs)
      if (latestMs > dueAtMs + LONG_DELAY_MS) later += count;
    return later >= MAX_UNFINISHED_JOBS;
  }

  add(dueAtMs: number): void {
    this.#backlog++;
    this.#record(dueAtMs);
  }

  #record(dueAtMs: number): void {
    const isOpen = (this.#runs.at(-1)?.[0] ?? JOBS_PER_RUN) < JOBS_PER_RUN;
    const [count, latestMs] = isOpen ? this.#runs.pop()! : [0, dueAtMs];
    this.#runs.push([count + 1, Math.max(latestMs, dueAtMs)]);
  }
}
