import { randomId } from "../broker.ts";
import { topicOf, type TopicState } from "../core/state.ts";
import { applyConfigChanges, explicitConfigsOf } from "../core/topic-configs.ts";
import { requireName, wasJustDeleted } from "../core/topics.ts";
import { QueueError } from "../queue-error.ts";
import { CLUSTER_ID, clusterOf } from "./cluster-handlers.ts";
import { describeTopicConfigs } from "./config-handlers.ts";
import {
  ADMIN_CODES,
  distinct,
  each,
  ERROR,
  FORWARD,
  type Handlers,
  type Listener,
  orErrorCode,
  retriedAs,
} from "./handlers.ts";
import type { Requests } from "./messages.generated.ts";

/** Lists, creates, extends and deletes topics. */
export const TOPIC_HANDLERS: Handlers<
  "Metadata" | "CreateTopics" | "CreatePartitions" | "DeleteTopics"
> = {
  Metadata: async ({ topics: requested, allowAutoTopicCreation }, caller) => {
    const { broker, version } = caller;
    const { nodes, brokers, leader, controllerId } = await clusterOf(caller);
    const leaderId = leader?.nodeId ?? -1;
    // Tools treat the first replica as the preferred leader.
    const replicas = nodes
      .map(({ nodeId }) => nodeId)
      .toSorted((a, b) => Number(b === leaderId) - Number(a === leaderId));
    const isLive = (id: number): boolean => brokers.some(({ nodeId }) => nodeId === id);
    const isrNodes = replicas.filter(isLive);
    const offlineReplicas = replicas.filter((id) => !isLive(id));
    const errorCode = leader ? 0 : ERROR.LEADER_NOT_AVAILABLE;
    const described = ({ id, name, partitions }: TopicState) => ({
      name,
      topicId: id,
      partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({
        errorCode,
        partitionIndex,
        leaderId,
        replicaNodes: replicas,
        isrNodes,
        offlineReplicas,
      })),
    });
    const find = async (name: string | undefined): Promise<object> => {
      const known = broker.state.topics.get(name ?? "");
      if (known) return described(known);
      if (!leader || name === undefined) return { errorCode: errorCode || ERROR.UNKNOWN_TOPIC_ID };
      requireName(name);
      const creates = allowAutoTopicCreation && caller.autoCreateTopics;
      if (!creates || wasJustDeleted(broker.state, name, broker.env.clock.wallTime()))
        return { errorCode: ERROR.UNKNOWN_TOPIC_OR_PARTITION };
      return described(
        await broker.command(
          "createTopic",
          { ...caller.topicDefaults, name, id: randomId(broker.env.random) },
          FORWARD,
        ),
      );
    };
    const retryCodes = {
      ...retriedAs(ERROR.LEADER_NOT_AVAILABLE),
      "topic-exists": ERROR.LEADER_NOT_AVAILABLE,
    };
    const nameOf = (topic: { name: string | null; topicId: string }): string | undefined =>
      topic.name || broker.state.names.get(topic.topicId);
    const topics =
      !requested || (version === 0 && requested.length === 0)
        ? [...broker.state.topics.values()].map(described)
        : await each(
            distinct(requested, (topic) => nameOf(topic) ?? topic.topicId),
            async (topic) => ({
              ...topic,
              ...(await orErrorCode(() => find(nameOf(topic)), retryCodes)),
            }),
          );
    return { brokers, clusterId: CLUSTER_ID, controllerId, topics };
  },

  CreateTopics: async ({ topics, validateOnly }, caller) => {
    const unique = distinct(topics, ({ name }) => name);
    const firsts = new Set(unique);
    const repeated = new Set(topics.filter((topic) => !firsts.has(topic)).map(({ name }) => name));
    const duplicate = {
      errorCode: ERROR.INVALID_REQUEST,
      errorMessage: "the request names this topic more than once",
    };
    return {
      topics: await each(unique, async (topic) => ({
        name: topic.name,
        ...(repeated.has(topic.name)
          ? duplicate
          : await orErrorCode(() => create(caller, topic, validateOnly), ADMIN_CODES)),
      })),
    };
  },

  CreatePartitions: async ({ topics, validateOnly: isTrial }, { broker }) => ({
    results: await each(topics, async ({ name, count: partitions }) => {
      const add = async (): Promise<void> => {
        if (topicOf(await broker.current(), name).partitions === partitions) {
          throw new QueueError(
            "invalid-partitions",
            `"${name}" already has ${partitions} partitions`,
          );
        }
        await broker.command("changeTopic", { name, partitions, isTrial }, FORWARD);
      };
      return { name, ...(await orErrorCode(add, ADMIN_CODES)) };
    }),
  }),

  DeleteTopics: async ({ topics, topicNames }, { broker }) => ({
    responses: await each<Partial<(typeof topics)[number]>, object>(
      [...topics, ...topicNames.map((name) => ({ name }))],
      async (topic) => {
        const remove = async (): Promise<object> => {
          const state = await broker.current();
          const name = topic.name ?? state.names.get(topic.topicId!);
          if (name === undefined) return { errorCode: ERROR.UNKNOWN_TOPIC_ID };
          const { id } = topicOf(state, name);
          await broker.command("deleteTopic", { id }, FORWARD);
          return { name, topicId: id };
        };
        return { ...topic, ...(await orErrorCode(remove, ADMIN_CODES)) };
      },
    ),
  }),
};

async function create(
  listener: Listener,
  wanted: Requests["CreateTopics"]["topics"][number],
  isTrial: boolean,
): Promise<object> {
  const { broker, topicDefaults } = listener;
  const { name, numPartitions, assignments, configs } = wanted;
  const replicationFactor = broker.raft.status().voters.length;
  const isValid = wanted.replicationFactor === -1 || wanted.replicationFactor > 0;
  if (!isValid || wanted.replicationFactor > replicationFactor) {
    const errorMessage = `the replication factor must be -1 or from 1 to ${replicationFactor}, the number of nodes`;
    return { errorCode: ERROR.INVALID_REPLICATION_FACTOR, errorMessage };
  }
  const partitions =
    numPartitions === -1 ? assignments.length || topicDefaults.partitions : numPartitions;
  const defaults = [...explicitConfigsOf(topicDefaults)].map(([key, value]) => ({
    name: key,
    value,
  }));
  const configChanges = [...defaults, ...configs];
  const { retention, maxMessageBytes } = applyConfigChanges({}, configChanges);
  const settings = { partitions, retention, maxMessageBytes, configChanges };
  const topic = await broker.command(
    "createTopic",
    { ...settings, name, id: randomId(broker.env.random), isTrial },
    FORWARD,
  );
  return {
    topicId: topic.id,
    numPartitions: topic.partitions,
    replicationFactor,
    configs: describeTopicConfigs(listener, topic),
  };
}
