import type { SourceContext } from "../../graph/connector.ts";
import type { KafkaClient } from "./kafka-client.ts";
import type { BrokerAddress } from "./kafka-options.ts";
import type { KafkaSourceOptions } from "./kafka-source.ts";
import { committedOffset, EARLIEST, LATEST, offsetAt, type TopicPartition } from "./offsets.ts";
import type { PartitionCursor } from "./partition-reader.ts";

type Options = Pick<
  KafkaSourceOptions<unknown, BrokerAddress>,
  "topics" | "partitions" | "from" | "group" | "until" | "isolation"
>;

type Context = Pick<SourceContext, "positions" | "storeIds" | "subtask" | "subtasks">;

/** A task of `runOnKafka` reads the partitions whose number modulo `tasks` is its own. */
export interface TaskShare {
  readonly task: number;
  readonly tasks: number;
}

/**
 * Discovers the partitions that one subtask reads. The assignment depends only on the topic and the
 * partition number, so subtasks that check at different times agree.
 */
export class OwnPartitions {
  readonly #client: KafkaClient;
  readonly #options: Options;
  readonly #context: Context;
  readonly #share: TaskShare;
  readonly #found = new Set<string>();
  /** Each topic's number of partitions when the pipeline first started. */
  readonly #initialCounts = new Map<string, number>();

  constructor(
    client: KafkaClient,
    options: Options,
    context: Context,
    share: TaskShare = { task: 0, tasks: 1 },
  ) {
    this.#share = share;
    this.#client = client;
    this.#options = options;
    this.#context = context;
  }

  /** Stored in the checkpoint, to distinguish added partitions from the original ones. */
  get initialCounts(): ReadonlyMap<string, number> {
    return this.#initialCounts;
  }

  /** Returns a cursor for each partition not returned before, at its checkpoint or at `from`. */
  async discover(): Promise<readonly PartitionCursor[]> {
    const own: TopicPartition[] = [];
    for (const [at, topic] of this.#options.topics.entries()) {
      for (const [number, partition] of (await this.#partitionsOf(topic)).entries()) {
        const split = { topic, partition };
        if ((at + number) % this.#context.subtasks !== this.#context.subtask) continue;
        if (partition % this.#share.tasks !== this.#share.task) continue;
        if (!this.#found.has(splitName(split))) own.push(split);
      }
    }
    const cursors = await Promise.all(own.map((split) => this.#cursor(split)));
    for (const split of own) this.#found.add(splitName(split));
    return cursors;
  }

  async #partitionsOf(topic: string): Promise<readonly number[]> {
    const { partitions } = this.#options;
    const count = await this.#client.partitionCount(topic, "fresh");
    const stored = this.#context.positions.get(topic) as number | undefined;
    this.#initialCounts.getOrInsert(topic, stored ?? count);
    return partitions ?? Array.from({ length: count }, (_, partition) => partition);
  }

  async #cursor(split: TopicPartition): Promise<PartitionCursor> {
    const known = this.#context.positions.get(splitName(split)) as number | undefined;
    const currentId = await this.#client.topicId(split.topic);
    const topicId = this.#context.storeIds?.get(splitName(split)) ?? currentId;
    const cursor = { ...split, topicId, offset: BigInt(known ?? (await this.#startOf(split))) };
    if (this.#options.until !== "end") return cursor;
    const endOffset = await this.#offsetAt(split, LATEST);
    // Offsets after `endOffset` exist if they are in open transactions.
    const isPastEnd =
      known !== undefined &&
      known > endOffset &&
      known > (await offsetAt(this.#client, split, LATEST, false));
    return { ...cursor, endOffset, isLost: isPastEnd || topicId !== currentId };
  }

  async #startOf(split: TopicPartition): Promise<number> {
    const { from = "earliest", group } = this.#options;
    if (typeof from === "object") return this.#offsetAt(split, from.timeMs);
    const committed =
      from === "committed"
        ? await committedOffset(this.#client, group as string, split)
        : undefined;
    if (committed) return committed.offset;
    const isNew = split.partition >= (this.#initialCounts.get(split.topic) ?? 0);
    return this.#offsetAt(split, from === "latest" && !isNew ? LATEST : EARLIEST);
  }

  /** Looks up an offset at this source's isolation level. */
  #offsetAt(split: TopicPartition, timeMs: number): Promise<number> {
    return offsetAt(this.#client, split, timeMs, this.#options.isolation !== "uncommitted");
  }
}

export function splitName({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}
