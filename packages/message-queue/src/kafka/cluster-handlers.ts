import type { Broker } from "../broker.ts";
import { type BrokerAddress, keyOf, type QueueState } from "../core/state.ts";
import {
  ADMIN_CODES,
  ERROR,
  type Handlers,
  type Listener,
  orErrorCode,
  partitionKeyOf,
  partitionsByTopic,
} from "./handlers.ts";

export const CLUSTER_ID = "quorate";
/** If no leader is confirmed within this time, clients are told that there is none. */
const LEADER_TIMEOUT_MS = 1_000;
const BROKER_ENDPOINTS = 1;
/** The name under which Kafka's tools request the state of the Raft log. */
const METADATA_TOPIC = "__cluster_metadata";
const NO_ACLS = {
  errorCode: ERROR.SECURITY_DISABLED,
  errorMessage: "ACLs are not supported: every user may do everything",
};

interface Node extends BrokerAddress {
  /** The node's name on the transport. */
  readonly name: string;
  readonly nodeId: number;
}

/** Lists the voters, numbered in the order in which they first served Kafka clients. */
export function nodesOf({ broker, address }: Listener): Node[] {
  const { voters } = broker.raft.status();
  return [...new Map(broker.state.brokers).set(broker.nodeId, address)]
    .map(([name, { host, port }], at) => ({ name, nodeId: at + 1, host, port }))
    .filter(({ name }) => voters.includes(name));
}

interface Cluster {
  readonly nodes: readonly Node[];
  /** The nodes that respond. */
  readonly brokers: readonly Node[];
  /** There is none without a majority. */
  readonly leader: Node | undefined;
  /** Every node forwards admin requests, so there is a controller even during an election. */
  readonly controllerId: number;
}

/** Catches up with the leader, then lists the nodes. */
export async function clusterOf(listener: Listener): Promise<Cluster> {
  const { broker } = listener;
  const { errorCode } = await orErrorCode(
    async () => void (await broker.current(LEADER_TIMEOUT_MS)),
  );
  const nodes = nodesOf(listener);
  const brokers = nodes.filter(({ name }) => !listener.isDown(name));
  const leader = errorCode ? undefined : brokers.find(({ name }) => name === broker.leader);
  const controller = leader ?? brokers.find(({ name }) => name === broker.nodeId) ?? brokers[0];
  return { nodes, brokers, leader, controllerId: controller?.nodeId ?? -1 };
}

/** Describes the nodes and their replicas. Every node has every partition, and one leads them all. */
export const CLUSTER_HANDLERS: Handlers<
  | "FindCoordinator"
  | "DescribeCluster"
  | "DescribeQuorum"
  | "DescribeLogDirs"
  | "ElectLeaders"
  | "ListPartitionReassignments"
  | "AlterPartitionReassignments"
  | "DescribeAcls"
  | "CreateAcls"
  | "DeleteAcls"
> = {
  FindCoordinator: async ({ coordinatorKeys }, caller) => {
    const { leader = { errorCode: ERROR.COORDINATOR_NOT_AVAILABLE, nodeId: -1, port: -1 } } =
      await clusterOf(caller);
    return { ...leader, coordinators: coordinatorKeys.map((key) => ({ key, ...leader })) };
  },

  DescribeCluster: async ({ endpointType }, caller) => {
    if (endpointType !== BROKER_ENDPOINTS) {
      const errorMessage = "this is a broker endpoint; there are no separate controllers";
      return { errorCode: ERROR.MISMATCHED_ENDPOINT_TYPE, errorMessage };
    }
    const { brokers, controllerId } = await clusterOf(caller);
    return {
      clusterId: CLUSTER_ID,
      controllerId,
      brokers: brokers.map(({ nodeId, host, port }) => ({ brokerId: nodeId, host, port })),
    };
  },

  DescribeQuorum: async ({ topics }, caller) => {
    const { nodes, leader } = await clusterOf(caller);
    const { nodeId: self, term, commitIndex, lastIndex, followers } = caller.broker.raft.status();
    const quorum = {
      errorCode: leader ? 0 : ERROR.NOT_LEADER_OR_FOLLOWER,
      leaderId: leader?.nodeId ?? -1,
      leaderEpoch: term,
      highWatermark: commitIndex,
      // Only the leader knows the progress of other nodes. -1 means unknown.
      currentVoters: nodes.map(({ name, nodeId }) => ({
        replicaId: nodeId,
        logEndOffset: name === self ? lastIndex : (followers?.[name]?.matchIndex ?? -1),
      })),
    };
    return {
      topics: topics.map(({ topicName, partitions }) => ({
        topicName,
        partitions: partitions.map(({ partitionIndex }) =>
          topicName === METADATA_TOPIC && partitionIndex === 0
            ? { partitionIndex, ...quorum }
            : { partitionIndex, errorCode: ERROR.UNKNOWN_TOPIC_OR_PARTITION },
        ),
      })),
    };
  },

  DescribeLogDirs: async ({ topics }, { broker }) => {
    const { state } = broker;
    const requested = topics?.flatMap(({ topic, partitions }) =>
      partitions.map((index) => partitionKeyOf(state, topic, index)),
    );
    const keys = [...new Set(requested ?? state.partitions.keys())];
    const known = keys.filter((key) => state.partitions.has(key));
    const sizes = partitionsByTopic(state, known).map(({ topicId, topicName, partitions }) => ({
      name: topicName,
      partitions: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionSize: storedBytes(broker, keyOf(topicId, partitionIndex)),
      })),
    }));
    return { results: [{ logDir: "topics", topics: sizes }] };
  },

  // Metadata lists the leader as the first replica, so it is always the preferred one.
  ElectLeaders: ({ topicPartitions }, { broker }) =>
    orErrorCode(async () => {
      const state = await broker.current();
      const replicaElectionResults = (topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => ({
          partitionId,
          errorCode: exists(state, topic, partitionId)
            ? ERROR.ELECTION_NOT_NEEDED
            : ERROR.UNKNOWN_TOPIC_OR_PARTITION,
        })),
      }));
      return { replicaElectionResults };
    }, ADMIN_CODES),

  ListPartitionReassignments: async () => ({ topics: [] }),

  // The only possible assignment is the current one.
  AlterPartitionReassignments: ({ topics }, caller) =>
    orErrorCode(async () => {
      const state = await caller.broker.current();
      const all = nodesOf(caller).map(({ nodeId }) => nodeId);
      const resultOf = (replicas: readonly number[] | null): object => {
        if (!replicas) return { errorCode: ERROR.NO_REASSIGNMENT_IN_PROGRESS };
        if (replicas.length === all.length && all.every((id) => replicas.includes(id))) return {};
        const errorMessage = `every partition has a replica on each of the nodes ${all.join(", ")}`;
        return { errorCode: ERROR.INVALID_REPLICA_ASSIGNMENT, errorMessage };
      };
      const responses = topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, replicas }) => ({
          partitionIndex,
          ...(exists(state, name, partitionIndex)
            ? resultOf(replicas)
            : { errorCode: ERROR.UNKNOWN_TOPIC_OR_PARTITION }),
        })),
      }));
      return { responses };
    }, ADMIN_CODES),

  // These respond as a Kafka broker without an authorizer does.
  DescribeAcls: async () => NO_ACLS,
  CreateAcls: async ({ creations }) => ({ results: creations.map(() => NO_ACLS) }),
  DeleteAcls: async ({ filters }) => ({ filterResults: filters.map(() => NO_ACLS) }),
};

function exists(state: QueueState, topic: string, index: number): boolean {
  return state.partitions.has(partitionKeyOf(state, topic, index));
}

/** The size of a partition on this node, including batches that await the next checkpoint. */
function storedBytes(broker: Broker, key: string): number {
  const { length, tail } = broker.raft.machine.logOf(key);
  return tail.reduce((sum, { bytes }) => sum + bytes.length, length);
}
