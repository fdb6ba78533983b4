import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { types } from "node:util";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { keyOf } from "../core/state.ts";
import { outOfRange } from "../fetch.ts";
import { hasCode, QueueError, validate } from "../queue-error.ts";
import { readPage } from "./claim.ts";
import { type DeadLetterOptions, DeadLetters } from "./dead-letters.ts";
import { Jobs, type JobsOptions } from "./jobs.ts";
import type { LeaderLink } from "./leader-link.ts";
import { type Codec, type Message, messageOf, type NewMessage, recordOf } from "./messages.ts";
import type { Publisher, PublishOutcome } from "./publisher.ts";
import { type MessageBatch, subscribe, type SubscribeOptions } from "./subscription.ts";
import { PUBLISH, tracePublish } from "./tracing.ts";
import { type Job, type Worker, startWorker, type WorkOptions } from "./worker.ts";

/** Options for `Topic.read`. */
export interface ReadOptions {
  /**
   * The partition to read. In a topic with several, it is required to follow or to start at an offset.
   *
   * @default all partitions, one after the other
   */
  readonly partition?: number;
  /**
   * Where to start. A number is an offset, and a `Date` selects the first message with that
   * timestamp or a later one. @default "earliest"
   */
  readonly from?: "earliest" | "latest" | number | Date;
  /** Waits for new messages at the end. Works on one partition only. @default false */
  readonly follow?: boolean;
  /** Stops the loop without an error. */
  readonly signal?: AbortSignal;
}

const READ_RULES: OptionRules<ReadOptions> = {
  partition: is.integer({ min: 0 }),
  from: {
    expected: '"earliest", "latest", an offset or a valid Date after 1970',
    accepts: (value) => value === "earliest" || value === "latest" || isOffsetOrTime(value),
  },
  follow: is.boolean,
  signal: is.abortSignal,
};

/**
 * A topic whose values have one type. Get one from `QueueClient.topic`. `Input`, the type that
 * `publish` takes, differs from `T` only with a schema that has transforms or defaults.
 */
export class Topic<T, Input = T> {
  readonly name: string;
  readonly #codec: Codec<T>;
  readonly #link: LeaderLink;
  readonly #publisher: () => Publisher;

  constructor(name: string, codec: Codec<T>, link: LeaderLink, publisher: () => Publisher) {
    this.name = name;
    this.#codec = codec;
    this.#link = link;
    this.#publisher = publisher;
  }

  /**
   * Stores a message once, even if nodes fail during the call. Within a partition, messages are
   * stored in the order of the calls. Calls that are not awaited are batched and share disk syncs.
   *
   * @throws {QueueError} `unknown-topic`, `too-large`, `invalid-option`.
   */
  publish(message: NewMessage<Input>): Promise<PublishOutcome>;
  async publish(message: NewMessage<Input>, misplaced?: unknown): Promise<PublishOutcome> {
    // Other job queues take options here. Ignoring them would drop a delay or a job ID.
    if (typeof misplaced === "object" && Object.keys(misplaced ?? {}).length > 0) {
      const problem = "publish takes one argument, such as { value, delayMs, jobId }";
      throw new QueueError("invalid-option", problem);
    }
    return PUBLISH.hasSubscribers ? this.#publishTraced(message) : this.#publish(message);
  }

  #publishTraced(message: NewMessage<Input>): Promise<PublishOutcome> {
    return tracePublish(this.name, message, (headers) => this.#publish(message, headers));
  }

  #publish(message: NewMessage<Input>, traceHeaders?: TraceHeaders): Promise<PublishOutcome> {
    const nowMs = Math.floor(this.#link.options.clock.wallTime());
    const record = recordOf<unknown>(message, this.#codec, nowMs);
    return this.#publisher().publish(record, message, traceHeaders);
  }

  /**
   * Reads as a member of a group until the loop exits, the signal aborts or the queue is closed.
   * Delivery is at least once: the partition's next owner receives uncommitted messages again.
   *
   * @throws {QueueError} `unknown-topic`, `other-protocol`, `undecodable`, `corrupt`, `damaged`.
   */
  subscribe(options: SubscribeOptions): AsyncGenerator<MessageBatch<T>, void> {
    return subscribe(this.#link, this.name, this.#codec, options);
  }

  /**
   * Runs each message as a job until an attempt succeeds, or dead-letters it after the last attempt.
   * The jobs of one `key` run one at a time and in order, unless `ordered` is false. Jobs with the
   * same explicit `partition` go to one worker at a time, where they may overlap. Others run in no
   * fixed order, and a delayed job does not block any.
   */
  work(options: WorkOptions, handle: (job: Job<T>) => unknown): Worker {
    return startWorker(this.#link, this.name, this.#codec, options, handle);
  }

  /**
   * Returns an object that counts, finds and cancels a group's jobs. Sends no request.
   *
   * @throws {QueueError} `invalid-option`, `invalid-name`.
   */
  jobs(options: JobsOptions): Jobs<T> {
    return new Jobs(this.#link, this.name, this.#codec, options);
  }

  /**
   * Returns an object that lists, retries and discards this topic's dead letters. Sends no request.
   *
   * @throws {QueueError} `invalid-option`, `invalid-name`.
   */
  deadLetters(options?: DeadLetterOptions): DeadLetters<T> {
    return new DeadLetters(this.#link, this.name, this.#codec, options);
  }

  /**
   * Reads without a group. Includes every message that was acknowledged before the loop started.
   *
   * @throws {QueueError} `out-of-range`, also if retention removes messages before they are read;
   * `invalid-option`, `unavailable`, `unknown-topic`, `undecodable`, `corrupt`, `damaged`.
   */
  async *read(options: ReadOptions = {}): AsyncGenerator<Message<T>, void> {
    const link = this.#link;
    const checked = validate.options("read", options, READ_RULES);
    const { from = "earliest", follow = false, signal = link.closed } = checked;
    const callOptions = { signal, ...(follow && { timeoutMs: Infinity }) };
    try {
      const { id, offsets } = await link.call("topic", { name: this.name }, callOptions);
      for (const [partition, { start, end }] of selectPartitions(checked, offsets)) {
        const key = keyOf(id, partition);
        let offset = from === "earliest" ? start : from === "latest" ? end : Number(from);
        if (types.isDate(from)) {
          const found = await link.call("findTime", { key, timeMs: offset }, callOptions);
          offset = Math.min(end, found?.offset ?? end);
        }
        if (offset > end) throw outOfRange(offset, { start, end });
        const stopOffset = follow ? Infinity : end;
        while (offset < stopOffset) {
          const page = await readPage(link, { key, offset }, callOptions);
          if (page.start > offset) throw outOfRange(offset, page);
          for (const record of page.records) {
            // Closing the queue must not make an incomplete read look complete.
            if (signal.aborted) throw new QueueError("closed", "the queue is closed");
            if (record.offset < stopOffset) yield messageOf(record, partition, this.#codec);
          }
          offset = page.next;
        }
      }
    } catch (error) {
      if (!hasCode(error, "closed") || !(follow || checked.signal?.aborted)) throw error;
    }
  }
}

/** Also accepts an offset as a bigint or a string of digits, which is how Kafka clients give it. */
function isOffsetOrTime(value: unknown): boolean {
  const isNumeric =
    typeof value === "number" ||
    typeof value === "bigint" ||
    (typeof value === "string" && /^\d+$/.test(value)) ||
    types.isDate(value);
  return isNumeric && Number.isSafeInteger(Number(value)) && Number(value) >= 0;
}

/** Returns the index and the offsets of each partition to read. */
function selectPartitions<Offsets>(
  { partition, from = "earliest", follow }: ReadOptions,
  offsets: readonly Offsets[],
): (readonly [number, Offsets])[] {
  const all = [...offsets.entries()];
  if (partition !== undefined) {
    validate.argument("partition", partition, is.integer({ min: 0, max: all.length - 1 }));
    return all.slice(partition, partition + 1);
  }
  const isOffset = from !== "earliest" && from !== "latest" && !types.isDate(from);
  if (all.length > 1 && (follow || isOffset)) {
    throw new QueueError(
      "invalid-option",
      `the topic has ${all.length} partitions, so set partition to follow it or to read from an offset`,
    );
  }
  return all;
}
