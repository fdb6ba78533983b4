import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Source, SourceContext, SourceReader } from "../../graph/connector.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import type { OnInvalid } from "../shared/decoding.ts";
import { KafkaClient } from "./kafka-client.ts";
import {
  type BrokerAddress,
  CONNECTION_RULES,
  type KafkaOptions,
  nonEmptyArrayOf,
} from "./kafka-options.ts";
import { KafkaReader } from "./kafka-reader.ts";
import type { KafkaRecord } from "./kafka-record.ts";
import { OwnPartitions, type TaskShare } from "./own-partitions.ts";
import { clockOf } from "../shared/dependencies.ts";

/** Options for `kafkaSource`. */
export interface KafkaSourceOptions<
  T,
  Address extends BrokerAddress = string,
> extends KafkaOptions<Address> {
  /** Names of the topics to read. Each must exist. */
  readonly topics: readonly string[];
  /**
   * Converts a Kafka record to a value. If it throws or rejects, see `onInvalid`.
   *
   * A promise is awaited before the next record is decoded. If it rejects because a service is
   * unavailable, the source fails with `unavailable`, and `onInvalid` is not called.
   */
  readonly decode: (record: KafkaRecord) => T;
  /**
   * Leaves out records whose value is `null`, which delete a key from a compacted topic. They are
   * not passed to `decode`, and do not count as dropped.
   *
   * @default false
   */
  readonly skipTombstones?: boolean;
  /**
   * Called for each record on which `decode` throws. The record is skipped and counted.
   *
   * @default the source fails with `invalid-record`, naming the partition and offset
   */
  readonly onInvalid?: OnInvalid<KafkaRecord>;
  /**
   * Where to start a partition that is not in the checkpoint. `"committed"` starts at the offset of
   * `group`, or at the earliest record if the group has none. `{ timeMs }` starts at the first
   * record at or after that time.
   *
   * @default "earliest"
   */
  readonly from?: "earliest" | "latest" | "committed" | { readonly timeMs: number };
  /**
   * Where to resume when the next offset no longer exists, because retention deleted it or the
   * topic was recreated. Like Kafka's `auto.offset.reset`. `"fail"` fails with `position-lost`. The
   * other values emit a process warning that names the skipped offsets.
   *
   * Each offset that they pass counts as a skipped record.
   *
   * A topic is recognized by its ID. `"go-on"` keeps the offset in a topic with another ID, for a
   * copy with the same offsets, such as a restored backup. It fails if the offset does not exist.
   *
   * @default "fail"
   */
  readonly afterLoss?: "fail" | "earliest" | "latest" | "go-on";
  /**
   * `"end"` stops at the end offsets as of the time the source is opened.
   *
   * For committed records, that is the start of the first open transaction.
   *
   * @default "never"
   */
  readonly until?: "never" | "end";
  /**
   * Consumer group to which offsets are committed after each checkpoint, for tools that monitor
   * lag. A restart resumes from the checkpoint, not from these offsets.
   */
  readonly group?: string;
  /** `"uncommitted"` also reads open and aborted transactions. @default "committed" */
  readonly isolation?: "committed" | "uncommitted";
  /** Partitions to read from each topic. @default all, including those added later */
  readonly partitions?: readonly number[];
  /**
   * Interval between checks for added partitions, in ms. An added partition is read from its start,
   * unless `from` is a time. With Infinity, added partitions are found only at the next start.
   *
   * @default 60000, or 1000 with `runOnKafka`
   */
  readonly discoverEveryMs?: number;
  /** How long a broker holds a fetch request while it has no records, in ms. @default 500 */
  readonly maxWaitMs?: number;
  /** Maximum bytes of one partition in a fetch response. @default 1 MiB @internal */
  readonly maxPartitionBytes?: number;
}

const FROM_TIME = is.options<{ timeMs: number }>({ timeMs: required(is.integer({ min: 0 })) });

const RULES: OptionRules<KafkaSourceOptions<unknown, BrokerAddress>> = {
  ...CONNECTION_RULES,
  topics: required(nonEmptyArrayOf(is.nonEmptyString, '["orders"]')),
  decode: required(is.function),
  skipTombstones: is.boolean,
  onInvalid: is.function,
  from: is.either(is.oneOf("earliest", "latest", "committed"), {
    expected: "{ timeMs } with an integer of at least 0",
    accepts: (from) => is.integer({ min: 0 }).accepts(Object(from).timeMs),
  }),
  afterLoss: is.oneOf("fail", "earliest", "latest", "go-on"),
  until: is.oneOf("never", "end"),
  group: is.string,
  isolation: is.oneOf("committed", "uncommitted"),
  partitions: is.arrayOf(is.integer({ min: 0 })),
  discoverEveryMs: is.either(is.positiveNumber, is.oneOf(Infinity)),
  maxWaitMs: is.number({ min: 0 }),
  maxPartitionBytes: is.positiveNumber,
};

/**
 * Reads Kafka topics. Each partition is a split (`orders/3`) with its own watermark, and its offset
 * in the topic with a certain ID is its position. Partitions are assigned to subtasks by number, including those added while the
 * source runs (see `discoverEveryMs`).
 *
 * A partition without records holds back the watermark until it becomes idle (see `idleAfterMs` of
 * the watermark strategy). A subtask without partitions does not hold it back.
 *
 * @throws {StreamError} `invalid-option`
 */
export function kafkaSource<T>(
  options: KafkaSourceOptions<T | PromiseLike<T>, BrokerAddress>,
  dependencies?: { readonly clock?: Clock },
): Source<T> {
  const checked = validate.options("kafkaSource", options, RULES);
  const { from, group, topics } = checked;
  if (typeof from === "object") validate.argument("from", from, FROM_TIME);
  if (from === "committed" && !group) {
    throw new StreamError("invalid-option", 'from: "committed" requires the option group');
  }
  const repeated = topics.find((topic, index) => topics.indexOf(topic) !== index);
  if (repeated !== undefined) {
    throw new StreamError("invalid-option", `topics lists ${repeated} twice; list each topic once`);
  }
  return new KafkaSource(checked, clockOf("kafkaSource", dependencies));
}

/** The records of an added partition are late unless it is found before their windows close. */
const TASK_DISCOVERY_MS = 1_000;

export class KafkaSource<T> implements Source<T> {
  readonly identity: string;
  readonly isEndless: boolean;
  readonly topics: readonly string[];
  /** Undefined if the source reads all partitions. */
  readonly partitions: readonly number[] | undefined;
  /** Private, so that inspecting a pipeline does not print credentials. */
  readonly #options: KafkaSourceOptions<T | PromiseLike<T>, BrokerAddress>;
  readonly #clock: Clock;
  readonly #share: TaskShare | undefined;

  constructor(
    options: KafkaSourceOptions<T | PromiseLike<T>, BrokerAddress>,
    clock: Clock,
    share?: TaskShare,
  ) {
    this.identity = options.topics.toSorted().join();
    this.isEndless = options.until !== "end";
    this.topics = options.topics;
    this.partitions = options.partitions;
    this.#options = options;
    this.#clock = clock;
    this.#share = share;
  }

  /** Returns a copy that reads only one task's partitions. */
  restrictedTo(share: TaskShare): KafkaSource<T> {
    const options = { discoverEveryMs: TASK_DISCOVERY_MS, ...this.#options };
    return new KafkaSource(options, this.#clock, share);
  }

  async open(context: SourceContext): Promise<SourceReader<T>> {
    const client = new KafkaClient(this.#options, this.#clock);
    try {
      const partitions = new OwnPartitions(client, this.#options, context, this.#share);
      const cursors = await partitions.discover();
      return new KafkaReader(this.#options, context, client, partitions, cursors, this.#clock);
    } catch (error) {
      await client.close();
      throw error;
    }
  }
}
