import type { Clock } from "@quorate/runtime";
import { is, required, type Rule, Validator } from "@quorate/runtime/options/internal";
import { isDeepStrictEqual } from "node:util";
import { nextOffsetOf } from "../core/positions.ts";
import {
  type JobState,
  keyOf,
  keysOf,
  type PartitionKey,
  partitionOf,
  type Position,
  type QueueState,
  type ReadAhead,
  type ReplacedRange,
  type Retention,
  type TopicState,
} from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { parseLists, StepwiseWriter } from "../stepwise-json.ts";

/**
 * Everything that a backup holds except the messages. It is stored as JSON. Leases, members, job IDs and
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
  /** The entries of `TopicState.kafkaConfigs`, if it has any. */
  readonly kafkaConfigs?: readonly (readonly [name: string, value: string])[] | undefined;
  readonly partitions: readonly CapturedPartition[];
}

export interface CapturedPartition {
  readonly start: number;
  readonly end: number;
  /** The open transactions, oldest first. */
  readonly open: readonly OpenTransaction[];
  readonly replaced?: readonly ReplacedRange[];
}

interface OpenTransaction {
  readonly producer: number;
  readonly firstOffset: number;
}

export interface CapturedGroup {
  readonly name: string;
  readonly protocolType: string;
  /** The topics whose messages are its jobs, if the protocol type does not show that. */
  readonly jobTopics?: readonly string[];
  readonly orderedTopics?: readonly string[];
  readonly positions: readonly CapturedPosition[];
}

export interface CapturedPosition {
  readonly key: PartitionKey;
  readonly offset: number;
  readonly metadata: string;
  readonly jobs: readonly (readonly [offset: number, ...state: JobState])[];
  readonly firstOffset?: number;
  readonly ahead?: ReadAhead;
  readonly cancelled?: readonly (readonly [offset: number, hasLongDelay: boolean])[];
}

const VERSION = 1;

/** Writes the JSON of a captured state in short steps. */
export type Serialize = (clock: Clock) => Promise<Buffer[]>;

/** Captures the state immediately. Jobs are immutable, so only references to them are copied. */
export function captureState(state: QueueState): Serialize {
  const writer = new StepwiseWriter();
  const captureLater = (key: PartitionKey, position: Position): unknown => {
    const offsets = Array.from(position.jobs?.keys() ?? []);
    const states = Array.from(position.jobs?.values() ?? []);
    const jobs = writer.list(offsets.length, (at) => [offsets[at], ...(states[at] ?? [])]);
    return { ...captureOffset(state, key, position), jobs };
  };
  const topics = [...state.topics.values()].map((topic) => captureTopic(state, topic));
  const groups = [...state.groups]
    .filter(([, { positions }]) => positions.size > 0)
    .map(([name, { protocolType, positions, dispatches, orderedTopics }]) => ({
      name,
      protocolType,
      ...(protocolType !== "worker" && dispatches && { jobTopics: [...dispatches.keys()] }),
      ...(orderedTopics && { orderedTopics: [...orderedTopics.keys()] }),
      positions: [...positions].map(([key, position]) => captureLater(key, position)),
    }));
  return writer.capture({ version: VERSION, topics, groups });
}

/** Parses the output of `captureState` in short steps. The result is not validated. */
export async function parseCapture(json: Buffer, clock: Clock): Promise<unknown> {
  const { text, lists } = await parseLists(json, clock);
  const state = JSON.parse(text) as { groups: { positions: { jobs: unknown }[] }[] };
  for (const position of state.groups.flatMap(({ positions }) => positions)) {
    const { $list } = position.jobs as { readonly $list?: number };
    if ($list !== undefined) position.jobs = lists[$list];
  }
  return state;
}

function captureTopic(state: QueueState, topic: TopicState): CapturedTopic {
  const { id, name, retention, maxMessageBytes } = topic;
  const partitions = keysOf(topic).map((key) => {
    const { start, end, open, replaced = [] } = partitionOf(state, key);
    const transactions = [...open].map(([producer, firstOffset]) => ({ producer, firstOffset }));
    return { start, end, open: transactions, ...(replaced.length > 0 && { replaced }) };
  });
  const kafkaConfigs = topic.kafkaConfigs?.size ? [...topic.kafkaConfigs] : undefined;
  return { id, name, retention, maxMessageBytes, kafkaConfigs, partitions };
}

export function capturePosition(
  state: QueueState,
  key: PartitionKey,
  position: Position,
): CapturedPosition {
  const jobs = [...(position.jobs ?? [])].map(([offset, job]) => [offset, ...job] as const);
  return { ...captureOffset(state, key, position), jobs };
}

/** A Kafka client can store a negative offset, which is captured as the offset that it stands for. */
function captureOffset(
  state: QueueState,
  key: PartitionKey,
  position: Position,
): Omit<CapturedPosition, "jobs"> {
  const offset = nextOffsetOf(partitionOf(state, key), position);
  const { metadata, firstOffset, ahead, cancelled } = position;
  return {
    key,
    offset,
    metadata,
    ...(firstOffset !== undefined && { firstOffset }),
    ...(ahead && { ahead }),
    ...(cancelled && { cancelled: [...cancelled] }),
  };
}

/** Same as `isDeepStrictEqual`, which would take most of a second for 250,000 jobs. */
export function isSameState(a: CapturedState, b: CapturedState): boolean {
  const jobsOf = ({ groups }: CapturedState): CapturedPosition["jobs"][] =>
    groups.flatMap(({ positions }) => positions.map(({ jobs }) => jobs));
  const outlineOf = (state: CapturedState): unknown => ({
    ...state,
    groups: state.groups.map((group) => ({
      ...group,
      positions: group.positions.map((position) => ({ ...position, jobs: position.jobs.length })),
    })),
  });
  if (!isDeepStrictEqual(outlineOf(a), outlineOf(b))) return false;
  const others = jobsOf(b);
  return jobsOf(a).every((jobs, position) =>
    jobs.every((job, index) => {
      const other = others[position]?.[index];
      return job.length === other?.length && job.every((number, at) => number === other[at]);
    }),
  );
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
  replaced: is.arrayOf({
    expected: "two offsets and a count",
    accepts: (range) => Array.isArray(range) && range.length === 3 && range.every(COUNT.accepts),
  }),
});
const TOPIC = is.options<CapturedTopic>({
  id: STRING,
  name: STRING,
  retention: required(is.object()),
  maxMessageBytes: COUNT,
  kafkaConfigs: is.arrayOf({
    expected: "a name and a value",
    accepts: (entry) =>
      Array.isArray(entry) && entry.length === 2 && entry.every(is.string.accepts),
  }),
  partitions: required(is.arrayOf(PARTITION)),
});
/** One rule for the whole list, because a rule for each number is slow for 250,000 jobs. */
const JOBS: Rule = {
  expected: "an array of jobs, each an array of at least two numbers",
  accepts: (jobs) =>
    Array.isArray(jobs) &&
    jobs.every((job) => Array.isArray(job) && job.length >= 2 && job.every(Number.isFinite)),
};
const POSITION = is.options<CapturedPosition>({
  key: STRING,
  // Kafka clients may commit any 64-bit number.
  offset: required(is.number()),
  metadata: STRING,
  jobs: required(JOBS),
  firstOffset: is.integer({ min: 0 }),
  ahead: is.options<ReadAhead>({ offset: COUNT, deferred: COUNT }),
  cancelled: is.arrayOf({
    expected: "an offset and a boolean",
    accepts: (entry) =>
      Array.isArray(entry) && COUNT.accepts(entry[0]) && is.boolean.accepts(entry[1]),
  }),
});
const GROUP = is.options<CapturedGroup>({
  name: STRING,
  protocolType: STRING,
  jobTopics: is.arrayOf(is.string),
  orderedTopics: is.arrayOf(is.string),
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
  checkStored("state", value, STATE);
  return value as CapturedState;
}

/** Checks the fields that have a rule. Unlike options, a stored state may have further ones. */
function checkStored(name: string, value: unknown, { items, fields = {}, ...rule }: Rule): void {
  validateStored.argument(name, value, rule);
  if (items) (value as unknown[]).forEach((item, at) => checkStored(`${name}[${at}]`, item, items));
  for (const [key, field] of Object.entries(fields)) {
    const stored: unknown = Reflect.get(value as object, key);
    if (stored !== undefined || field.required) checkStored(`${name}.${key}`, stored, field);
  }
}
