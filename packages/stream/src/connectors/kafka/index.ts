/**
 * A source and a sink for Apache Kafka, and `runOnKafka`, which runs a pipeline on several
 * machines. Requires `@platformatic/kafka`.
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export type { OnInvalid } from "../decoding.ts";
export type { KafkaOptions } from "./kafka-options.ts";
export type { KafkaRecord } from "./kafka-record.ts";
export { kafkaSink, type KafkaSinkOptions } from "./kafka-sink.ts";
export { kafkaSource, type KafkaSourceOptions } from "./kafka-source.ts";
export type { KafkaMessage } from "./outgoing.ts";
export { type KafkaProgramOptions, runOnKafka } from "./tasks/run-on-kafka.ts";
export type { KafkaProgram, KafkaProgramMetrics } from "./tasks/running-program.ts";

checkPeerVersion("@platformatic/kafka", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
