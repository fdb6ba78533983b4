import type { Broker } from "../broker.ts";
import type { Commit } from "../core/positions.ts";
import type { PartitionKey, Position } from "../core/state.ts";
import type { Holder } from "../core/transactions.ts";
import { byTopic, identityOf } from "./group-handlers.ts";
import {
  type Asker,
  type Codes,
  ERROR,
  type Handlers,
  keyIn,
  leadingState,
  OF_COORDINATOR,
  retriedAs,
  tried,
} from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

const MAX_METADATA_LENGTH = 4_096;
/** As Kafka's `transaction.max.timeout.ms`. */
const MAX_TRANSACTION_MS = 900_000;
const LOADING = retriedAs(ERROR.COORDINATOR_LOAD_IN_PROGRESS);

/** Groups' offsets, and transactions. */
export const COMMIT_HANDLERS: Handlers<
  | "OffsetCommit"
  | "OffsetFetch"
  | "InitProducerId"
  | "AddPartitionsToTxn"
  | "AddOffsetsToTxn"
  | "TxnOffsetCommit"
  | "EndTxn"
  | "ListTransactions"
> = {
  OffsetCommit: (request, { broker }) =>
    committed(broker, request.topics, OF_COORDINATOR, (positions) =>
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
      { ...OF_COORDINATOR, "old-epoch": ERROR.ILLEGAL_GENERATION },
      (positions) =>
        broker.command("commitInTransaction", {
          ...identityOf(request),
          epoch: request.generationId,
          positions,
          holder: holderOf(request),
        }),
    ),

  OffsetFetch: async (request, { broker, version }) => {
    const { errorCode = 0 } = await tried(
      async () => void (await leadingState(broker)),
      OF_COORDINATOR,
    );
    const { state } = broker;
    const groups = (version < 8 ? [request] : request.groups).map(({ groupId, topics }) => {
      const positions = state.groups.get(groupId)?.positions;
      const pending = request.requireStable
        ? [...state.transactions.values()].flatMap(({ offsets }) => offsets.get(groupId) ?? [])
        : [];
      const answerFor = (key: PartitionKey): object => {
        const code =
          errorCode || (pending.some((one) => one.has(key)) ? ERROR.UNSTABLE_OFFSET_COMMIT : 0);
        const { offset = -1, metadata = "" } = (code ? undefined : positions?.get(key)) ?? {};
        return { committedOffset: offset, metadata, errorCode: code };
      };
      const asked =
        topics ??
        byTopic(state, positions?.keys() ?? []).map((one) => ({
          name: one.topicName,
          partitionIndexes: one.partitions,
        }));
      const answers = asked.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          ...answerFor(keyIn(state, name, partitionIndex)),
        })),
      }));
      return { groupId, errorCode, topics: answers };
    });
    return { ...groups[0], groups };
  },

  InitProducerId: async (request, { broker, version }) => {
    const { transactionalId, transactionTimeoutMs: timeoutMs } = request;
    if (transactionalId === null) {
      return tried(
        async () => ({ producerId: await broker.command("newProducer", {}, { forward: true }) }),
        LOADING,
      );
    }
    if (transactionalId === "") return { errorCode: ERROR.INVALID_REQUEST };
    if (timeoutMs <= 0 || timeoutMs > MAX_TRANSACTION_MS)
      return { errorCode: ERROR.INVALID_TRANSACTION_TIMEOUT };
    return tried(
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

  AddPartitionsToTxn: async (request, asker) => {
    const {
      v3AndBelowTransactionalId: id,
      v3AndBelowProducerId: producer,
      v3AndBelowProducerEpoch: epoch,
      v3AndBelowTopics: topics,
    } = request;
    const { state } = asker.broker;
    const keys = topics.flatMap(({ name, partitions }) =>
      partitions.map((index) => keyIn(state, name, index)),
    );
    const areKnown = keys.every((key) => state.partitions.has(key));
    const code = areKnown
      ? await add(asker, { id, producer, epoch }, keys)
      : ERROR.OPERATION_NOT_ATTEMPTED;
    const resultsByTopicV3AndBelow = topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: state.partitions.has(keyIn(state, name, partitionIndex))
          ? code
          : ERROR.UNKNOWN_TOPIC_OR_PARTITION,
      })),
    }));
    return { resultsByTopicV3AndBelow };
  },

  AddOffsetsToTxn: async (request, asker) => ({
    errorCode: await add(asker, holderOf(request), []),
  }),

  EndTxn: async (request, { broker, version, transacting, connection }) => {
    const holder = holderOf(request);
    // The request does not say which transaction it means. If its sender has gone on by a newer connection, it is not this one.
    const isHolder = broker.state.transactions.get(holder.id)?.epoch === holder.epoch;
    if (isHolder && connection < (transacting.get(holder.id) ?? 0))
      throw new Error("it would end a transaction of a later connection");
    return tried(
      async () => {
        await broker.command("endTransaction", { ...holder, commits: request.committed });
      },
      fencing(version >= 2),
    );
  },

  ListTransactions: ({ stateFilters, producerIdFilters }, { broker }) =>
    tried(async () => {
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
      return { transactionStates };
    }, LOADING),
};

/** Returns the error's code. */
async function add(
  { broker, version, transacting, connection }: Asker,
  holder: Holder,
  keys: readonly PartitionKey[],
): Promise<number> {
  const { transactions } = broker.state;
  if (transacting.size > 2 * transactions.size) {
    for (const id of transacting.keys()) if (!transactions.has(id)) transacting.delete(id);
  }
  if (transactions.get(holder.id)?.epoch === holder.epoch) transacting.set(holder.id, connection);
  const { errorCode = 0 } = await tried(
    () => broker.command("addToTransaction", { ...holder, keys }),
    fencing(version >= 2),
  );
  return errorCode;
}

/** Commits what can be, and says of each partition what became of it. */
async function committed(
  { state }: Broker,
  asked: Requests["OffsetCommit"]["topics"],
  codes: Codes,
  commit: (positions: Commit["positions"]) => Promise<void>,
): Promise<Responses["OffsetCommit"]> {
  const positions = new Map<PartitionKey, Position>();
  const topics = asked.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, committedOffset: offset, committedMetadata }) => {
      const key = keyIn(state, name, partitionIndex);
      const metadata = committedMetadata ?? "";
      let errorCode = 0;
      if (!state.partitions.has(key)) errorCode = ERROR.UNKNOWN_TOPIC_OR_PARTITION;
      else if (metadata.length > MAX_METADATA_LENGTH) errorCode = ERROR.OFFSET_METADATA_TOO_LARGE;
      else positions.set(key, { offset, metadata });
      return { partitionIndex, errorCode };
    }),
  }));
  const { errorCode } = await tried(() => commit(positions), codes);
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

function fencing(knowsCode: boolean): Codes {
  return knowsCode
    ? { ...OF_COORDINATOR, "fenced-producer": ERROR.PRODUCER_FENCED }
    : OF_COORDINATOR;
}
