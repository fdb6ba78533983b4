import { QueueError } from "../queue-error.ts";
import { rebalance } from "./classic-group.ts";
import {
  type Consumer,
  type Group,
  groupOf,
  keysOf,
  type Member,
  memberAs,
  type PartitionKey,
  type QueueState,
  requireMemberCapacity,
  type Step,
} from "./state.ts";

// Kafka's newer protocol of groups (KIP-848), and that of our own members: the queue assigns, and each member is led
// to its share by its heartbeats. It gets a partition only when the one before has given that up.

export const ASSIGNORS: readonly string[] = ["uniform", "range"];
/** Epochs by which a member joins, leaves, and leaves to come back as the same instance. */
export const JOINS = 0;
export const LEAVES = -1;
const PAUSES = -2;
const HEARTBEAT_MS = 1_000;
const WAITING_HEARTBEAT_MS = 100;

export interface Heartbeat extends Member, Pick<Consumer, "life"> {
  readonly group: string;
  readonly member: string;
  readonly epoch: number;
  /** `consumer`, or `worker` for those who keep jobs. */
  readonly protocolType: string;
  /** Each is null where it is as it was. */
  readonly assignor: string | null;
  readonly topics: readonly string[] | null;
  readonly owned: readonly PartitionKey[] | null;
}

export interface Assignment {
  readonly epoch: number;
  readonly keys: readonly PartitionKey[];
  /** Until the next heartbeat. */
  readonly pauseMs: number;
}

/** The answer to a heartbeat that changes nothing, and so needs no place in the log; else undefined. */
export function unchangedBy(state: QueueState, beat: Heartbeat): Assignment | undefined {
  const group = state.groups.get(beat.group);
  const member = group?.consumers.get(beat.member);
  if (!group || member?.epoch !== beat.epoch || hasOtherTopics(member, beat)) return undefined;
  const moves =
    member.revoking.length > 0
      ? hasGivenUp(member, beat)
      : member.epoch !== group.epoch || freeFor(group, member).length > 0;
  return moves ? undefined : assignmentOf(member);
}

export function reconcile(step: Step, beat: Heartbeat): Assignment {
  const { state } = step;
  const group = groupOf(state, beat.group);
  if (beat.epoch < JOINS) {
    const leaving = group.consumers.get(beat.member);
    if (leaving && beat.epoch === PAUSES) leaving.epoch = PAUSES;
    else removeMembers(step, { group: beat.group, members: [beat.member] });
    return { epoch: beat.epoch, keys: [], pauseMs: 0 };
  }
  const member = beat.epoch === JOINS ? admit(state, group, beat) : requireEpoch(group, beat);
  if (hasOtherTopics(member, beat)) {
    member.topics = beat.topics!;
    reassign(state, group);
  }
  if (member.revoking.length > 0 && !hasGivenUp(member, beat)) return assignmentOf(member);
  for (const key of member.revoking) member.held.delete(key);
  const target = new Set(member.target);
  member.revoking = [...member.held.keys()].filter((key) => !target.has(key));
  if (member.revoking.length > 0) return assignmentOf(member);
  member.previousEpoch = beat.epoch;
  member.epoch = group.epoch;
  for (const key of freeFor(group, member)) member.held.set(key, member.epoch);
  return assignmentOf(member);
}

/** Who joins has nothing, also if the group knows him. */
function admit(state: QueueState, group: Group, beat: Heartbeat): Consumer {
  const { consumers } = group;
  const { member: id, instance, client, host, life, sessionMs, rebalanceMs, protocolType } = beat;
  const hasJobs = [...group.positions.values()].some(({ jobs }) => jobs?.size);
  if (
    group.classic.size > 0 ||
    ((consumers.size > 0 || hasJobs) && group.protocolType !== protocolType)
  ) {
    const kind =
      group.classic.size > 0 ? "members by Kafka's classic protocol" : `${group.protocolType}s`;
    throw new QueueError(
      "other-protocol",
      `the group ${JSON.stringify(beat.group)} is one of ${kind}`,
    );
  }
  const formerId = memberAs(consumers, instance) ?? id;
  const former = consumers.get(formerId);
  if (formerId !== id && former?.epoch !== PAUSES)
    throw new QueueError("instance-in-use", `the instance ${instance} has not left`);
  if (!former) requireMemberCapacity(group);
  consumers.delete(formerId);
  // Nobody has to wait for the members of a process that has started again.
  for (const [otherId, other] of consumers) {
    if (life && other.life && other.host === host && other.life !== life) consumers.delete(otherId);
  }
  const member: Consumer = {
    instance,
    client,
    host,
    life,
    sessionMs,
    rebalanceMs,
    topics: beat.topics ?? [],
    epoch: JOINS,
    previousEpoch: JOINS,
    target: former?.target ?? [],
    held: new Map(),
    revoking: [],
  };
  group.protocolType = protocolType;
  group.protocol = beat.assignor ?? (consumers.size > 0 ? group.protocol : "uniform");
  consumers.set(id, member);
  reassign(state, group);
  return member;
}

function requireEpoch(group: Group, { member: id, epoch, owned }: Heartbeat): Consumer {
  const member = group.consumers.get(id);
  if (!member) throw new QueueError("unknown-member", "the group has no such member");
  const hasLostAnswer =
    epoch === member.previousEpoch && owned?.every((key) => member.held.has(key));
  if (epoch === member.epoch || hasLostAnswer) return member;
  throw new QueueError("fenced-member", `the member is in epoch ${member.epoch}, not ${epoch}`);
}

/** Of either protocol. */
export function removeMembers(
  { state }: Step,
  { group: name, members }: { readonly group: string; readonly members: readonly string[] },
): void {
  const group = state.groups.get(name);
  if (!group) return;
  if (members.filter((id) => group.classic.delete(id)).length > 0) rebalance(group);
  if (members.filter((id) => group.consumers.delete(id)).length > 0) reassign(state, group);
}

function hasOtherTopics(member: Consumer, { topics }: Heartbeat): boolean {
  return topics !== null && String(topics) !== String(member.topics);
}

function hasGivenUp({ revoking }: Consumer, { owned }: Heartbeat): boolean {
  const kept = new Set(owned);
  return owned !== null && !revoking.some((key) => kept.has(key));
}

function freeFor(group: Group, member: Consumer): PartitionKey[] {
  const missing = member.target.filter((key) => !member.held.has(key));
  if (missing.length === 0) return missing;
  const all = [...group.consumers.values()];
  return missing.filter((key) => !all.some(({ held }) => held.has(key)));
}

export function assignmentOf({ epoch, held, revoking, target }: Consumer): Assignment {
  const revoked = new Set(revoking);
  const keys = [...held.keys()].filter((key) => !revoked.has(key));
  return {
    epoch,
    keys,
    pauseMs: keys.length < target.length ? WAITING_HEARTBEAT_MS : HEARTBEAT_MS,
  };
}

/** Shares out each topic among those who read it. */
export function reassign(state: QueueState, group: Group): void {
  const members = [...group.consumers.values()];
  const before = new Map(
    members.flatMap((member) => member.target.map((key) => [key, member] as const)),
  );
  group.epoch++;
  group.phase = members.length === 0 ? "Empty" : "Stable";
  for (const member of members) member.target = [];
  for (const name of [...new Set(members.flatMap(({ topics }) => topics))].toSorted()) {
    const topic = state.topics.get(name);
    if (!topic) continue;
    const readers = members.filter(({ topics }) => topics.includes(name));
    if (group.protocol === "range") shareByRange(keysOf(topic), readers);
    else shareEvenly(keysOf(topic), readers, before);
  }
}

/** Of topics that have as many, partitions of the same number go to the same member. */
function shareByRange(keys: readonly PartitionKey[], readers: readonly Consumer[]): void {
  for (const [at, key] of keys.entries())
    readers[Math.floor((at * readers.length) / keys.length)]!.target.push(key);
}

/** Each keeps what it had, up to its share. What does not divide goes to those who have least of other topics. */
function shareEvenly(
  keys: readonly PartitionKey[],
  readers: readonly Consumer[],
  before: ReadonlyMap<PartitionKey, Consumer>,
): void {
  const had = new Map<Consumer | undefined, PartitionKey[]>(readers.map((each) => [each, []]));
  const free: PartitionKey[] = [];
  for (const key of keys) (had.get(before.get(key)) ?? free).push(key);
  const shares = readers
    .map((reader) => ({ target: reader.target, kept: had.get(reader)! }))
    .toSorted((a, b) => a.target.length - b.target.length || b.kept.length - a.kept.length);
  const shareAt = (at: number): number => Math.ceil((keys.length - at) / readers.length);
  for (const [at, { kept }] of shares.entries()) free.push(...kept.splice(shareAt(at)));
  for (const [at, { target, kept }] of shares.entries())
    target.push(...kept, ...free.splice(0, shareAt(at) - kept.length));
}
