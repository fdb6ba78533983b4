import type { Broker } from "../broker.ts";
import type { Commit } from "../core/positions.ts";
import { SEQUENCES } from "../core/producers.ts";
import { type Partition, type PartitionKey, partitionOf, type Position } from "../core/state.ts";
import type { Holder } from "../core/transactions.ts";
import { MAX_TRANSACTION_MS } from "./config-handlers.ts";
import { identityOf, requireUserGroup } from "./group-handlers.ts";
import {
  type Caller,
  type Codes,
  distinct,
  each,
  ERROR,
  partitionsByTopic,
  type Handlers,
  partitionKeyOf,
  leadingState,
  COORDINATOR_CODES,
  retriedAs,
  orErrorCode,
} from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

const MAX_METADATA_LENGTH = 4_096;
/** The states that a Kafka client may filter by. Only four of them occur here. */
const TRANSACTION_STATES =
  /^(Empty|Ongoing|(Prepare|Complete)(Commit|Abort)|Dead|PrepareEpochFence)$/;
const LOADING = retriedAs(ERROR.COORDINATOR_LOAD_IN_PROGRESS);

/** Committed offsets, producer IDs and transactions. */
export const COMMIT_HANDLERS: Handlers<
  | "OffsetCommit"
  | "OffsetFetch"
  | "InitProducerId"
  | "AddPartitionsToTxn"
  | "AddOffsetsToTxn"
  | "TxnOffsetCommit"
  | "EndTxn"
  | "ListTransactions"
  | "DescribeTransactions"
  | "DescribeProducers"
> = {
  OffsetCommit: (request, { broker }) =>
    committed(broker, request.topics, COORDINATOR_CODES, (positions) =>
      broker.command("commitOffsets", {
        ...identityOf(request),
        epoch: request.generationIdOrMemberEpoch,
        positions,
      }),
    ),

  TxnOffsetCommit: (request, { broker }) =>
    committed(
      broker,
      request.topics,
      { ...COORDINATOR_CODES, "old-epoch": ERROR.ILLEGAL_GENERATION },
      (positions) =>
        broker.command("commitInTransaction", {
          ...identityOf(request),
          epoch: request.generationIdOrMemberEpoch,
          positions,
          holder: holderOf(request),
        }),
    ),

  OffsetFetch: async (request, { broker, version }) => {
    const failure = await orErrorCode(
      async () => void (await leadingState(broker)),
      COORDINATOR_CODES,
    );
    const { state } = broker;
    const all = distinct<Pick<typeof request, "groupId" | "topics">>(
      version < 8 ? [request] : request.groups,
      ({ groupId }) => groupId,
    );
    const groups = await each(all, async ({ groupId, topics }) => {
      const reserved = await orErrorCode(async () => requireUserGroup(groupId), COORDINATOR_CODES);
      const errorCode = failure.errorCode ?? reserved.errorCode ?? 0;
      const positions = errorCode ? undefined : state.groups.get(groupId)?.positions;
      const pending = request.requireStable
        ? [...state.transactions.values()].flatMap(({ offsets }) => offsets.get(groupId) ?? [])
        : [];
      const resultFor = (key: PartitionKey): object => {
        const code =
          errorCode || (pending.some((one) => one.has(key)) ? ERROR.UNSTABLE_OFFSET_COMMIT : 0);
        const { offset = -1, metadata = "" } = (code ? undefined : positions?.get(key)) ?? {};
        return { committedOffset: offset, metadata, errorCode: code };
      };
      const requested =
        topics ??
        partitionsByTopic(state, positions?.keys() ?? []).map((one) => ({
          name: one.topicName,
          partitionIndexes: one.partitions,
        }));
      const results = requested.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          ...resultFor(partitionKeyOf(state, name, partitionIndex)),
        })),
      }));
      return { groupId, errorCode, topics: results };
    });
    return { ...groups[0], groups };
  },

  InitProducerId: async (request, { broker, version }) => {
    const { transactionalId, transactionTimeoutMs: timeoutMs } = request;
    if (transactionalId === null) {
      return orErrorCode(
        async () => ({ producerId: await broker.command("newProducer", {}, { forward: true }) }),
        LOADING,
      );
    }
    if (transactionalId === "") return { errorCode: ERROR.INVALID_REQUEST };
    if (timeoutMs <= 0 || timeoutMs > MAX_TRANSACTION_MS)
      return { errorCode: ERROR.INVALID_TRANSACTION_TIMEOUT };
    return orErrorCode(
      async () => {
        const { producer, epoch } = await broker.command("holdTransactions", {
          ...holderOf({ ...request, transactionalId }),
          timeoutMs,
        });
        return { producerId: producer, producerEpoch: epoch };
      },
      fencing(version >= 4),
    );
  },

  AddPartitionsToTxn: async (request, caller) => {
    const {
      v3AndBelowTransactionalId: id,
      v3AndBelowProducerId: producer,
      v3AndBelowProducerEpoch: epoch,
      v3AndBelowTopics: topics,
    } = request;
    const { state } = caller.broker;
    const keys = topics.flatMap(({ name, partitions }) =>
      partitions.map((index) => partitionKeyOf(state, name, index)),
    );
    const areKnown = keys.every((key) => state.partitions.has(key));
    const code = areKnown
      ? await add(caller, { id, producer, epoch }, keys)
      : ERROR.OPERATION_NOT_ATTEMPTED;
    const resultsByTopicV3AndBelow = topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: state.partitions.has(partitionKeyOf(state, name, partitionIndex))
          ? code
          : ERROR.UNKNOWN_TOPIC_OR_PARTITION,
      })),
    }));
    return { resultsByTopicV3AndBelow };
  },

  AddOffsetsToTxn: async (request, caller) => ({
    errorCode: await add(caller, holderOf(request), []),
  }),

  EndTxn: async (request, { broker, version, transacting, connection }) => {
    const holder = holderOf(request);
    // EndTxn does not identify its transaction. If the producer has continued on a newer
    // connection, this request is a late one for an earlier transaction.
    const isHolder = broker.state.transactions.get(holder.id)?.epoch === holder.epoch;
    if (isHolder && connection < (transacting.get(holder.id) ?? 0))
      throw new Error("a late EndTxn would end a transaction of a newer connection");
    return orErrorCode(
      async () => {
        await broker.command("endTransaction", { ...holder, commits: request.committed });
      },
      fencing(version >= 2),
    );
  },

  ListTransactions: ({ stateFilters, producerIdFilters }, { broker }) =>
    orErrorCode(async () => {
      const { transactions } = await broker.current();
      const transactionStates = [...(broker.leads ? transactions : [])]
        .filter(([, { phase }]) => stateFilters.length === 0 || stateFilters.includes(phase))
        .filter(
          ([, { producer }]) =>
            producerIdFilters.length === 0 || producerIdFilters.includes(producer),
        )
        .map(([transactionalId, { producer, phase }]) => ({
          transactionalId,
          producerId: producer,
          transactionState: phase,
        }));
      const unknownStateFilters = stateFilters.filter((name) => !TRANSACTION_STATES.test(name));
      return { transactionStates, unknownStateFilters };
    }, LOADING),

  DescribeTransactions: async ({ transactionalIds }, { broker }) => ({
    transactionStates: await each([...new Set(transactionalIds)], async (transactionalId) => ({
      transactionalId,
      ...(await orErrorCode(() => describeTransaction(broker, transactionalId), COORDINATOR_CODES)),
    })),
  }),

  DescribeProducers: async ({ topics }, { broker }) => ({
    topics: await each(
      distinct(topics, ({ name }) => name),
      async ({ name, partitionIndexes }) => ({
        name,
        partitions: await each([...new Set(partitionIndexes)], async (partitionIndex) => ({
          partitionIndex,
          ...(await orErrorCode(async () => {
            const state = await leadingState(broker);
            const partition = partitionOf(state, partitionKeyOf(state, name, partitionIndex));
            return { activeProducers: describeProducers(partition) };
          })),
        })),
      }),
    ),
  }),
};

async function describeTransaction(broker: Broker, id: string): Promise<object> {
  const state = await leadingState(broker);
  const transaction = state.transactions.get(id);
  if (!transaction)
    return { errorCode: id ? ERROR.TRANSACTIONAL_ID_NOT_FOUND : ERROR.INVALID_REQUEST };
  const { phase, timeoutMs, atMs, producer, epoch } = transaction;
  const keys = [...transaction.partitions.keys()].filter((key) => state.partitions.has(key));
  return {
    transactionState: phase,
    transactionTimeoutMs: timeoutMs,
    transactionStartTimeMs: phase === "Ongoing" ? atMs : -1,
    producerId: producer,
    producerEpoch: epoch,
    topics: partitionsByTopic(state, keys).map(({ topicName, partitions }) => ({
      topic: topicName,
      partitions,
    })),
  };
}

function describeProducers({ producers, open }: Partition): object[] {
  return [...producers].map(([producerId, { epoch, atMs, batches }]) => {
    const [sequence = 0, count = 0] = batches.at(-1) ?? [];
    return {
      producerId,
      producerEpoch: epoch,
      lastSequence: (sequence + count - 1) % SEQUENCES,
      lastTimestamp: atMs,
      coordinatorEpoch: -1,
      currentTxnStartOffset: open.get(producerId) ?? -1,
    };
  });
}

/**
 * Adds partitions to a transaction and returns the error code. Records the connection in
 * `transacting`, so that a late EndTxn on an older connection is detected.
 */
async function add(
  { broker, version, transacting, connection }: Caller,
  holder: Holder,
  keys: readonly PartitionKey[],
): Promise<number> {
  const { transactions } = broker.state;
  if (transacting.size > 2 * transactions.size) {
    for (const id of transacting.keys()) if (!transactions.has(id)) transacting.delete(id);
  }
  if (transactions.get(holder.id)?.epoch === holder.epoch) transacting.set(holder.id, connection);
  const { errorCode = 0 } = await orErrorCode(
    () => broker.command("addToTransaction", { ...holder, keys }),
    fencing(version >= 2),
  );
  return errorCode;
}

/** Commits the valid offsets and reports a result for each partition. */
async function committed(
  { state }: Broker,
  requested: Requests["OffsetCommit"]["topics"],
  codes: Codes,
  commit: (positions: Commit["positions"]) => Promise<void>,
): Promise<Responses["OffsetCommit"]> {
  const positions = new Map<PartitionKey, Position>();
  const topics = requested.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, committedOffset: offset, committedMetadata }) => {
      const key = partitionKeyOf(state, name, partitionIndex);
      const metadata = committedMetadata ?? "";
      let errorCode = 0;
      if (!state.partitions.has(key)) errorCode = ERROR.UNKNOWN_TOPIC_OR_PARTITION;
      else if (metadata.length > MAX_METADATA_LENGTH) errorCode = ERROR.OFFSET_METADATA_TOO_LARGE;
      else positions.set(key, { offset, metadata });
      return { partitionIndex, errorCode };
    }),
  }));
  const { errorCode } = await orErrorCode(() => commit(positions), codes);
  for (const partition of topics.flatMap(({ partitions }) => partitions))
    partition.errorCode = errorCode ?? partition.errorCode;
  return { topics };
}

function holderOf(request: Omit<Requests["EndTxn"], "committed">): Holder {
  return {
    id: request.transactionalId,
    producer: request.producerId,
    epoch: request.producerEpoch,
  };
}

/** Older request versions do not know PRODUCER_FENCED. */
function fencing(knowsCode: boolean): Codes {
  return knowsCode
    ? { ...COORDINATOR_CODES, "fenced-producer": ERROR.PRODUCER_FENCED }
    : COORDINATOR_CODES;
}
