import { topicOf, type TopicSettings } from "../core/state.ts";
import {
  allConfigsOf,
  applyConfigChanges,
  type ConfigChange,
  explicitConfigsOf,
} from "../core/topic-configs.ts";
import { requireName } from "../core/topics.ts";
import { nodesOf } from "./cluster-handlers.ts";
import {
  ADMIN_CODES,
  each,
  ERROR,
  FORWARD,
  type Handlers,
  type Listener,
  orErrorCode,
} from "./handlers.ts";
import type { Responses } from "./messages.generated.ts";

const TOPIC_RESOURCE = 2;
const BROKER_RESOURCE = 4;
/** Values of `configSource`. */
const TOPIC_CONFIG = 1;
const STATIC_BROKER_CONFIG = 4;
const DEFAULT_CONFIG = 5;
/** Kafka's broker configs that supply the default of a topic config. */
const TOPIC_DEFAULTS = {
  "log.cleanup.policy": "cleanup.policy",
  "log.retention.ms": "retention.ms",
  "log.retention.bytes": "retention.bytes",
  "log.cleaner.delete.retention.ms": "delete.retention.ms",
  "log.cleaner.min.compaction.lag.ms": "min.compaction.lag.ms",
  "log.message.timestamp.type": "message.timestamp.type",
  "message.max.bytes": "max.message.bytes",
};

/** Kafka's defaults for `group.max.session.timeout.ms` and `transaction.max.timeout.ms`. */
export const MAX_SESSION_MS = 1_800_000;
export const MAX_TRANSACTION_MS = 900_000;

interface ConfigEntry {
  readonly name: string;
  readonly value: string;
  readonly configSource: number;
  readonly readOnly?: boolean;
}

interface AlterRequest {
  readonly resources: readonly {
    readonly resourceType: number;
    readonly resourceName: string;
    readonly configs: readonly ConfigChange[];
  }[];
  readonly validateOnly: boolean;
}

/** Reads and changes the configs of topics and brokers. */
export const CONFIG_HANDLERS: Handlers<
  "DescribeConfigs" | "AlterConfigs" | "IncrementalAlterConfigs"
> = {
  DescribeConfigs: async ({ resources }, caller) => {
    const { broker } = caller;
    const describe = async (type: number, name: string): Promise<readonly ConfigEntry[] | null> => {
      if (type === TOPIC_RESOURCE) {
        requireName(name);
        return describeTopicConfigs(caller, topicOf(await broker.current(), name));
      }
      // An empty name requests the cluster's dynamic defaults, and there are none.
      return type === BROKER_RESOURCE && name !== "" ? describeBrokerConfigs(caller, name) : [];
    };
    const results = await each(resources, async ({ configurationKeys: keys, ...resource }) => ({
      ...resource,
      ...(await orErrorCode(async () => {
        const all = await describe(resource.resourceType, resource.resourceName);
        if (!all) return { errorCode: ERROR.INVALID_REQUEST, errorMessage: "unknown broker ID" };
        return { configs: all.filter(({ name }) => !keys?.length || keys.includes(name)) };
      }, ADMIN_CODES)),
    }));
    return { results };
  },

  AlterConfigs: (request, caller) => alter(caller, request, true),

  IncrementalAlterConfigs: (request, caller) => alter(caller, request, false),
};

async function alter(
  { broker }: Listener,
  { resources, validateOnly: isTrial }: AlterRequest,
  resetsConfigs: boolean,
): Promise<Responses["AlterConfigs"]> {
  const responses = await each(resources, async ({ configs: configChanges, ...resource }) => ({
    ...resource,
    ...(await orErrorCode(async () => {
      if (resource.resourceType !== TOPIC_RESOURCE) {
        const errorMessage = "only the configs of topics can be changed";
        return { errorCode: ERROR.INVALID_CONFIG, errorMessage };
      }
      const topic = topicOf(await broker.current(), resource.resourceName);
      // The command merges the changes again, so that concurrent requests keep each other's.
      const expected = applyConfigChanges(resetsConfigs ? {} : topic, configChanges);
      const { retention, maxMessageBytes } = expected;
      const change = { retention, maxMessageBytes, configChanges, resetsConfigs, isTrial };
      await broker.command("changeTopic", { ...change, name: topic.name }, FORWARD);
      return {};
    }, ADMIN_CODES)),
  }));
  return { responses };
}

/** Lists a topic's configs as DescribeConfigs and CreateTopics report them. */
export function describeTopicConfigs(listener: Listener, topic: TopicSettings): ConfigEntry[] {
  const explicit = explicitConfigsOf(topic);
  return [...new Map([...replicationConfigs(listener), ...allConfigsOf(topic)])].map(
    ([name, value]) => ({
      name,
      value,
      configSource: explicit.has(name) ? TOPIC_CONFIG : DEFAULT_CONFIG,
    }),
  );
}

/** The actual behavior, for configs that tools expect on every topic and broker. */
function replicationConfigs({ broker }: Listener): [name: string, value: string][] {
  const majority = Math.floor(broker.raft.status().voters.length / 2) + 1;
  return [
    ["min.insync.replicas", `${majority}`],
    ["unclean.leader.election.enable", "false"],
    ["compression.type", "producer"],
  ];
}

/** Returns `null` unless the ID is this node's: as in Kafka, a node knows only its own options. */
function describeBrokerConfigs(listener: Listener, id: string): ConfigEntry[] | null {
  const { broker, topicDefaults } = listener;
  const own = nodesOf(listener).find(({ name }) => name === broker.nodeId);
  if (`${own?.nodeId}` !== id) return null;
  const defaults = allConfigsOf(topicDefaults);
  const configs = {
    "broker.id": id,
    "node.id": id,
    "auto.create.topics.enable": listener.autoCreateTopics,
    "delete.topic.enable": true,
    "num.partitions": topicDefaults.partitions ?? 1,
    "default.replication.factor": broker.raft.status().voters.length,
    "group.min.session.timeout.ms": listener.minSessionTimeoutMs,
    "group.max.session.timeout.ms": MAX_SESSION_MS,
    "transaction.max.timeout.ms": MAX_TRANSACTION_MS,
  };
  return [
    ...Object.entries(configs),
    ...Object.entries(TOPIC_DEFAULTS).map(([name, of]) => [name, defaults.get(of)] as const),
    ...replicationConfigs(listener),
  ].map(([name, value]) => ({
    name,
    value: `${value}`,
    configSource: STATIC_BROKER_CONFIG,
    readOnly: true,
  }));
}
