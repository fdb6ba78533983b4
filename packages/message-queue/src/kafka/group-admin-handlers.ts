import { assignmentOf } from "../core/consumer-group.ts";
import { DEAD_LETTER_GROUP } from "../core/dead-letters.ts";
import {
  type Consumer,
  type Group,
  keysOf,
  type PartitionKey,
  type QueueState,
} from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { bytesOf, requireUserGroup } from "./group-handlers.ts";
import {
  COORDINATOR_CODES,
  each,
  ERROR,
  type Handlers,
  leadingState,
  orErrorCode,
  partitionKeyOf,
  partitionsByTopic,
} from "./handlers.ts";
import { type Api, WireReader, WireWriter } from "./wire.ts";

/** Version 0 of the consumer protocol, which classic members embed as opaque bytes. */
const CONSUMER_PROTOCOL: Api = {
  name: "ConsumerProtocol",
  key: -1,
  versions: [0, 0],
  flexibleFrom: Infinity,
  // The subscription. Later versions only append fields.
  request: [
    { name: "version", versions: [0, 0], type: "int16" },
    { name: "topics", versions: [0, 0], type: "string", isList: true },
    { name: "userData", versions: [0, 0], type: "bytes" },
  ],
  // The assignment.
  response: [
    { name: "version", versions: [0, 0], type: "int16" },
    {
      name: "topics",
      versions: [0, 0],
      isList: true,
      type: [
        { name: "topicName", versions: [0, 0], type: "string" },
        { name: "partitions", versions: [0, 0], type: "int32", isList: true },
      ],
    },
    { name: "userData", versions: [0, 0], type: "bytes" },
  ],
};

/** Lists, describes and deletes groups and their offsets. */
export const GROUP_ADMIN_HANDLERS: Handlers<
  "ListGroups" | "DescribeGroups" | "ConsumerGroupDescribe" | "DeleteGroups" | "OffsetDelete"
> = {
  // Clients query every node and merge the responses, so only the leader lists anything.
  ListGroups: ({ statesFilter, typesFilter }, { broker }) =>
    orErrorCode(
      async () => {
        const { groups } = await broker.current();
        const passesState = filterBy(statesFilter);
        const passesType = filterBy(typesFilter);
        const listed = [...(broker.leads ? groups : [])]
          .filter(([groupId]) => groupId !== DEAD_LETTER_GROUP)
          .map(([groupId, group]) => ({
            groupId,
            protocolType: protocolTypeOf(group),
            groupState: stateOf(group),
            groupType: group.consumers.size > 0 ? "consumer" : "classic",
          }))
          .filter(({ groupState, groupType }) => passesState(groupState) && passesType(groupType));
        return { groups: listed };
      },
      { unavailable: ERROR.COORDINATOR_LOAD_IN_PROGRESS },
    ),

  DescribeGroups: async ({ groups }, { broker }) => ({
    groups: await byGroup(groups, async (name) => {
      const state = await leadingState(broker);
      const group = state.groups.get(name);
      if (!group) return { groupState: "Dead" };
      const classic = [...group.classic].map(([memberId, member]) => ({
        memberId,
        groupInstanceId: member.instance,
        clientId: member.client,
        clientHost: member.host,
        memberMetadata: bytesOf(member.protocols.get(group.protocol)),
        memberAssignment: bytesOf(member.assignment),
      }));
      const consumers = [...group.consumers].map(([id, member]) => asClassic(state, id, member));
      return {
        groupState: group.phase,
        protocolType: protocolTypeOf(group),
        protocolData: group.protocol,
        members: [...classic, ...consumers],
      };
    }),
  }),

  ConsumerGroupDescribe: async ({ groupIds }, { broker }) => ({
    groups: await byGroup(groupIds, async (name) => {
      const state = await leadingState(broker);
      const group = state.groups.get(name);
      if (!group?.consumers.size)
        throw new QueueError("unknown-group", "the group has no members that use this protocol");
      const members = [...group.consumers].map(([memberId, member]) => ({
        memberId,
        instanceId: member.instance,
        memberEpoch: member.epoch,
        clientId: member.client,
        clientHost: member.host,
        subscribedTopicNames: member.topics,
        assignment: { topicPartitions: partitionsByTopic(state, assignedTo(state, member)) },
        targetAssignment: {
          topicPartitions: partitionsByTopic(
            state,
            member.leases ? assignedTo(state, member) : member.target,
          ),
        },
      }));
      return {
        groupState: stateOf(group),
        groupEpoch: group.epoch,
        assignmentEpoch: group.epoch,
        assignorName: group.protocol,
        members,
      };
    }),
  }),

  DeleteGroups: async ({ groupsNames }, { broker }) => ({
    results: await byGroup(groupsNames, async (group) => ({
      errorCode: (await broker.command("deleteGroup", { group })) ? 0 : ERROR.GROUP_ID_NOT_FOUND,
    })),
  }),

  OffsetDelete: ({ groupId, topics }, { broker }) =>
    orErrorCode(async () => {
      requireUserGroup(groupId);
      const state = await leadingState(broker);
      const group = state.groups.get(groupId);
      if (!group) return { errorCode: groupId ? ERROR.GROUP_ID_NOT_FOUND : ERROR.INVALID_GROUP_ID };
      if (group.classic.size > 0 && group.protocolType !== "consumer")
        return { errorCode: ERROR.NON_EMPTY_GROUP };
      const subscribed = subscribedTopics(group);
      const keys: string[] = [];
      const deleteOne = (topic: string, index: number): number => {
        const key = partitionKeyOf(state, topic, index);
        if (!state.partitions.has(key)) return ERROR.UNKNOWN_TOPIC_OR_PARTITION;
        if (!subscribed || subscribed.has(topic)) return ERROR.GROUP_SUBSCRIBED_TO_TOPIC;
        keys.push(key);
        return 0;
      };
      const results = topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({
          partitionIndex,
          errorCode: deleteOne(name, partitionIndex),
        })),
      }));
      if (keys.length > 0) await broker.command("deleteOffsets", { group: groupId, keys });
      return { topics: results };
    }, COORDINATOR_CODES),
};

/** Handles each distinct group once, so that repeating a name cannot multiply the response. */
function byGroup(
  names: readonly string[],
  handle: (name: string) => Promise<object>,
): Promise<object[]> {
  return each([...new Set(names)], async (groupId) => ({
    groupId,
    ...(await orErrorCode(() => {
      requireUserGroup(groupId);
      return handle(groupId);
    }, COORDINATOR_CODES)),
  }));
}

/** Matches without regard to case. An empty filter matches everything. */
function filterBy(filter: readonly string[]): (value: string) => boolean {
  const accepted = new Set(filter.map((value) => value.toLowerCase()));
  return (value) => accepted.size === 0 || accepted.has(value.toLowerCase());
}

/** Workers appear as consumers, because Kafka's tools reject groups of any other type. */
function protocolTypeOf({ protocolType, classic }: Group): string {
  return protocolType === "worker" && classic.size === 0 ? "consumer" : protocolType;
}

function stateOf({ consumers, epoch, phase }: Group): string {
  const isReconciling = [...consumers.values()].some(
    (member) => member.epoch !== epoch || member.held.size !== member.target.length,
  );
  return isReconciling ? "Reconciling" : phase;
}

/** A worker takes jobs from every partition of its topic. */
function assignedTo(state: QueueState, member: Consumer): readonly PartitionKey[] {
  if (!member.leases) return assignmentOf(member).keys;
  const topic = state.topics.get(member.topics[0]!);
  return topic ? keysOf(topic) : [];
}

/** Describes a member of the newer protocol for clients that know only DescribeGroups. */
function asClassic(state: QueueState, memberId: string, member: Consumer): object {
  const encode = (layout: Api["request"], topics: readonly unknown[]): Buffer => {
    const writer = new WireWriter(CONSUMER_PROTOCOL, 0);
    writer.structure(layout, { topics });
    return Buffer.concat(writer.finish()).subarray(4);
  };
  const assigned = partitionsByTopic(state, assignedTo(state, member));
  return {
    memberId,
    groupInstanceId: member.instance,
    clientId: member.client,
    clientHost: member.host,
    memberMetadata: encode(CONSUMER_PROTOCOL.request, member.topics),
    memberAssignment: encode(CONSUMER_PROTOCOL.response, assigned),
  };
}

/** Returns `undefined` if a subscription cannot be parsed, in which case any topic may be in use. */
function subscribedTopics({ classic, consumers }: Group): ReadonlySet<string> | undefined {
  const subscriptions = [...classic.values()].flatMap(({ protocols }) => [...protocols.values()]);
  const parse = (subscription: string): readonly string[] => {
    const reader = new WireReader(bytesOf(subscription), CONSUMER_PROTOCOL, 0);
    return reader.structure(CONSUMER_PROTOCOL.request)["topics"] as string[];
  };
  try {
    return new Set([
      ...subscriptions.flatMap(parse),
      ...[...consumers.values()].flatMap(({ topics }) => topics),
    ]);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
