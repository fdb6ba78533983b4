import { SEQUENCES } from "../core/producers.ts";
import { boundOf, encodeBatch, HEADER_BYTES, type NewRecord } from "../core/record-batch.ts";
import { keyOf, type PartitionKey, type TopicState } from "../core/state.ts";
import { NEEDS_KEY } from "../core/topics.ts";
import { LAST_EPOCH } from "../core/transactions.ts";
import { hasCode, QueueError, type QueueErrorCode } from "../queue-error.ts";
import type { LeaderLink } from "./leader-link.ts";
import { partitionFor } from "./messages.ts";

/**
 * - `committed`: it is on the disks of a majority, once.
 * - `rejected`: it is not in the topic, and never will be.
 * - `unknown`: the time was over first. It is there once or not at all, and never behind one that was published later.
 */
export type PublishOutcome =
  | { readonly kind: "committed"; readonly partition: number; readonly offset: number }
  | {
      readonly kind: "rejected" | "unknown";
      readonly reason: QueueErrorCode;
      readonly message: string;
    };

interface Pending {
  readonly record: NewRecord;
  readonly partition: number | undefined;
  readonly bytes: number;
  readonly endMs: number;
  readonly resolve: (outcome: PublishOutcome) => void;
  readonly reject: (error: unknown) => void;
}

/** This producer's way to one partition. */
interface Lane {
  producer: number | undefined;
  epoch: number;
  sequence: number;
}

/** Of the messages of a topic that wait for their outcome; more are `overloaded`. */
const MAX_PENDING_BYTES = 256 * 1_024 * 1_024;
/** A reader of one message decodes as much. */
const BATCH_BYTES = 64 * 1_024;
/** Partitions that are written to at once. */
const MAX_SENDING = 256;
/** New partitions are noticed after so long. */
const REFRESH_MS = 5_000;

/** Sends the messages of a topic in rounds: all that come during one share the batches of the next. */
export class Publisher {
  readonly #link: LeaderLink;
  readonly #name: string;
  readonly #lanes = new Map<PartitionKey, Lane>();
  #known: { readonly topic: TopicState; readonly untilMs: number } | undefined;
  #waiting: Pending[] = [];
  #pendingBytes = 0;
  #turn: number;
  #sending: Promise<void> | undefined;

  constructor(link: LeaderLink, name: string) {
    this.#link = link;
    this.#name = name;
    this.#turn = Math.floor(link.options.random.next() * 2 ** 16);
  }

  publish(record: NewRecord, partition: number | undefined): Promise<PublishOutcome> {
    const { clock, timeoutMs } = this.#link.options;
    const bytes = boundOf(record);
    return new Promise((resolve, reject) => {
      if (this.#pendingBytes > MAX_PENDING_BYTES) {
        return resolve({
          kind: "rejected",
          reason: "overloaded",
          message: `${MAX_PENDING_BYTES} bytes wait already`,
        });
      }
      this.#pendingBytes += bytes;
      this.#waiting.push({
        record,
        partition,
        bytes,
        endMs: clock.now() + timeoutMs,
        resolve,
        reject,
      });
      this.#sending ??= this.#run();
    });
  }

  /** Resolves when all has its outcome. */
  async flush(): Promise<void> {
    await this.#sending;
  }

  /** The topic was changed. */
  forget(): void {
    this.#known = undefined;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const topic = await this.#topic().catch((error: unknown) =>
        this.#fail(this.#waiting.splice(0), error),
      );
      if (!topic) continue;
      const left = this.#byPartition(topic, this.#waiting.splice(0)).entries();
      const send = async (): Promise<void> => {
        for (const [partition, all] of left) {
          for (const batch of inBatches(all, Math.min(BATCH_BYTES, topic.maxMessageBytes)))
            await this.#send(topic, partition, batch);
        }
      };
      await Promise.all(Array.from({ length: Math.min(MAX_SENDING, topic.partitions) }, send));
    }
    this.#sending = undefined;
  }

  async #topic(): Promise<TopicState> {
    const nowMs = this.#link.options.clock.now();
    if (this.#known && nowMs < this.#known.untilMs) return this.#known.topic;
    const timeoutMs = this.#waiting.at(-1)!.endMs - nowMs;
    const topic = await this.#link.call("topic", { name: this.#name }, { timeoutMs });
    this.#known = { topic, untilMs: nowMs + REFRESH_MS };
    return topic;
  }

  #byPartition(
    { partitions, retention }: TopicState,
    all: readonly Pending[],
  ): Map<number, Pending[]> {
    const found = new Map<number, Pending[]>();
    for (const pending of all) {
      const { key } = pending.record;
      if (!key && retention.byKey) {
        this.#fail([pending], new QueueError("invalid-option", NEEDS_KEY));
        continue;
      }
      const partition =
        pending.partition ?? (key ? partitionFor(key, partitions) : this.#turn++ % partitions);
      if (!found.get(partition)?.push(pending)) found.set(partition, [pending]);
    }
    return found;
  }

  async #send(topic: TopicState, partition: number, all: readonly Pending[]): Promise<void> {
    const link = this.#link;
    const key = keyOf(topic.id, partition);
    const lane = this.#lanes.get(key) ?? { producer: undefined, epoch: 0, sequence: 0 };
    this.#lanes.set(key, lane);
    const patience = () => ({ timeoutMs: all.at(-1)!.endMs - link.options.clock.now() });
    try {
      const producer = (lane.producer ??= await link.call("newProducer", {}, patience()));
      const batch = encodeBatch(
        all.map(({ record }) => record),
        { ...lane, producer },
      );
      if (batch.length > topic.maxMessageBytes) {
        throw new QueueError(
          "too-large",
          `"${topic.name}" takes messages of ${topic.maxMessageBytes} bytes, not of ${batch.length}`,
        );
      }
      let offset = await link.call("append", { key, batch }, patience());
      lane.sequence = (lane.sequence + all.length) % SEQUENCES;
      for (const { bytes, resolve } of all) {
        this.#pendingBytes -= bytes;
        resolve({ kind: "committed", partition, offset: offset++ });
      }
    } catch (error) {
      // It may still be on its way: in a new epoch it can neither be taken for the next batch nor come behind that.
      lane.epoch++;
      lane.sequence = 0;
      if (lane.epoch > LAST_EPOCH || hasCode(error, "unknown-topic")) this.#lanes.delete(key);
      this.#fail(all, error);
    }
  }

  /** What the cluster does is an outcome; what the caller has got wrong is thrown. */
  #fail(all: readonly Pending[], error: unknown): void {
    this.forget();
    for (const { bytes, resolve, reject } of all) {
      this.#pendingBytes -= bytes;
      const { code: reason, message } = error as QueueError;
      if (!hasCode(error, "unknown", "unavailable", "closed")) reject(error);
      else resolve({ kind: reason === "unknown" ? reason : "rejected", reason, message });
    }
  }
}

function* inBatches(all: readonly Pending[], maxBytes: number): Generator<readonly Pending[]> {
  for (let from = 0, to = 1; from < all.length; from = to++) {
    let bytes = HEADER_BYTES + all[from]!.bytes;
    while (to < all.length && (bytes += all[to]!.bytes) <= maxBytes) to++;
    yield all.slice(from, to);
  }
}
