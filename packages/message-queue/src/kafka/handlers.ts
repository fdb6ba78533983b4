import type { Broker } from "../broker.ts";
import {
  type BrokerAddress,
  keyOf,
  type PartitionKey,
  type QueueState,
  splitKey,
  type TopicSettings,
} from "../core/state.ts";
import { QueueError, type QueueErrorCode } from "../queue-error.ts";
import type { Requests, Responses } from "./messages.generated.ts";
import { NO_ID } from "./wire.ts";

/** State and options that all connections of a server share. */
export interface Listener {
  readonly broker: Broker;
  readonly address: BrokerAddress;
  /** Whether another node has stopped responding to this one. */
  readonly isDown: (node: string) => boolean;
  readonly topicDefaults: TopicSettings;
  readonly autoCreateTopics: boolean;
  readonly minSessionTimeoutMs: number;
  /** Member IDs that were handed out but have not joined yet, oldest first. */
  readonly pendingMemberIds: Set<string>;
  /** By transactional ID, the connection that last added to its transaction. */
  readonly transacting: Map<string, number>;
}

/** The context of one request. */
export interface Caller extends Listener {
  readonly version: number;
  readonly client: string;
  readonly host: string;
  /** The connection's number. Later connections have greater numbers. */
  readonly connection: number;
  /** Aborts when the connection closes. */
  readonly signal: AbortSignal;
}

/** Request handlers by API name. If one throws, the connection is closed. */
export type Handlers<Names extends keyof Requests> = {
  readonly [Name in Names]: (request: Requests[Name], caller: Caller) => Promise<Responses[Name]>;
};

/** The Kafka error codes that this server sends. */
export const ERROR = {
  OFFSET_OUT_OF_RANGE: 1,
  UNKNOWN_TOPIC_OR_PARTITION: 3,
  LEADER_NOT_AVAILABLE: 5,
  NOT_LEADER_OR_FOLLOWER: 6,
  REQUEST_TIMED_OUT: 7,
  MESSAGE_TOO_LARGE: 10,
  OFFSET_METADATA_TOO_LARGE: 12,
  COORDINATOR_LOAD_IN_PROGRESS: 14,
  COORDINATOR_NOT_AVAILABLE: 15,
  NOT_COORDINATOR: 16,
  INVALID_TOPIC_EXCEPTION: 17,
  INVALID_REQUIRED_ACKS: 21,
  ILLEGAL_GENERATION: 22,
  INCONSISTENT_GROUP_PROTOCOL: 23,
  INVALID_GROUP_ID: 24,
  UNKNOWN_MEMBER_ID: 25,
  INVALID_SESSION_TIMEOUT: 26,
  REBALANCE_IN_PROGRESS: 27,
  UNSUPPORTED_SASL_MECHANISM: 33,
  UNSUPPORTED_VERSION: 35,
  TOPIC_ALREADY_EXISTS: 36,
  INVALID_PARTITIONS: 37,
  INVALID_REPLICATION_FACTOR: 38,
  INVALID_REPLICA_ASSIGNMENT: 39,
  INVALID_CONFIG: 40,
  INVALID_REQUEST: 42,
  POLICY_VIOLATION: 44,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 45,
  INVALID_PRODUCER_EPOCH: 47,
  INVALID_TXN_STATE: 48,
  INVALID_PRODUCER_ID_MAPPING: 49,
  INVALID_TRANSACTION_TIMEOUT: 50,
  SECURITY_DISABLED: 54,
  OPERATION_NOT_ATTEMPTED: 55,
  KAFKA_STORAGE_ERROR: 56,
  SASL_AUTHENTICATION_FAILED: 58,
  NON_EMPTY_GROUP: 68,
  GROUP_ID_NOT_FOUND: 69,
  MEMBER_ID_REQUIRED: 79,
  FENCED_INSTANCE_ID: 82,
  ELECTION_NOT_NEEDED: 84,
  NO_REASSIGNMENT_IN_PROGRESS: 85,
  GROUP_SUBSCRIBED_TO_TOPIC: 86,
  INVALID_RECORD: 87,
  UNSTABLE_OFFSET_COMMIT: 88,
  PRODUCER_FENCED: 90,
  UNKNOWN_TOPIC_ID: 100,
  TRANSACTIONAL_ID_NOT_FOUND: 105,
  FENCED_MEMBER_EPOCH: 110,
  UNRELEASED_INSTANCE_ID: 111,
  UNSUPPORTED_ASSIGNOR: 112,
  STALE_MEMBER_EPOCH: 113,
  MISMATCHED_ENDPOINT_TYPE: 114,
  INVALID_REGULAR_EXPRESSION: 128,
} as const;

/** Maps `QueueError` codes to Kafka error codes. */
export type Codes = Partial<Readonly<Record<QueueErrorCode, number>>>;

/**
 * The default mapping of error codes. It never uses -1: clients treat that as a final failure, and
 * would duplicate a write that was stored.
 */
const CODES: Required<Codes> = {
  "invalid-option": ERROR.INVALID_CONFIG,
  "invalid-name": ERROR.INVALID_TOPIC_EXCEPTION,
  "invalid-partitions": ERROR.INVALID_PARTITIONS,
  "unknown-topic": ERROR.UNKNOWN_TOPIC_OR_PARTITION,
  "topic-exists": ERROR.TOPIC_ALREADY_EXISTS,
  "unknown-group": ERROR.GROUP_ID_NOT_FOUND,
  "group-in-use": ERROR.NON_EMPTY_GROUP,
  "other-protocol": ERROR.INCONSISTENT_GROUP_PROTOCOL,
  "too-large": ERROR.MESSAGE_TOO_LARGE,
  "too-many": ERROR.POLICY_VIOLATION,
  "not-empty": ERROR.INVALID_REQUEST,
  "out-of-range": ERROR.OFFSET_OUT_OF_RANGE,
  undecodable: ERROR.INVALID_RECORD,
  corrupt: ERROR.INVALID_RECORD,
  revoked: ERROR.FENCED_MEMBER_EPOCH,
  unavailable: ERROR.NOT_LEADER_OR_FOLLOWER,
  overloaded: ERROR.REQUEST_TIMED_OUT,
  "not-leader": ERROR.NOT_LEADER_OR_FOLLOWER,
  closed: ERROR.NOT_LEADER_OR_FOLLOWER,
  unknown: ERROR.REQUEST_TIMED_OUT,
  damaged: ERROR.KAFKA_STORAGE_ERROR,
  "out-of-sequence": ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER,
  "fenced-producer": ERROR.INVALID_PRODUCER_EPOCH,
  "unknown-producer": ERROR.INVALID_PRODUCER_ID_MAPPING,
  "no-transaction": ERROR.INVALID_TXN_STATE,
  "unknown-member": ERROR.UNKNOWN_MEMBER_ID,
  "old-generation": ERROR.ILLEGAL_GENERATION,
  rebalancing: ERROR.REBALANCE_IN_PROGRESS,
  "fenced-instance": ERROR.FENCED_INSTANCE_ID,
  "instance-in-use": ERROR.UNRELEASED_INSTANCE_ID,
  "fenced-member": ERROR.FENCED_MEMBER_EPOCH,
  "old-epoch": ERROR.STALE_MEMBER_EPOCH,
};

/** Maps every transient error to this code. */
export function retriedAs(code: number): Codes {
  return { unavailable: code, overloaded: code, "not-leader": code, unknown: code };
}

export const COORDINATOR_CODES: Codes = {
  ...retriedAs(ERROR.NOT_COORDINATOR),
  "invalid-name": ERROR.INVALID_GROUP_ID,
};
export const ADMIN_CODES: Codes = retriedAs(ERROR.REQUEST_TIMED_OUT);
/** Any node accepts admin requests and forwards their commands to the leader. */
export const FORWARD = { forward: true } as const;
/** An error message may quote a string of the request, and must still fit into the response. */
const MAX_MESSAGE_LENGTH = 1_000;

export interface Failure {
  readonly errorCode?: number;
  readonly errorMessage?: string | null;
}

/** Returns the fields that `work` returns, or those of its QueueError. Calls `work` synchronously. */
export async function orErrorCode<T extends object = object>(
  work: () => Promise<T | void> | T,
  codes?: Codes,
): Promise<(T & Failure) | Failure> {
  try {
    return (await work()) ?? {};
  } catch (error) {
    if (!(error instanceof QueueError)) throw error;
    return {
      errorCode: codes?.[error.code] ?? CODES[error.code],
      errorMessage: error.message.slice(0, MAX_MESSAGE_LENGTH),
    };
  }
}

/** Handles all items concurrently. */
export function each<T, R>(items: readonly T[], handle: (item: T) => Promise<R>): Promise<R[]> {
  return Promise.all(items.map(handle));
}

/** Removes items whose key has occurred before, so that a small request cannot cause a huge response. */
export function distinct<T>(items: readonly T[], identify: (item: T) => string): T[] {
  const seen = new Set<string>();
  return items.filter((item) => seen.size < seen.add(identify(item)).size);
}

export function partitionsByTopic(
  state: QueueState,
  keys: Iterable<PartitionKey>,
): { topicId: string; topicName: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>();
  for (const key of keys) {
    const [id, index] = splitKey(key);
    if (!topics.get(id)?.push(index)) topics.set(id, [index]);
  }
  return [...topics].map(([topicId, partitions]) => ({
    topicId,
    topicName: state.names.get(topicId) ?? "",
    partitions,
  }));
}

/** For an unknown topic, returns a key that matches no partition. */
export function partitionKeyOf(state: QueueState, topic: string, index: number): PartitionKey {
  return keyOf(state.topics.get(topic)?.id ?? NO_ID, index);
}

/** Reads the state linearizably, for requests that only the leader handles. */
export function leadingState(broker: Broker): Promise<QueueState> {
  broker.requireLeader();
  return broker.current();
}
