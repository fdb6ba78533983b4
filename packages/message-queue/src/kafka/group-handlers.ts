import { randomId } from "../broker.ts";
import { type Identity, requireGeneration, requireMember } from "../core/classic-group.ts";
import { assignmentOf, ASSIGNORS, JOINS } from "../core/consumer-group.ts";
import {
  type Group,
  keyOf,
  memberAs,
  type PartitionKey,
  type QueueState,
  splitKey,
} from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import {
  type Asker,
  each,
  ERROR,
  type Handlers,
  leadingState,
  OF_COORDINATOR,
  tried,
} from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

const SESSION_MS = { least: 500, most: 1_800_000, ofConsumers: 45_000 };
const MAX_GIVEN_IDS = 10_000;
/** Whoever waits for a group looks at least so often. */
const LOOK_MS = 5_000;

/** Members of groups, by both protocols. */
export const GROUP_HANDLERS: Handlers<
  | "JoinGroup"
  | "SyncGroup"
  | "Heartbeat"
  | "LeaveGroup"
  | "ConsumerGroupHeartbeat"
  | "ListGroups"
  | "DescribeGroups"
  | "ConsumerGroupDescribe"
  | "DeleteGroups"
> = {
  JoinGroup: async (request, asker) => ({
    memberId: request.memberId,
    ...(await tried(() => join(request, asker), OF_COORDINATOR)),
  }),

  SyncGroup: (request, asker) =>
    tried(async () => {
      const who = { ...identityOf(request), epoch: request.generationId };
      const assignments = new Map(
        request.assignments.map(({ memberId, assignment }) => [
          memberId,
          assignment.toString("base64"),
        ]),
      );
      await asker.broker.command("syncGroup", { ...who, assignments });
      return awaited(asker, who, (group) => {
        const { phase, epoch, protocolType, protocol: protocolName } = group;
        if (phase === "PreparingRebalance" || epoch !== who.epoch) throw rebalancing();
        const assignment = bytesOf(requireMember(group, who).assignment);
        return phase === "Stable" ? { protocolType, protocolName, assignment } : undefined;
      });
    }, OF_COORDINATOR),

  Heartbeat: (request, { broker }) =>
    tried(async () => {
      const who = { ...identityOf(request), epoch: request.generationId };
      broker.deadlines.heard(who.group, who.member);
      const { groups } = await leadingState(broker);
      if (requireGeneration(groups.get(who.group), who).phase === "PreparingRebalance")
        throw rebalancing();
    }, OF_COORDINATOR),

  LeaveGroup: ({ groupId, memberId, members }, { broker, version }) =>
    tried(async () => {
      const group = (await leadingState(broker)).groups.get(groupId);
      const leave = async (id: string, instance: string | null): Promise<void> => {
        const member = id || (group && memberAs(group.classic, instance)) || "";
        requireMember(group, { member, instance });
        await broker.command("removeMembers", { group: groupId, members: [member] });
      };
      if (version < 3) return leave(memberId, null);
      return {
        members: await each(members, async (one) => ({
          ...one,
          ...(await tried(() => leave(one.memberId, one.groupInstanceId), OF_COORDINATOR)),
        })),
      };
    }, OF_COORDINATOR),

  ConsumerGroupHeartbeat: (request, asker) =>
    tried(() => heartbeat(request, asker), OF_COORDINATOR),

  // Clients ask every node, and put the answers together.
  ListGroups: ({ statesFilter, typesFilter }, { broker }) =>
    tried(
      async () => {
        const { groups } = await broker.current();
        const passes = (filter: readonly string[], value: string): boolean =>
          filter.length === 0 || filter.some((one) => one.toLowerCase() === value.toLowerCase());
        const all = [...(broker.leads ? groups : [])].map(([groupId, group]) => ({
          groupId,
          protocolType: group.protocolType,
          groupState: stateOf(group),
          groupType: group.consumers.size > 0 ? "consumer" : "classic",
        }));
        return {
          groups: all.filter(
            (one) => passes(statesFilter, one.groupState) && passes(typesFilter, one.groupType),
          ),
        };
      },
      { unavailable: ERROR.COORDINATOR_LOAD_IN_PROGRESS },
    ),

  DescribeGroups: async ({ groups }, { broker }) => ({
    groups: await byGroup(groups, async (name) => {
      const group = (await leadingState(broker)).groups.get(name);
      if (!group) return { groupState: "Dead" };
      const members = [...group.classic].map(
        ([memberId, { instance, client, host, protocols, assignment }]) => ({
          memberId,
          groupInstanceId: instance,
          clientId: client,
          clientHost: host,
          memberMetadata: bytesOf(protocols.get(group.protocol)),
          memberAssignment: bytesOf(assignment),
        }),
      );
      return {
        groupState: group.phase,
        protocolType: group.protocolType,
        protocolData: group.protocol,
        members,
      };
    }),
  }),

  ConsumerGroupDescribe: async ({ groupIds }, { broker }) => ({
    groups: await byGroup(groupIds, async (name) => {
      const state = await leadingState(broker);
      const group = state.groups.get(name);
      if (!group?.consumers.size)
        throw new QueueError("unknown-group", "it has no members by this protocol");
      const members = [...group.consumers].map(([memberId, member]) => ({
        memberId,
        instanceId: member.instance,
        memberEpoch: member.epoch,
        clientId: member.client,
        clientHost: member.host,
        subscribedTopicNames: member.topics,
        assignment: { topicPartitions: byTopic(state, assignmentOf(member).keys) },
        targetAssignment: { topicPartitions: byTopic(state, member.target) },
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
};

async function join(request: Requests["JoinGroup"], asker: Asker): Promise<Responses["JoinGroup"]> {
  const { broker, givenIds, client, host, version } = asker;
  const { sessionTimeoutMs: sessionMs, protocolType } = request;
  broker.requireLeader();
  if (request.groupId === "") return { errorCode: ERROR.INVALID_GROUP_ID };
  if (sessionMs < SESSION_MS.least || sessionMs > SESSION_MS.most)
    return { errorCode: ERROR.INVALID_SESSION_TIMEOUT };
  const memberId = request.memberId || `${client.slice(0, 255)}-${randomId(broker.env.random)}`;
  const who = identityOf({ ...request, memberId });
  if (!request.memberId && who.instance === null && version >= 4) {
    // The group learns of it when it is used: one that never is holds up nobody.
    if (givenIds.add(memberId).size > MAX_GIVEN_IDS)
      givenIds.delete(givenIds.values().next().value!);
    return { errorCode: ERROR.MEMBER_ID_REQUIRED, memberId };
  }
  const generation = await broker.command("joinGroup", {
    ...who,
    client,
    host,
    sessionMs,
    protocolType,
    rebalanceMs: version === 0 ? sessionMs : request.rebalanceTimeoutMs,
    protocols: new Map(
      request.protocols.map(({ name, metadata }) => [name, metadata.toString("base64")]),
    ),
    isNew: !request.memberId || givenIds.delete(memberId),
  });
  return awaited(asker, who, ({ epoch, leader, protocol, classic }) => {
    if (epoch < generation) return undefined;
    const members = [...(leader === memberId ? classic : [])].map(
      ([id, { instance, protocols }]) => ({
        memberId: id,
        groupInstanceId: instance,
        metadata: bytesOf(protocols.get(protocol)),
      }),
    );
    return { generationId: epoch, protocolType, protocolName: protocol, leader, memberId, members };
  });
}

/** Looks at each change of a member's group, until there is an answer. */
async function awaited<T>(
  { broker, signal }: Asker,
  who: Identity,
  answerOf: (group: Group) => T | undefined,
): Promise<T> {
  while (!signal.aborted) {
    broker.requireLeader();
    const group = broker.state.groups.get(who.group);
    requireMember(group, who);
    broker.deadlines.heard(who.group, who.member);
    const answer = answerOf(group!);
    if (answer) return answer;
    await broker.changeOf([who.group], LOOK_MS, signal);
  }
  throw new QueueError("closed", "the connection has ended");
}

async function heartbeat(
  request: Requests["ConsumerGroupHeartbeat"],
  { broker, client, host }: Asker,
): Promise<Responses["ConsumerGroupHeartbeat"]> {
  const { groupId: group, serverAssignor: assignor, memberEpoch, topicPartitions } = request;
  if (group === "")
    return { errorCode: ERROR.INVALID_REQUEST, errorMessage: "the group has no name" };
  if (request.subscribedTopicRegex) {
    return {
      errorCode: ERROR.INVALID_REGULAR_EXPRESSION,
      errorMessage: "topics are matched by patterns in the classic protocol only",
    };
  }
  if (assignor !== null && !ASSIGNORS.includes(assignor)) {
    return {
      errorCode: ERROR.UNSUPPORTED_ASSIGNOR,
      errorMessage: `there are ${ASSIGNORS.join(" and ")}`,
    };
  }
  const memberId = request.memberId || randomId(broker.env.random);
  const owned =
    topicPartitions?.flatMap(({ topicId, partitions }) =>
      partitions.map((index) => keyOf(topicId, index)),
    ) ?? null;
  const { epoch, keys, pauseMs } = await broker.heartbeat({
    group,
    member: memberId,
    epoch: memberEpoch,
    instance: request.instanceId,
    client,
    host,
    protocolType: "consumer",
    assignor,
    owned,
    sessionMs: SESSION_MS.ofConsumers,
    rebalanceMs: request.rebalanceTimeoutMs,
    topics: request.subscribedTopicNames?.toSorted() ?? null,
  });
  const assignment = epoch < JOINS ? null : { topicPartitions: byTopic(broker.state, keys) };
  return { memberId, memberEpoch: epoch, heartbeatIntervalMs: pauseMs, assignment };
}

export function identityOf(
  request: Pick<Requests["Heartbeat"], "groupId" | "memberId" | "groupInstanceId">,
): Identity {
  return { group: request.groupId, member: request.memberId, instance: request.groupInstanceId };
}

export function byTopic(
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

function byGroup(
  names: readonly string[],
  answer: (name: string) => Promise<object>,
): Promise<object[]> {
  return each(names, async (groupId) => ({
    groupId,
    ...(await tried(() => answer(groupId), OF_COORDINATOR)),
  }));
}

function stateOf({ consumers, epoch, phase }: Group): string {
  const moves = [...consumers.values()].some(
    (one) => one.epoch !== epoch || one.held.size !== one.target.length,
  );
  return moves ? "Reconciling" : phase;
}

function bytesOf(base64 = ""): Buffer {
  return Buffer.from(base64, "base64");
}

function rebalancing(): QueueError {
  return new QueueError("rebalancing", "the members are to join again");
}
