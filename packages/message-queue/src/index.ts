/**
 * A replicated message queue inside a Node process: partitioned topics, consumer groups and jobs.
 *
 * @example
 * ```ts
 * import { createMessageQueue } from "@quorate/message-queue";
 *
 * const queue = await createMessageQueue();
 * await queue.createTopic("orders");
 * await queue.topic("orders").publish({ value: { dish: "Ramen" } });
 * for await (const { value } of queue.topic("orders").read()) console.log(value);
 * await queue.close();
 * ```
 *
 * @packageDocumentation
 */
export { connectMessageQueue } from "./client/connect.ts";
export type {
  ConnectedQueueClient,
  ConnectQueueDependencies,
  ConnectQueueOptions,
} from "./client/connected-client.ts";
export type { DeadLetter, JobFailure } from "./client/dead-letter-records.ts";
export type {
  DeadLetterOptions,
  DeadLetterResult,
  DeadLetters,
  DeadLetterSelection,
  RetryOptions,
} from "./client/dead-letters.ts";
export { PermanentJobError } from "./client/job-failure.ts";
export type { JobInfo, JobReference, Jobs, JobsOptions } from "./client/jobs.ts";
export type { GroupOptions } from "./client/membership.ts";
export { bytes, type Codec, json, type Message, type NewMessage, text } from "./client/messages.ts";
export type { QueueClientMetrics, WorkerMetrics } from "./client/metrics.ts";
export type { PublishOutcome } from "./client/publisher.ts";
export type {
  ClientDependencies,
  ClientOptions,
  CreateTopicOptions,
  QueueClient,
} from "./client/queue-client.ts";
export type { StandardSchema } from "./client/schema-codec.ts";
export type { CommitOutcome, MessageBatch, SubscribeOptions } from "./client/subscription.ts";
export type { ReadOptions, Topic } from "./client/topic.ts";
export type { Job, Worker, WorkOptions } from "./client/worker.ts";
export type { GroupInfo, PartitionLag, TopicInfo } from "./core/queries.ts";
export type { Retention, TopicSettings } from "./core/state.ts";
export type { JobCounts } from "./jobs/job-lookup.ts";
export { createMessageQueue, type MessageQueue } from "./message-queue.ts";
export type { QueueMetrics } from "./node/node-metrics.ts";
export type { QueueNode } from "./node/queue-node.ts";
export type {
  MessageQueueDependencies,
  MessageQueueOptions,
  QueueNodeOptions,
} from "./node/queue-options.ts";
export { QueueError, type QueueErrorCode } from "./queue-error.ts";
