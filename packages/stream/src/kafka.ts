/**
 * A source and a sink for Apache Kafka, and `runOnKafka`, which runs a pipeline on several
 * machines. Requires `@platformatic/kafka`.
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export type { OnInvalid } from "./connectors/shared/decoding.ts";
export type { KafkaOptions } from "./connectors/kafka/kafka-options.ts";
export type { KafkaRecord } from "./connectors/kafka/kafka-record.ts";
export { kafkaSink, type KafkaSinkOptions } from "./connectors/kafka/kafka-sink.ts";
export { kafkaSource, type KafkaSourceOptions } from "./connectors/kafka/kafka-source.ts";
export type { KafkaMessage } from "./connectors/kafka/outgoing.ts";
export { type KafkaProgramOptions, runOnKafka } from "./kafka-tasks/run-on-kafka.ts";
export type { KafkaProgram, KafkaProgramMetrics } from "./kafka-tasks/running-program.ts";

checkPeerVersion("@platformatic/kafka", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
