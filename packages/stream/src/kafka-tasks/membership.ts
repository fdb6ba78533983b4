import { Consumer, type GroupPartitionsAssigner } from "@platformatic/kafka";
import { kafkaError } from "../connectors/kafka/kafka-errors.ts";
import {
  type BrokerAddress,
  clientOptions,
  type KafkaOptions,
} from "../connectors/kafka/kafka-options.ts";
import { assignPartitions } from "./assignment.ts";

export interface MembershipOptions {
  readonly group: string;
  readonly topics: readonly string[];
  readonly partitions: number;
  /** Time without a heartbeat after which a member's partitions are reassigned, in ms. */
  readonly sessionTimeoutMs: number;
}

/**
 * A member of a consumer group that assigns partitions by number. Partition n of every topic goes
 * to the same member, so that co-partitioned topics can be joined.
 */
export class Membership {
  readonly #consumer: Consumer;
  readonly #options: MembershipOptions;

  constructor(connection: KafkaOptions<BrokerAddress>, options: MembershipOptions) {
    const { group, sessionTimeoutMs } = options;
    this.#options = options;
    this.#consumer = new Consumer({
      ...clientOptions(connection),
      groupId: group,
      autocommit: false,
      sessionTimeout: sessionTimeoutMs,
      rebalanceTimeout: sessionTimeoutMs,
      heartbeatInterval: Math.floor(sessionTimeoutMs / 3),
      partitionAssigner: assigner(options.partitions),
    });
    this.#consumer.topics.trackAll(...options.topics);
  }

  /**
   * Joins the group. Calls `onAssigned` with this member's partitions after every rebalance, and
   * `onFailed` if rejoining fails.
   */
  async join(
    onAssigned: (partitions: readonly number[]) => void,
    onFailed: (error: Error) => void,
  ): Promise<void> {
    const [topic] = this.#options.topics;
    this.#consumer.on("consumer:group:join", ({ assignments = [] }) => {
      onAssigned(assignments?.find((one) => one.topic === topic)?.partitions ?? []);
    });
    const { group } = this.#options;
    this.#consumer.on("error" as never, (error: unknown) => {
      onFailed(kafkaError(`rejoin group ${group}`, error));
    });
    try {
      await this.#consumer.joinGroup({});
    } catch (error) {
      throw kafkaError(`join group ${group}`, error);
    }
  }

  /** Leaves the group, which reassigns this member's partitions immediately. */
  async leave(): Promise<void> {
    const consumer = this.#consumer;
    await new Promise<void>((resolve, reject) => {
      consumer.close(true, (error) => (error ? reject(error) : resolve()));
    });
  }
}

function assigner(partitions: number): GroupPartitionsAssigner {
  return (_, members, topics) => {
    const shares = assignPartitions([...members.keys()].toSorted(), partitions);
    return [...shares].map(([memberId, share]) => ({
      memberId,
      assignments: new Map([...topics].map((topic) => [topic, { topic, partitions: [...share] }])),
    }));
  };
}
