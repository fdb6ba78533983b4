import { Admin } from "@platformatic/kafka";
import { StreamError } from "../base/stream-error.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import { hasProtocolError, kafkaError } from "../connectors/kafka/kafka-errors.ts";
import {
  type BrokerAddress,
  clientOptions,
  type KafkaOptions,
} from "../connectors/kafka/kafka-options.ts";
import { committedOffset } from "../connectors/kafka/offsets.ts";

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

const CHANGELOG_MARKER = "changelog ";

/** Returns the metadata for the offsets that tasks commit, which outlive the changelog. */
export function changelogMarker(changelogId: string): string {
  return CHANGELOG_MARKER + changelogId;
}

/**
 * Call it if the changelog is empty. A restored copy has another ID too, but has the state.
 *
 * @throws {StreamError} `incompatible-state` if the application has committed to another changelog
 */
export async function checkFirstStart(
  client: KafkaClient,
  application: string,
  marker: string,
  inputTopics: readonly string[],
): Promise<void> {
  for (const topic of inputTopics) {
    const found = await committedOffset(client, application, { topic, partition: 0 });
    if (!found?.metadata.startsWith(CHANGELOG_MARKER) || found.metadata === marker) continue;
    const message =
      `application ${application} has committed output with the ${found.metadata}, but now has ` +
      `the empty ${marker}. Its state and positions are lost, so it would write its output ` +
      "again. To start over, use a new application name";
    throw new StreamError("incompatible-state", message);
  }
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
