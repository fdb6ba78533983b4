import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import type { Result } from "../broker.ts";
import { attemptsOf, dueAtMsOf, interruptionsOf, NEW_JOB } from "../core/job-state.ts";
import { splitKey } from "../core/state.ts";
import type { FoundJob, JobCounts } from "../jobs/job-lookup.ts";
import { QueueError, validate } from "../queue-error.ts";
import type { LeaderLink } from "./leader-link.ts";
import { requireGroupName } from "./membership.ts";
import { bytes, type Codec, type Message, messageOf, newJobOf } from "./messages.ts";
import { digestsOf } from "./publisher.ts";

/** Options for `Topic.jobs`. */
export interface JobsOptions {
  /** The group of the workers. */
  readonly group: string;
}

/**
 * The ID of a job that is unfinished or within its `deduplicateForMs`, or the place of a message,
 * such as the outcome of `publish`.
 */
export type JobReference = string | { readonly partition: number; readonly offset: number };

/** A job as `Jobs.get` finds it. */
export interface JobInfo<T> extends Message<T> {
  /**
   * A `finished` job has succeeded or become a dead letter. A cancelled job counts as finished too
   * after 2,000 further cancellations in its partition.
   */
  readonly state: "waiting" | "running" | "delayed" | "retrying" | "cancelled" | "finished";
  /**
   * Whether the job became a dead letter. It stays true after that letter is retried, because the
   * retry is a new job. Undefined for a finished job whose result the group no longer knows, for
   * example after a restore or 10,000 further dead letters in its partition.
   */
  readonly deadLettered?: boolean | undefined;
  /**
   * The failed attempts of an unfinished job. Always 0 for a `finished` or `cancelled` job, even if
   * it has failed. A dead letter has the final count in its own `attempts`.
   */
  readonly attempts: number;
  /** How many runs since the last failed attempt ended with the death of their worker. */
  readonly interruptions: number;
  /** When a delayed or retrying job is due, in ms since 1970. */
  readonly dueAtMs: number | undefined;
}

const RULES: OptionRules<JobsOptions> = { group: required(is.string) };
const INDEX = is.integer({ min: 0 });
const REFERENCE: Rule = {
  expected: "a job ID, or an object with a partition and an offset",
  accepts: (value) =>
    typeof value === "string" ||
    ["partition", "offset"].every((name) => INDEX.accepts(Reflect.get(Object(value), name))),
};

/**
 * The jobs of one group in a topic. Get it from `Topic.jobs`. Each call throws `unknown-topic`,
 * `unavailable`, `overloaded`, or `unknown-group` if the group has never had a worker for the topic.
 */
export class Jobs<T> {
  readonly #link: LeaderLink;
  readonly #codec: Codec<T>;
  readonly #scope: { readonly group: string; readonly topic: string };

  constructor(link: LeaderLink, topic: string, codec: Codec<T>, options: JobsOptions) {
    const { group } = validate.options("jobs", options, RULES);
    requireGroupName(group);
    this.#link = link;
    this.#codec = codec;
    this.#scope = { group, topic };
  }

  /**
   * Counts the unfinished jobs by state. If the workers have more than 8 MiB of messages still to
   * read, those beyond it count as waiting, even if they are delayed.
   */
  counts(): Promise<JobCounts> {
    return this.#link.call("countJobs", this.#scope);
  }

  /**
   * Resolves with `undefined` if the job ID is not in use, or the message is missing or replaced.
   *
   * @throws {QueueError} `undecodable`.
   */
  async get(reference: JobReference): Promise<JobInfo<T> | undefined> {
    const found = await this.#find(reference);
    if (!found) return undefined;
    const { key, record, state, job = NEW_JOB } = found;
    return {
      ...messageOf(record, splitKey(key)[1], this.#codec),
      state,
      deadLettered: state === "finished" && found.deadLettered,
      attempts: attemptsOf(job),
      interruptions: interruptionsOf(job),
      dueAtMs: state === "delayed" || state === "retrying" ? dueAtMsOf(job) : undefined,
    };
  }

  /**
   * Cancels a job that is waiting, delayed or retrying, and frees its job ID unless another group
   * has yet to finish it. After `cancelled`, no attempt of the job starts in this group. Any other
   * result means that nothing has changed.
   *
   * @throws {QueueError} `unknown` if the job may have been cancelled; `too-many`.
   */
  async cancel(
    reference: JobReference,
  ): Promise<"cancelled" | "running" | "finished" | "not-found"> {
    const { clock, timeoutMs } = this.#link.options;
    let found = await this.#find(reference);
    const deadlineMs = clock.now() + timeoutMs;
    while (found) {
      const result = await this.#cancel(found);
      if (typeof reference !== "string" || result === "cancelled" || result === "running")
        return result;
      // The job may have been replaced since the lookup.
      const latest = await this.#find(reference);
      if (!latest || (latest.key === found.key && latest.record.offset === found.record.offset))
        return result;
      if (clock.now() >= deadlineMs)
        throw new QueueError(
          "unavailable",
          "the job was replaced before each attempt to cancel it",
        );
      found = latest;
    }
    return "not-found";
  }

  #cancel({ key, record }: FoundJob): Promise<Result<"cancelJob">> {
    const { offset, jobId } = messageOf(record, 0, bytes());
    const digest = jobId === undefined ? undefined : digestsOf([jobId]);
    const { group } = this.#scope;
    return this.#link.call("cancelJob", { group, key, offset, job: newJobOf(record), digest });
  }

  #find(reference: JobReference): Promise<FoundJob | undefined> {
    validate.argument("the job", reference, REFERENCE);
    const address =
      typeof reference === "string"
        ? { digest: digestsOf([reference]) }
        : { location: [reference.partition, reference.offset] as const };
    return this.#link.lookups.run(() => this.#link.call("findJob", { ...this.#scope, ...address }));
  }
}
