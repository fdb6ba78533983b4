import { randomId } from "../broker.ts";
import { type Identity, requireGeneration, requireMember } from "../core/classic-group.ts";
import { ASSIGNORS, JOINS } from "../core/consumer-group.ts";
import { DEAD_LETTER_GROUP } from "../core/dead-letters.ts";
import { type Group, keyOf, memberAs } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { MAX_SESSION_MS } from "./config-handlers.ts";
import {
  type Caller,
  each,
  ERROR,
  type Handlers,
  leadingState,
  COORDINATOR_CODES,
  orErrorCode,
  partitionsByTopic,
} from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

/** Kafka's default session timeout in the newer protocol, where the server chooses it. */
const CONSUMER_SESSION_MS = 45_000;
/** Beyond this many, the oldest pending ID is evicted and its member has to request another. */
const MAX_PENDING_IDS = 10_000;
/** A request that waits for its group renews the member's session at least this often. */
const POLL_INTERVAL_MS = 5_000;

/** Group membership, in the classic protocol and in that of KIP-848. */
export const GROUP_HANDLERS: Handlers<
  "JoinGroup" | "SyncGroup" | "Heartbeat" | "LeaveGroup" | "ConsumerGroupHeartbeat"
> = {
  JoinGroup: async (request, caller) => ({
    memberId: request.memberId,
    ...(await orErrorCode(() => join(request, caller), COORDINATOR_CODES)),
  }),

  SyncGroup: (request, caller) =>
    orErrorCode(async () => {
      const who = { ...identityOf(request), epoch: request.generationId };
      const assignments = new Map(
        request.assignments.map(({ memberId, assignment }) => [
          memberId,
          assignment.toString("base64"),
        ]),
      );
      await caller.broker.command("syncGroup", { ...who, assignments });
      return waitForGroup(caller, who, (group) => {
        const { phase, epoch, protocolType, protocol: protocolName } = group;
        if (phase === "PreparingRebalance" || epoch !== who.epoch) throw rebalancing();
        const assignment = bytesOf(requireMember(group, who).assignment);
        return phase === "Stable" ? { protocolType, protocolName, assignment } : undefined;
      });
    }, COORDINATOR_CODES),

  Heartbeat: (request, { broker }) =>
    orErrorCode(async () => {
      const who = { ...identityOf(request), epoch: request.generationId };
      broker.deadlines.recordContact(who.group, who.member);
      const { groups } = await leadingState(broker);
      if (requireGeneration(groups.get(who.group), who).phase === "PreparingRebalance")
        throw rebalancing();
    }, COORDINATOR_CODES),

  LeaveGroup: ({ groupId, memberId, members }, { broker, version }) =>
    orErrorCode(async () => {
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
          ...(await orErrorCode(() => leave(one.memberId, one.groupInstanceId), COORDINATOR_CODES)),
        })),
      };
    }, COORDINATOR_CODES),

  ConsumerGroupHeartbeat: (request, caller) =>
    orErrorCode(() => heartbeat(request, caller), COORDINATOR_CODES),
};

async function join(
  request: Requests["JoinGroup"],
  caller: Caller,
): Promise<Responses["JoinGroup"]> {
  const { broker, pendingMemberIds, client, host, version, minSessionTimeoutMs } = caller;
  const { sessionTimeoutMs: sessionMs, protocolType } = request;
  broker.requireLeader();
  if (request.groupId === "") return { errorCode: ERROR.INVALID_GROUP_ID };
  if (sessionMs < minSessionTimeoutMs || sessionMs > MAX_SESSION_MS)
    return { errorCode: ERROR.INVALID_SESSION_TIMEOUT };
  if (protocolType === "" || request.protocols.length === 0)
    return { errorCode: ERROR.INCONSISTENT_GROUP_PROTOCOL };
  const memberId = request.memberId || `${client.slice(0, 255)}-${randomId(broker.env.random)}`;
  const who = identityOf({ ...request, memberId });
  if (!request.memberId && who.instance === null && version >= 4) {
    // The ID enters the group only when it is used, so an abandoned one blocks no rebalance.
    if (pendingMemberIds.add(memberId).size > MAX_PENDING_IDS)
      pendingMemberIds.delete(pendingMemberIds.values().next().value!);
    return { errorCode: ERROR.MEMBER_ID_REQUIRED, memberId };
  }
  const generation = await broker.command("joinGroup", {
    ...who,
    client,
    host,
    sessionMs,
    protocolType,
    // Version 0 has no rebalance timeout, and the field defaults to -1.
    rebalanceMs: request.rebalanceTimeoutMs < 0 ? sessionMs : request.rebalanceTimeoutMs,
    protocols: new Map(
      request.protocols.map(({ name, metadata }) => [name, metadata.toString("base64")]),
    ),
    isNew: !request.memberId || pendingMemberIds.delete(memberId),
  });
  return waitForGroup(caller, who, ({ epoch, leader, protocol, classic }) => {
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

/** Evaluates `responseOf` after each change of the member's group, until it returns a response. */
async function waitForGroup<T>(
  { broker, signal }: Caller,
  who: Identity,
  responseOf: (group: Group) => T | undefined,
): Promise<T> {
  while (!signal.aborted) {
    broker.requireLeader();
    const group = broker.state.groups.get(who.group);
    requireMember(group, who);
    broker.deadlines.recordContact(who.group, who.member);
    const response = responseOf(group!);
    if (response) return response;
    await broker.changeOf([who.group], POLL_INTERVAL_MS, signal);
  }
  throw new QueueError("closed", "the connection was closed");
}

async function heartbeat(
  request: Requests["ConsumerGroupHeartbeat"],
  { broker, client, host }: Caller,
): Promise<Responses["ConsumerGroupHeartbeat"]> {
  const { groupId: group, serverAssignor: assignor, memberEpoch, topicPartitions } = request;
  requireUserGroup(group);
  if (group === "")
    return { errorCode: ERROR.INVALID_REQUEST, errorMessage: "the group ID must not be empty" };
  if (request.subscribedTopicRegex) {
    return {
      errorCode: ERROR.INVALID_REGULAR_EXPRESSION,
      errorMessage: "pattern subscriptions require the classic protocol",
    };
  }
  if (assignor !== null && !ASSIGNORS.includes(assignor)) {
    return {
      errorCode: ERROR.UNSUPPORTED_ASSIGNOR,
      errorMessage: `the supported assignors are ${ASSIGNORS.join(" and ")}`,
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
    sessionMs: CONSUMER_SESSION_MS,
    rebalanceMs: request.rebalanceTimeoutMs,
    topics: request.subscribedTopicNames?.toSorted() ?? null,
  });
  const assignment =
    epoch < JOINS ? null : { topicPartitions: partitionsByTopic(broker.state, keys) };
  return { memberId, memberEpoch: epoch, heartbeatIntervalMs: pauseMs, assignment };
}

/** @throws {QueueError} `invalid-name` for the group in which the queue tracks dead letters. */
export function requireUserGroup(name: string): void {
  if (name === DEAD_LETTER_GROUP)
    throw new QueueError("invalid-name", `the group name ${name} is reserved`);
}

/** @throws {QueueError} `invalid-name` for a reserved group. */
export function identityOf(
  request: Pick<Requests["Heartbeat"], "groupId" | "memberId" | "groupInstanceId">,
): Identity {
  requireUserGroup(request.groupId);
  return { group: request.groupId, member: request.memberId, instance: request.groupInstanceId };
}

export function bytesOf(base64 = ""): Buffer {
  return Buffer.from(base64, "base64");
}

function rebalancing(): QueueError {
  return new QueueError("rebalancing", "the group is rebalancing; join it again");
}
