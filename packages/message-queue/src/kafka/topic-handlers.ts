import { randomId } from "../broker.ts";
import { type BrokerAddress, topicOf, type TopicState } from "../core/state.ts";
import { requireName } from "../core/topics.ts";
import { QueueError } from "../queue-error.ts";
import { each, ERROR, type Handlers, type Listener, retriedAs, tried } from "./handlers.ts";
import type { Requests } from "./messages.generated.ts";
import { configured, describeConfigs } from "./topic-configs.ts";

/** Any node takes these, and hands them to the leader. */
const FORWARD = { forward: true };
const TIMED_OUT = retriedAs(ERROR.REQUEST_TIMED_OUT);
/** After that, clients are told that nobody leads. */
const METADATA_MS = 1_000;
const TOPIC_RESOURCE = 2;

interface Node extends BrokerAddress {
  readonly nodeId: number;
}

/** Nodes are numbered in the order in which they first served Kafka's clients. */
async function nodesOf({
  broker,
  address,
}: Listener): Promise<{ readonly brokers: readonly Node[]; readonly leader: Node | undefined }> {
  const { errorCode } = await tried(async () => void (await broker.current(METADATA_MS)));
  const { voters } = broker.raft.status();
  const brokers = [...new Map(broker.state.brokers).set(broker.nodeId, address)]
    .map(([name, { host, port }], at) => ({ name, nodeId: at + 1, host, port }))
    .filter(({ name }) => voters.includes(name));
  return {
    brokers,
    leader: errorCode ? undefined : brokers.find(({ name }) => name === broker.leader),
  };
}

/** Who is where, and what topics there are. */
export const TOPIC_HANDLERS: Handlers<
  | "Metadata"
  | "FindCoordinator"
  | "CreateTopics"
  | "CreatePartitions"
  | "DeleteTopics"
  | "DescribeConfigs"
  | "IncrementalAlterConfigs"
> = {
  Metadata: async ({ topics: asked, allowAutoTopicCreation }, asker) => {
    const { broker, version } = asker;
    const { brokers, leader } = await nodesOf(asker);
    const replicas = brokers.map(({ nodeId }) => nodeId);
    const leaderId = leader?.nodeId ?? -1;
    const errorCode = leader ? 0 : ERROR.LEADER_NOT_AVAILABLE;
    const described = ({ id, name, partitions }: TopicState) => ({
      name,
      topicId: id,
      partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({
        errorCode,
        partitionIndex,
        leaderId,
        replicaNodes: replicas,
        isrNodes: replicas,
      })),
    });
    const find = async (name: string | undefined): Promise<object> => {
      const known = broker.state.topics.get(name ?? "");
      if (known) return described(known);
      if (!leader || name === undefined) return { errorCode: errorCode || ERROR.UNKNOWN_TOPIC_ID };
      requireName(name);
      if (!allowAutoTopicCreation || !asker.autoCreateTopics)
        return { errorCode: ERROR.UNKNOWN_TOPIC_OR_PARTITION };
      return described(
        await broker.command(
          "createTopic",
          { ...asker.topicDefaults, name, id: randomId(broker.env.random) },
          FORWARD,
        ),
      );
    };
    const later = {
      ...retriedAs(ERROR.LEADER_NOT_AVAILABLE),
      "topic-exists": ERROR.LEADER_NOT_AVAILABLE,
    };
    const topics =
      !asked || (version === 0 && asked.length === 0)
        ? [...broker.state.topics.values()].map(described)
        : await each(asked, async (topic) => ({
            ...topic,
            ...(await tried(
              () => find(topic.name || broker.state.names.get(topic.topicId)),
              later,
            )),
          }));
    return { brokers, clusterId: "quorate", controllerId: leaderId, topics };
  },

  FindCoordinator: async ({ coordinatorKeys }, asker) => {
    const { leader = { errorCode: ERROR.COORDINATOR_NOT_AVAILABLE, nodeId: -1, port: -1 } } =
      await nodesOf(asker);
    return { ...leader, coordinators: coordinatorKeys.map((key) => ({ key, ...leader })) };
  },

  CreateTopics: async ({ topics, validateOnly }, asker) => ({
    topics: await each(topics, async (topic) => ({
      name: topic.name,
      ...(await tried(() => create(asker, topic, validateOnly), TIMED_OUT)),
    })),
  }),

  CreatePartitions: async ({ topics, validateOnly: isTrial }, { broker }) => ({
    results: await each(topics, async ({ name, count: partitions }) => {
      const add = async (): Promise<void> => {
        if (topicOf(await broker.current(), name).partitions === partitions) {
          throw new QueueError(
            "invalid-partitions",
            `"${name}" has ${partitions} partitions already`,
          );
        }
        await broker.command("changeTopic", { name, partitions, isTrial }, FORWARD);
      };
      return { name, ...(await tried(add, TIMED_OUT)) };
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
        return { ...topic, ...(await tried(remove, TIMED_OUT)) };
      },
    ),
  }),

  DescribeConfigs: async ({ resources }, { broker }) => ({
    results: await each(resources, async ({ configurationKeys: names, ...resource }) => {
      const describe = async (): Promise<object> => {
        if (resource.resourceType !== TOPIC_RESOURCE) return {};
        const all = describeConfigs(topicOf(await broker.current(), resource.resourceName));
        return { configs: all.filter(({ name }) => !names?.length || names.includes(name)) };
      };
      return { ...resource, ...(await tried(describe, TIMED_OUT)) };
    }),
  }),

  IncrementalAlterConfigs: async ({ resources, validateOnly: isTrial }, { broker }) => ({
    responses: await each(resources, async ({ configs, ...resource }) => {
      const alter = async (): Promise<void> => {
        if (resource.resourceType !== TOPIC_RESOURCE)
          throw new QueueError("invalid-option", "only topics have settings that can be changed");
        const topic = topicOf(await broker.current(), resource.resourceName);
        await broker.command(
          "changeTopic",
          { ...configured(topic, configs), name: topic.name, isTrial },
          FORWARD,
        );
      };
      return { ...resource, ...(await tried(alter, TIMED_OUT)) };
    }),
  }),
};

async function create(
  { broker, topicDefaults }: Listener,
  wanted: Requests["CreateTopics"]["topics"][number],
  isTrial: boolean,
): Promise<object> {
  const { name, numPartitions, assignments, configs } = wanted;
  const replicationFactor = broker.raft.status().voters.length;
  if (wanted.replicationFactor === 0 || wanted.replicationFactor > replicationFactor) {
    const errorMessage = `each node has a copy of every topic, and there are ${replicationFactor}`;
    return { errorCode: ERROR.INVALID_REPLICATION_FACTOR, errorMessage };
  }
  const partitions =
    numPartitions === -1 ? assignments.length || topicDefaults.partitions : numPartitions;
  const settings = { ...configured(topicDefaults, configs), partitions };
  const topic = await broker.command(
    "createTopic",
    { ...settings, name, id: randomId(broker.env.random), isTrial },
    FORWARD,
  );
  return {
    topicId: topic.id,
    numPartitions: topic.partitions,
    replicationFactor,
    configs: describeConfigs(topic),
  };
}
