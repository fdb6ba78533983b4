import { is, required, Validator } from "@quorate/runtime/options";
import {
  type JobState,
  keyOf,
  keysOf,
  type PartitionKey,
  partitionOf,
  type Position,
  type QueueState,
  type Retention,
  type TopicState,
} from "../core/state.ts";
import { QueueError } from "../queue-error.ts";

/**
 * Everything that a backup holds except the messages. It is stored as JSON. Leases, members and
 * producers are left out, so it changes only when the data changes.
 */
export interface CapturedState {
  readonly version: typeof VERSION;
  readonly topics: readonly CapturedTopic[];
  readonly groups: readonly CapturedGroup[];
}

export interface CapturedTopic {
  /** Differs from that of any earlier topic with the same name. */
  readonly id: string;
  readonly name: string;
  readonly retention: Retention;
  readonly maxMessageBytes: number;
  readonly partitions: readonly CapturedPartition[];
}

export interface CapturedPartition {
  readonly start: number;
  readonly end: number;
  /** The open transactions, oldest first. */
  readonly open: readonly OpenTransaction[];
}

interface OpenTransaction {
  readonly producer: number;
  readonly firstOffset: number;
}

export interface CapturedGroup {
  readonly name: string;
  readonly protocolType: string;
  readonly positions: readonly CapturedPosition[];
}

export interface CapturedPosition {
  readonly key: PartitionKey;
  readonly offset: number;
  readonly metadata: string;
  readonly jobs: readonly (readonly [offset: number, ...state: JobState])[];
}

const VERSION = 1;

export function captureState(state: QueueState): CapturedState {
  const topics = [...state.topics.values()].map((topic) => captureTopic(state, topic));
  const groups = [...state.groups]
    .filter(([, { positions }]) => positions.size > 0)
    .map(([name, { protocolType, positions }]) => ({
      name,
      protocolType,
      positions: [...positions].map(([key, position]) => capturePosition(key, position)),
    }));
  return { version: VERSION, topics, groups };
}

function captureTopic(state: QueueState, topic: TopicState): CapturedTopic {
  const { id, name, retention, maxMessageBytes } = topic;
  const partitions = keysOf(topic).map((key) => {
    const { start, end, open } = partitionOf(state, key);
    const transactions = [...open].map(([producer, firstOffset]) => ({ producer, firstOffset }));
    return { start, end, open: transactions };
  });
  return { id, name, retention, maxMessageBytes, partitions };
}

export function capturePosition(key: PartitionKey, position: Position): CapturedPosition {
  const { offset, metadata, jobs = [] } = position;
  return { key, offset, metadata, jobs: [...jobs].map(([at, job]) => [at, ...job]) };
}

export function partitionsOf({ topics }: CapturedState): Map<PartitionKey, CapturedPartition> {
  return new Map(
    topics.flatMap(({ id, partitions }) =>
      partitions.map((partition, index) => [keyOf(id, index), partition] as const),
    ),
  );
}

/** Returns the offset before which every transaction had ended at the capture. */
export function stableOffsetOf({ start, end, open }: CapturedPartition): number {
  return Math.max(start, open[0]?.firstOffset ?? end);
}

const COUNT = required(is.integer({ min: 0 }));
const STRING = required(is.string);
const PARTITION = is.options<CapturedPartition>({
  start: COUNT,
  end: COUNT,
  open: required(is.arrayOf(is.options<OpenTransaction>({ producer: COUNT, firstOffset: COUNT }))),
});
const TOPIC = is.options<CapturedTopic>({
  id: STRING,
  name: STRING,
  retention: required(is.object()),
  maxMessageBytes: COUNT,
  partitions: required(is.arrayOf(PARTITION)),
});
const POSITION = is.options<CapturedPosition>({
  key: STRING,
  // Kafka's clients may commit any 64-bit number.
  offset: required(is.number()),
  metadata: STRING,
  jobs: required(is.arrayOf(is.arrayOf(is.number()))),
});
const GROUP = is.options<CapturedGroup>({
  name: STRING,
  protocolType: STRING,
  positions: required(is.arrayOf(POSITION)),
});
const STATE = is.options<CapturedState>({
  version: required(is.oneOf(VERSION)),
  topics: required(is.arrayOf(TOPIC)),
  groups: required(is.arrayOf(GROUP)),
});

const validateStored = new Validator(
  (message) => new QueueError("corrupt", `cannot read the queue's backup: ${message}`),
);

/** @throws {QueueError} `corrupt`, also for the state of a later version. */
export function parseState(value: unknown): CapturedState {
  validateStored.argument("state", value, STATE);
  return value as CapturedState;
}
