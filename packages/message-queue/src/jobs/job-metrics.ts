import type { MetricTable, MetricWriter } from "@quorate/runtime/metrics/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Broker } from "../broker.ts";
import { hasCode } from "../queue-error.ts";
import type { Census, Scope } from "./census.ts";
import { DeadLetterCounter } from "./dead-letter-counter.ts";
import { countJobs, type JobCounts } from "./job-lookup.ts";

/** Pairs of a topic and a group that are counted. The rest are reported only as a number. */
const MAX_COUNTED_GROUPS = 500;
/** Older counts are not reported. It exceeds the usual intervals between scrapes. */
const MAX_AGE_MS = 300_000;
/** A count is followed by a pause of this many times its duration, which bounds its load. */
const PAUSE_FACTOR = 10;
const STATES = ["waiting", "running", "delayed", "retrying"] as const;

const JOBS: MetricTable<{ jobs: number }> = {
  jobs: ["gauge", "Unfinished jobs of a group, by state. Only the leader reports them."],
};
const OLDEST: MetricTable<Pick<JobCounts, "oldestWaitingMs">> = {
  oldestWaitingMs: ["gauge", "Time for which the oldest waiting job has been due."],
};
const DEAD: MetricTable<{ deadLetters: number }> = {
  deadLetters: ["gauge", "Dead letters of a topic's jobs that were neither retried nor discarded."],
};
const COUNTING: MetricTable<{ jobsAgeMs: number; uncountedGroups: number }> = {
  jobsAgeMs: ["gauge", "Time since the jobs were counted."],
  uncountedGroups: ["gauge", "Pairs of a topic and a group beyond the limit of the job counts."],
};

/**
 * Reports the job counts of the whole queue. Only the leader does, so a sum over all nodes is
 * correct. Counting reads from files and `metrics()` is synchronous, so each scrape gets the counts
 * that the previous one started. A node that is not scraped counts nothing.
 */
export class JobMetrics {
  readonly #broker: Broker;
  readonly #deadLetters: DeadLetterCounter;
  #census: Census | undefined;
  /** Infinity while a count is in progress. */
  #nextCountAtMs = -Infinity;

  constructor(broker: Broker) {
    this.#broker = broker;
    this.#deadLetters = new DeadLetterCounter(broker);
  }

  /** Returns the last counts, and starts the next count if it is due. */
  latest(): Census | undefined {
    const { leads, env } = this.#broker;
    if (!leads) return (this.#census = undefined);
    const nowMs = env.clock.now();
    if (nowMs >= this.#nextCountAtMs) void outsideTraces(() => this.#refresh());
    return this.#census && nowMs - this.#census.atMs <= MAX_AGE_MS ? this.#census : undefined;
  }

  write(writer: MetricWriter): void {
    const census = this.latest();
    if (!census) return;
    const { atMs, groups, uncountedGroups } = census;
    const jobsAgeMs = this.#broker.env.clock.now() - atMs;
    writer.table("quorate_queue", COUNTING, { jobsAgeMs, uncountedGroups });
    for (const [scope, counts] of groups) {
      for (const each of STATES)
        writer.table("quorate_queue", JOBS, { jobs: counts[each] }, { ...scope, state: each });
      writer.table("quorate_queue", OLDEST, counts, { ...scope });
    }
    for (const topic of new Set(groups.map(([scope]) => scope.topic))) {
      const deadLetters = census.deadLetters.get(topic)?.count ?? 0;
      writer.table("quorate_queue", DEAD, { deadLetters }, { topic });
    }
  }

  async #refresh(): Promise<void> {
    const { clock } = this.#broker.env;
    const atMs = clock.now();
    this.#nextCountAtMs = Infinity;
    // A count fails if the node has lost its majority or cannot read a file. `explain` reports
    // both.
    this.#census = await this.#count(atMs).catch(() => undefined);
    const tookMs = clock.now() - atMs;
    // The pause is capped so that the counts are renewed before they expire. A failed count gets
    // none, because it may have spent its time waiting for a timeout, which is no load.
    const pauseMs = this.#census ? Math.min(PAUSE_FACTOR * tookMs, MAX_AGE_MS / 2) : 0;
    this.#nextCountAtMs = clock.now() + pauseMs;
  }

  async #count(atMs: number): Promise<Census> {
    const state = await this.#broker.current();
    const scopes = [...state.groups].flatMap(([group, { dispatches }]) =>
      [...(dispatches?.keys() ?? [])]
        .filter((topic) => state.topics.has(topic))
        .map((topic) => ({ topic, group })),
    );
    const groups: (readonly [Scope, JobCounts])[] = [];
    for (const scope of scopes.slice(0, MAX_COUNTED_GROUPS)) {
      try {
        groups.push([scope, await countJobs(this.#broker, scope)]);
      } catch (error) {
        if (!hasCode(error, "unknown-topic", "unknown-group")) throw error;
      }
    }
    const uncountedGroups = Math.max(0, scopes.length - MAX_COUNTED_GROUPS);
    const deadLetters = groups.length > 0 ? await this.#deadLetters.count() : new Map();
    return { atMs, groups, uncountedGroups, deadLetters };
  }
}
