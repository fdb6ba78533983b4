import { hash } from "node:crypto";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { DIGEST_BYTES, JOB_FLAGS, MAX_JOB_IDS, type StoredAt } from "../core/job-ids.ts";
import { MAX_REPLACED_RANGES } from "../core/job-owners.ts";
import { isDeferrable, MAX_UNFINISHED_JOBS } from "../core/job-reading.ts";
import { delayMsOf } from "../core/job-state.ts";
import { type AppendedJobs, SEQUENCES, type Skipped, tooLarge } from "../core/producers.ts";
import { boundOf, encodeBatch, HEADER_BYTES, type NewRecord } from "../core/record-batch.ts";
import { keyOf, type PartitionKey, splitKey, type TopicState } from "../core/state.ts";
import { NEEDS_KEY } from "../core/topics.ts";
import { LAST_EPOCH } from "../core/transactions.ts";
import { hasCode, QueueError, type QueueErrorCode } from "../queue-error.ts";
import { predecessorOf } from "./current-job.ts";
import type { LeaderLink } from "./leader-link.ts";
import { type NewMessage, newJobOf, partitionFor } from "./messages.ts";
import type { QueueClientMetrics } from "./metrics.ts";
import { withTraceHeaders } from "./tracing.ts";

/**
 * The result of `publish`:
 * - `committed`: the message is stored once, on the disks of a majority of the nodes.
 * - `rejected`: this call did not store the message, and never will.
 * - `unknown`: the call timed out. The message is stored once or not at all, and never after a
 *   message that was published later. Publishing it again is safe if it has a `jobId`.
 */
export type PublishOutcome =
  | {
      readonly kind: "committed";
      readonly partition: number;
      readonly offset: number;
      /** Set if the job ID was in use. `partition` and `offset` are those of the earlier message. */
      readonly duplicate?: true;
      /** Set if the message has taken the place of a job, which will never run. */
      readonly replaced?: true;
    }
  | {
      readonly kind: "rejected" | "unknown";
      readonly reason: QueueErrorCode;
      readonly message: string;
    };

/** A message that is waiting for its outcome. */
interface Pending {
  record: NewRecord;
  /** Added to `record` once the topic's size limit is known. */
  readonly traceHeaders: TraceHeaders | undefined;
  readonly partition: number | undefined;
  readonly jobId: string | undefined;
  /** The job with the same ID whose handler has published this message. */
  readonly predecessor: StoredAt | null;
  /** The deduplication window, or 0 without a job ID. */
  readonly windowMs: number;
  /** A combination of `JOB_FLAGS`. */
  readonly flags: number;
  /** The delay if it is over a minute, or 0. */
  readonly longDelayMs: number;
  /** 0 for no limit. */
  readonly maxLag: number;
  /** The size without `traceHeaders`, which must not count toward a limit. */
  readonly bytes: number;
  readonly deadlineMs: number;
  readonly resolve: (outcome: PublishOutcome) => void;
  readonly reject: (error: unknown) => void;
  /** Later messages of the same round with the same job ID. They share this message's outcome. */
  duplicates?: Pending[];
}

/** The state of this publisher's idempotent producer for one partition. */
interface Session {
  producer: number | undefined;
  epoch: number;
  sequence: number;
}

/** Total size of a topic's pending messages. Further messages are rejected as `overloaded`. */
const MAX_PENDING_BYTES = 256 * 1_024 * 1_024;
/** Target size of a batch. A reader that wants one message must decode its whole batch. */
const BATCH_BYTES = 64 * 1_024;
/** Partitions that are written to concurrently. */
const MAX_CONCURRENT_PARTITIONS = 256;
/** How long the topic's settings are cached. Added partitions are used after this time. */
const TOPIC_CACHE_MS = 5_000;
const DEFAULT_DEDUPLICATION_MS = 86_400_000;
const NOTHING_SKIPPED: AppendedJobs["skipped"] = new Map();

/** Sends a topic's messages in rounds. Messages that arrive during a round are batched in the next. */
export class Publisher {
  readonly #link: LeaderLink;
  readonly #name: string;
  readonly #sessions = new Map<PartitionKey, Session>();
  #cached: { readonly topic: TopicState; readonly untilMs: number } | undefined;
  #waiting: Pending[] = [];
  #pendingBytes = 0;
  readonly #counts = {
    published: 0,
    publishDuplicates: 0,
    publishRejections: 0,
    publishUnknown: 0,
  };
  /** Counter for the round-robin assignment of messages without a key. */
  #roundRobin: number;
  #sending: Promise<void> | undefined;

  constructor(link: LeaderLink, name: string) {
    this.#link = link;
    this.#name = name;
    this.#roundRobin = Math.floor(link.options.random.next() * 2 ** 16);
  }

  /** Queues `record`, which is the encoded form of the already validated `message`. */
  publish(
    record: NewRecord,
    message: NewMessage<unknown>,
    traceHeaders?: TraceHeaders,
  ): Promise<PublishOutcome> {
    const { clock, timeoutMs } = this.#link.options;
    const { partition, jobId, maxLag = 0 } = message;
    const bytes = boundOf(record);
    if (this.#pendingBytes > MAX_PENDING_BYTES) {
      this.#counts.publishRejections++;
      return Promise.resolve({
        kind: "rejected",
        reason: "overloaded",
        message: `more than ${MAX_PENDING_BYTES} bytes are waiting to be sent to "${this.#name}"; await earlier calls first`,
      });
    }
    const longDelayMs = longDelayMsOf(message, record);
    return new Promise((resolve, reject) => {
      this.#pendingBytes += bytes;
      this.#waiting.push({
        record,
        traceHeaders,
        partition,
        jobId,
        predecessor: jobId === undefined ? null : predecessorOf(this.#name, jobId),
        windowMs: jobId === undefined ? 0 : windowMsOf(message),
        flags: jobId === undefined ? 0 : flagsOf(message, longDelayMs),
        longDelayMs,
        maxLag,
        bytes,
        deadlineMs: clock.now() + timeoutMs,
        resolve,
        reject,
      });
      this.#sending ??= outsideTraces(() => this.#run());
    });
  }

  /** Resolves when every pending message has its outcome. */
  async flush(): Promise<void> {
    await this.#sending;
  }

  metrics(): QueueClientMetrics {
    return { ...this.#counts, publishPendingBytes: this.#pendingBytes };
  }

  /** Discards the cached settings of the topic. */
  invalidateTopic(): void {
    this.#cached = undefined;
  }

  /** Discards what belongs to a deleted topic. Returns whether a new publisher can replace this. */
  forgetTopic(id: string): boolean {
    this.invalidateTopic();
    for (const key of this.#sessions.keys()) {
      if (splitKey(key)[0] === id) this.#sessions.delete(key);
    }
    return this.#sessions.size === 0 && !this.#sending;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const topic = await this.#topic().catch((error: unknown) =>
        this.#fail(this.#waiting.splice(0), error),
      );
      if (!topic) continue;
      const remaining = this.#byPartition(topic, this.#waiting.splice(0));
      const entries = remaining.entries();
      const send = async (): Promise<void> => {
        for (const [partition, messages] of entries) {
          for (const batch of inBatches(messages, Math.min(BATCH_BYTES, topic.maxMessageBytes)))
            await this.#send(topic, partition, batch);
        }
      };
      const senders = Math.min(MAX_CONCURRENT_PARTITIONS, remaining.size);
      await Promise.all(Array.from({ length: senders }, send));
    }
    this.#sending = undefined;
  }

  async #topic(): Promise<TopicState> {
    const nowMs = this.#link.options.clock.now();
    if (this.#cached && nowMs < this.#cached.untilMs) return this.#cached.topic;
    const options = this.#timeLeftFor(this.#waiting);
    const topic = await this.#link.call("topic", { name: this.#name }, options);
    this.#cached = { topic, untilMs: nowMs + TOPIC_CACHE_MS };
    return topic;
  }

  /** Returns the time until the deadline of the newest message. */
  #timeLeftFor(messages: readonly Pending[]): { readonly timeoutMs: number } {
    return { timeoutMs: (messages.at(-1)?.deadlineMs ?? 0) - this.#link.options.clock.now() };
  }

  #byPartition(topic: TopicState, messages: readonly Pending[]): Map<number, Pending[]> {
    const { partitions, retention, maxMessageBytes } = topic;
    const grouped = new Map<number, Pending[]>();
    // Partitions are written concurrently, so a later call with the same ID could otherwise win.
    const firstWithId = new Map<string, Pending>();
    const partitionsById = new Map<string, number>();
    for (const [index, pending] of messages.entries()) {
      const { record, jobId } = pending;
      if (!record.key && retention.byKey) {
        this.#fail([pending], new QueueError("invalid-option", NEEDS_KEY));
        continue;
      }
      const first = jobId === undefined ? undefined : firstWithId.get(jobId);
      if (first && !replaces(pending) && !pending.predecessor) {
        (first.duplicates ??= []).push(pending);
        continue;
      }
      // A replacement without a key is routed by its job ID. Only within one partition does the
      // producer's epoch keep one that has timed out from being stored after the next one.
      const route = record.key ?? (jobId && replaces(pending) ? Buffer.from(jobId) : undefined);
      const partition =
        pending.partition ??
        (route ? partitionFor(route, partitions) : this.#roundRobin++ % partitions);
      if (jobId && first && partitionsById.get(jobId) !== partition) {
        // The job to replace must be stored first, so the remaining messages wait for the next round.
        this.#waiting = [...messages.slice(index), ...this.#waiting];
        break;
      }
      // Duplicates share the outcome of the first message with their ID, so a message that may be
      // rejected as invalid does not count as the first.
      const isValid = partition < partitions && HEADER_BYTES + pending.bytes <= maxMessageBytes;
      if (jobId !== undefined && isValid) {
        firstWithId.set(jobId, pending);
        partitionsById.set(jobId, partition);
      }
      if (pending.traceHeaders) {
        const traced = withTraceHeaders(record, pending.traceHeaders);
        if (HEADER_BYTES + boundOf(traced) <= maxMessageBytes) pending.record = traced;
      }
      const group = grouped.get(partition);
      if (group) group.push(pending);
      else grouped.set(partition, [pending]);
    }
    return grouped;
  }

  async #send(topic: TopicState, partition: number, messages: readonly Pending[]): Promise<void> {
    const key = keyOf(topic.id, partition);
    const session = this.#sessions.getOrInsert(key, { producer: undefined, epoch: 0, sequence: 0 });
    try {
      session.producer ??= await this.#link.call("newProducer", {}, this.#timeLeftFor(messages));
      const records = messages.map(({ record }) => record);
      const batch = encodeBatch(records, { ...session, producer: session.producer });
      if (batch.length > topic.maxMessageBytes)
        throw tooLarge(topic.name, topic.maxMessageBytes, batch.length);
      const appended = await this.#append(key, batch, messages);
      session.sequence = (session.sequence + messages.length) % SEQUENCES;
      this.#acknowledge(messages, partition, appended);
    } catch (error) {
      // The batch may still be in flight. With a new epoch, it can neither be mistaken for the next
      // batch nor be stored after it.
      session.epoch++;
      session.sequence = 0;
      if (session.epoch > LAST_EPOCH || hasCode(error, "unknown-topic")) this.#sessions.delete(key);
      const isBeyondLast = hasCode(error, "unknown-topic") && partition >= topic.partitions;
      this.#fail(messages, isBeyondLast ? unknownPartition(topic, partition) : error);
    }
  }

  /** Uses the commands for jobs only where needed, because they need a later command version. */
  async #append(
    key: PartitionKey,
    batch: Buffer,
    messages: readonly Pending[],
  ): Promise<AppendedJobs> {
    const options = this.#timeLeftFor(messages);
    const isLimited = messages.some(({ maxLag }) => maxLag > 0);
    const hasLongDelay = messages.some(({ longDelayMs }) => longDelayMs > 0);
    if (!isLimited && !hasLongDelay && messages.every(({ jobId }) => jobId === undefined)) {
      const offset = await this.#link.call("append", { key, batch }, options);
      return { offset, skipped: NOTHING_SKIPPED };
    }
    const windowsMs = messages.map(({ windowMs }) => windowMs);
    const request = {
      key,
      batch,
      windowsMs,
      digests: digestsOf(messages.flatMap(({ jobId }) => jobId ?? [])),
      ...(messages.some(({ flags }) => flags !== 0) && {
        flags: messages.map(({ flags }) => flags),
      }),
      ...(hasLongDelay && { longDelaysMs: messages.map(({ longDelayMs }) => longDelayMs) }),
      ...(messages.some(({ predecessor }) => predecessor) && {
        predecessors: messages.map(({ predecessor }) => predecessor),
      }),
    };
    const isReplacing = messages.some(replaces);
    if (!isLimited && !isReplacing) return this.#link.call("appendJobs", request, options);
    const maxLags = messages.map(({ maxLag }) => maxLag);
    const command = isReplacing ? "replaceJobs" : "appendLimitedJobs";
    return this.#link.call(command, { ...request, maxLags }, options);
  }

  #acknowledge(messages: readonly Pending[], partition: number, appended: AppendedJobs): void {
    let { offset } = appended;
    const replacements = new Set(appended.replacements);
    for (const [index, pending] of messages.entries()) {
      const skipped = appended.skipped.get(index);
      if (replacements.has(index)) {
        this.#resolve(pending, { kind: "committed", partition, offset: offset++, replaced: true });
      } else if (!skipped) {
        this.#resolve(pending, { kind: "committed", partition, offset: offset++ });
      } else if (typeof skipped === "string") {
        const message = describeLimit(skipped, this.#name, partition, pending.maxLag);
        this.#resolve(pending, { kind: "rejected", reason: "too-many", message });
      } else {
        const earlier = { partition: skipped[0], offset: skipped[1] };
        this.#resolve(pending, { kind: "committed", ...earlier, duplicate: true });
      }
    }
  }

  #resolve({ bytes, resolve, duplicates }: Pending, outcome: PublishOutcome): void {
    this.#pendingBytes -= bytes;
    if (outcome.kind !== "committed")
      this.#counts[outcome.kind === "unknown" ? "publishUnknown" : "publishRejections"]++;
    else if (outcome.duplicate) this.#counts.publishDuplicates++;
    else this.#counts.published++;
    resolve(outcome);
    if (!duplicates) return;
    for (const duplicate of duplicates) {
      if (outcome.kind === "committed") {
        const { kind, partition, offset } = outcome;
        this.#resolve(duplicate, { kind, partition, offset, duplicate: true });
      } else this.#resolve(duplicate, outcome);
    }
  }

  /** Reports a failure of the cluster as an outcome, and throws for a mistake of the caller. */
  #fail(messages: readonly Pending[], error: unknown): void {
    this.invalidateTopic();
    for (const pending of messages) {
      if (error instanceof QueueError && hasCode(error, "unknown", "unavailable", "closed")) {
        const { code: reason, message } = error;
        const kind = reason === "unknown" ? "unknown" : "rejected";
        this.#resolve(pending, { kind, reason, message });
      } else {
        this.#pendingBytes -= pending.bytes;
        this.#counts.publishRejections++;
        pending.reject(error);
        this.#fail(pending.duplicates ?? [], error);
      }
    }
  }
}

function windowMsOf({ deduplicateForMs, delayMs, replace }: NewMessage<unknown>): number {
  const extraMs = replace ? Math.ceil(delayMs ?? 0) : 0;
  return deduplicateForMs ?? Math.min(DEFAULT_DEDUPLICATION_MS + extraMs, Number.MAX_SAFE_INTEGER);
}

function longDelayMsOf({ delayMs, headers }: NewMessage<unknown>, record: NewRecord): number {
  // Forwarded headers can carry a delay too.
  const job = (delayMs || headers) && newJobOf(record);
  if (!job || !isDeferrable(job)) return 0;
  return Math.min(Math.ceil(delayMsOf(job)), Number.MAX_SAFE_INTEGER);
}

function flagsOf({ replace }: NewMessage<unknown>, longDelayMs: number): number {
  return (replace ? JOB_FLAGS.replaces : 0) | (longDelayMs > 0 ? JOB_FLAGS.longDelay : 0);
}

function describeLimit(
  limit: Extract<Skipped, string>,
  topic: string,
  partition: number,
  maxLag: number,
): string {
  const place = `partition ${partition} of "${topic}"`;
  return {
    full: `topic "${topic}" has ${MAX_JOB_IDS} job IDs in use; wait until jobs finish and their IDs expire, and use a shorter deduplicateForMs`,
    fragmented: `a partition of "${topic}" has ${MAX_REPLACED_RANGES} separate ranges of replaced jobs that a group has not read; start its workers, or delete the group`,
    lagging: `a group of workers has at least ${maxLag} unfinished jobs (maxLag) in ${place}`,
    late: `the job could start late, behind ${MAX_UNFINISHED_JOBS} delayed jobs in ${place}; add partitions, or use one topic for each length of delay`,
  }[limit];
}

function replaces({ flags }: Pending): boolean {
  return (flags & JOB_FLAGS.replaces) !== 0;
}

function unknownPartition({ name, partitions }: TopicState, partition: number): QueueError {
  const message = `topic "${name}" has partitions 0 to ${partitions - 1}, not ${partition}`;
  return new QueueError("unknown-topic", message);
}

/** Returns the concatenated digests of job IDs. */
export function digestsOf(jobIds: readonly string[]): Buffer {
  const digests = jobIds.map((jobId) => hash("sha256", jobId, "hex").slice(0, 2 * DIGEST_BYTES));
  return Buffer.from(digests.join(""), "hex");
}

/** Splits messages into batches of at most `maxBytes`. A larger message gets a batch of its own. */
function* inBatches(messages: readonly Pending[], maxBytes: number): Generator<readonly Pending[]> {
  let batch: Pending[] = [];
  let bytes = HEADER_BYTES;
  for (const pending of messages) {
    const size = pending.traceHeaders ? boundOf(pending.record) : pending.bytes;
    if (batch.length > 0 && bytes + size > maxBytes) {
      yield batch;
      batch = [];
      bytes = HEADER_BYTES;
    }
    batch.push(pending);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
