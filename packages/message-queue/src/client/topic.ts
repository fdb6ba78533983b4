import { keyOf } from "../core/state.ts";
import { outOfRange } from "../fetch.ts";
import { hasCode, QueueError, requireInteger } from "../queue-error.ts";
import { readPage } from "./claim.ts";
import type { LeaderLink } from "./leader-link.ts";
import { type Codec, type Message, messageOf, type NewMessage, recordOf } from "./messages.ts";
import type { Publisher, PublishOutcome } from "./publisher.ts";
import { type MessageBatch, subscribe, type SubscribeOptions } from "./subscription.ts";
import { type Job, startWorker, type Worker, type WorkOptions } from "./worker.ts";

export interface ReadOptions {
  /** @default all, one after the other */
  readonly partition?: number;
  /** An offset, or the first message whose timestamp is that time or later. @default "earliest" */
  readonly from?: "earliest" | "latest" | number | Date;
  /** Whether it waits for more, in one partition, when it has read what was there. @default false */
  readonly follow?: boolean;
  /** Ends the loop. */
  readonly signal?: AbortSignal;
}

/** The messages of a topic, with values of one type. */
export class Topic<T> {
  readonly name: string;
  readonly #codec: Codec<T>;
  readonly #link: LeaderLink;
  readonly #publisher: Publisher;

  constructor(name: string, codec: Codec<T>, link: LeaderLink, publisher: Publisher) {
    this.name = name;
    this.#codec = codec;
    this.#link = link;
    this.#publisher = publisher;
  }

  /**
   * Stores a message once, whichever nodes fail meanwhile. A partition has them in the order of the calls, also of
   * those that are not awaited; these share their writes to the disk.
   *
   * @throws {QueueError} `unknown-topic`, `too-large`, `invalid-option`.
   */
  async publish(message: NewMessage<T>): Promise<PublishOutcome> {
    requireInteger("partition", message.partition ?? 0, 0);
    const nowMs = Math.floor(this.#link.options.clock.wallTime());
    return this.#publisher.publish(recordOf(message, this.#codec, nowMs), message.partition);
  }

  /**
   * Reads as a member of a group, until the loop is left, the signal aborts, or the queue is closed. Each message comes
   * at least once: what was not committed comes again to whoever has its partition next.
   *
   * @throws {QueueError} `unknown-topic`, `other-protocol`, `undecodable`, `corrupt`, `damaged`.
   */
  subscribe(options: SubscribeOptions): AsyncGenerator<MessageBatch<T>, void> {
    return subscribe(this.#link, this.name, this.#codec, options);
  }

  /**
   * Runs each message as a job, in no fixed order, until one attempt returns or all have thrown. A job that waits
   * holds up no other.
   */
  work(options: WorkOptions, handle: (job: Job<T>) => unknown): Worker {
    return startWorker(this.#link, this.name, this.#codec, options, handle);
  }

  /**
   * Reads without a group, at least all that was acknowledged before the loop began.
   *
   * @throws {QueueError} `out-of-range`, also when retention overtakes it; `unavailable`; and as `subscribe`.
   */
  async *read(options: ReadOptions = {}): AsyncGenerator<Message<T>, void> {
    const link = this.#link;
    const { from = "earliest", follow = false, signal = link.closed } = options;
    const patience = { signal, ...(follow && { timeoutMs: Infinity }) };
    try {
      const { id, offsets } = await link.call("topic", { name: this.name }, patience);
      for (const partition of partitionsFor(options, offsets.length)) {
        const key = keyOf(id, partition);
        const { start, end } = offsets[partition]!;
        let offset = from === "earliest" ? start : from === "latest" ? end : Number(from);
        requireInteger("from", offset, 0);
        if (from instanceof Date) {
          const found = await link.call("findTime", { key, timeMs: offset }, patience);
          offset = Math.min(end, found?.offset ?? end);
        }
        if (offset > end) throw outOfRange(offset, { start, end });
        for (const last = follow ? Infinity : end; offset < last;) {
          const page = await readPage(link, { key, offset }, patience);
          if (page.start > offset) throw outOfRange(offset, page);
          for (const record of page.records) {
            if (record.offset < last && !signal.aborted)
              yield messageOf(record, partition, this.#codec);
          }
          offset = page.next;
        }
      }
    } catch (error) {
      if (!hasCode(error, "closed") || !(follow || options.signal?.aborted)) throw error;
    }
  }
}

function partitionsFor({ partition, from, follow }: ReadOptions, count: number): number[] {
  if (partition !== undefined) {
    requireInteger("partition", partition, 0, count - 1);
    return [partition];
  }
  if (count > 1 && (follow || typeof from === "number")) {
    throw new QueueError(
      "invalid-option",
      "to follow, or to read from an offset, name the partition",
    );
  }
  return Array.from({ length: count }, (_, at) => at);
}
