import { Admin } from "@platformatic/kafka";
import { StreamError } from "../base/stream-error.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import { hasProtocolError, kafkaError } from "../connectors/kafka/kafka-errors.ts";
import {
  type BrokerAddress,
  clientOptions,
  type KafkaOptions,
} from "../connectors/kafka/kafka-options.ts";

const CONFIGS = {
  changelog: { "cleanup.policy": "compact" },
  // Tasks delete what they have processed. Small segments let the brokers free that space soon.
  repartition: { "cleanup.policy": "delete", "retention.ms": "-1", "segment.bytes": "52428800" },
};

/** Creates a topic unless it exists, and returns its name. -1 replicas is the brokers' default. */
export async function createInternalTopic(
  connection: KafkaOptions<BrokerAddress> & { readonly application: string },
  kind: keyof typeof CONFIGS,
  partitions: number,
  replicas: number,
): Promise<string> {
  const topic = `${connection.application}-${kind}`;
  const admin = new Admin(clientOptions(connection));
  try {
    const configs = Object.entries(CONFIGS[kind]).map(([name, value]) => ({ name, value }));
    await admin.createTopics({ topics: [topic], partitions, replicas, configs });
  } catch (error) {
    const exists = hasProtocolError(error, ["TOPIC_ALREADY_EXISTS"]);
    if (!exists) throw kafkaError(`create topic ${topic}`, error);
  } finally {
    await admin.close();
  }
  return topic;
}

/**
 * Verifies the partition counts that `perPartition` and shared broadcast topics depend on.
 *
 * @throws {StreamError} `incompatible-state`
 */
export async function checkPartitionCounts(
  client: KafkaClient,
  expectedCounts: ReadonlyMap<string, number>,
  metadata: "cached" | "fresh",
): Promise<void> {
  for (const [topic, expected] of expectedCounts) {
    const count = await client.partitionCount(topic, metadata);
    if (count === expected) continue;
    const message =
      `topic ${topic} has ${count} partitions, but the application needs ${expected}, because it ` +
      "feeds a broadcast or an operator in perPartition. Use a new application name, or read a " +
      "topic with that number of partitions";
    throw new StreamError("incompatible-state", message);
  }
}
