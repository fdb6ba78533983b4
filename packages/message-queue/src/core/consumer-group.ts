import { QueueError } from "../queue-error.ts";
import { rebalance } from "./classic-group.ts";
import { DEAD_LETTER_GROUP } from "./dead-letters.ts";
import { interruptJobs } from "./job-leases.ts";
import { startAtEnd } from "./positions.ts";
import {
  type Consumer,
  type Group,
  groupOf,
  keysOf,
  type Leases,
  type Member,
  memberAs,
  type PartitionKey,
  partitionOf,
  type QueueState,
  requireMemberCapacity,
  type Step,
  topicOf,
} from "./state.ts";
import { markAsJobs } from "./worker-groups.ts";

// Kafka's consumer group protocol (KIP-848), which Quorate's subscribers use too. The queue computes
// a target assignment, and each heartbeat moves one member toward it. A member gets a partition only
// after its previous owner has released it. Workers are members too, but hold `leases` on single
// jobs instead of partitions.

export const ASSIGNORS: readonly string[] = ["uniform", "range"];
/** Special epochs: join, leave, and leave temporarily as a static member. */
export const JOINS = 0;
export const LEAVES = -1;
const PAUSES = -2;
const HEARTBEAT_MS = 1_000;
const WAITING_HEARTBEAT_MS = 100;

export interface Heartbeat extends Member, Pick<Consumer, "life"> {
  readonly group: string;
  readonly member: string;
  readonly epoch: number;
  /** `consumer`, or in old logs `worker`, for a worker that owned partitions. */
  readonly protocolType: string;
  /** `assignor`, `topics` and `owned` are null if they have not changed. */
  readonly assignor: string | null;
  readonly topics: readonly string[] | null;
  readonly owned: readonly PartitionKey[] | null;
  /**
   * The size of the member's last assignment, if it owns exactly those partitions. It lets the
   * leader respond with `isUnchanged` in constant time.
   */
  readonly assigned?: number | undefined;
  /** Only in old logs: jobs that succeeded after their worker had lost their partition. */
  readonly finished?: readonly (readonly [key: PartitionKey, offset: number])[] | undefined;
}

type Admission = Omit<Heartbeat, "epoch" | "owned">;

export interface Assignment {
  readonly epoch: number;
  readonly keys: readonly PartitionKey[];
  /** Time until the next heartbeat, in ms. */
  readonly pauseMs: number;
  /** Set instead of listing the keys, if they are the same as in the last assignment. */
  readonly isUnchanged?: boolean;
}

/** Returns the response to a heartbeat that changes nothing, and so needs no log entry. */
export function unchangedBy(state: QueueState, beat: Heartbeat): Assignment | undefined {
  const group = state.groups.get(beat.group);
  const member = group?.consumers.get(beat.member);
  if (!group || member?.epoch !== beat.epoch || hasOtherTopics(member, beat)) return undefined;
  // While nothing is being revoked, an assignment only grows, so its epoch and size identify it.
  const isComplete = beat.assigned === member.held.size && beat.assigned === member.target.length;
  if (isComplete && member.epoch === group.epoch && member.revoking.length === 0)
    return { epoch: member.epoch, keys: [], pauseMs: HEARTBEAT_MS, isUnchanged: true };
  const moves =
    member.revoking.length > 0
      ? hasReleased(member, beat)
      : member.epoch !== group.epoch || availableFor(group, member).length > 0;
  return moves ? undefined : assignmentOf(member);
}

/** Applies a heartbeat, and returns the partitions that the member may use. */
export function reconcile(step: Step, beat: Heartbeat): Assignment {
  const { state } = step;
  if (step.version >= 2 && beat.group === DEAD_LETTER_GROUP)
    throw new QueueError("invalid-name", `the group name "${beat.group}" is reserved`);
  const group = groupOf(state, beat.group);
  if (beat.epoch < JOINS) {
    finishJobs(step, group, beat);
    const leaving = group.consumers.get(beat.member);
    if (leaving && beat.epoch === PAUSES) leaving.epoch = PAUSES;
    else removeMembers(step, { group: beat.group, members: [beat.member] });
    return { epoch: beat.epoch, keys: [], pauseMs: 0 };
  }
  const member = beat.epoch === JOINS ? admit(step, group, beat) : requireEpoch(step, group, beat);
  finishJobs(step, group, beat);
  if (beat.topics && hasOtherTopics(member, beat)) {
    member.topics = beat.topics;
    reassign(state, group);
  }
  if (member.revoking.length > 0 && !hasReleased(member, beat)) return assignmentOf(member);
  for (const key of member.revoking) member.held.delete(key);
  const target = new Set(member.target);
  member.revoking = [...member.held.keys()].filter((key) => !target.has(key));
  if (member.revoking.length > 0) return assignmentOf(member);
  member.previousEpoch = beat.epoch;
  member.epoch = group.epoch;
  for (const key of availableFor(group, member)) member.held.set(key, member.epoch);
  return assignmentOf(member);
}

/** Needs no lease: a job that has succeeded is finished, whichever member has its partition now. */
function finishJobs({ version }: Step, { positions }: Group, { finished = [] }: Heartbeat): void {
  if (version < 2) return;
  for (const [key, offset] of finished) positions.get(key)?.jobs?.delete(offset);
}

/** @throws {QueueError} `other-protocol` if the group has members or jobs of another kind. */
function requireProtocol(
  group: Group,
  beat: Pick<Admission, "group" | "protocolType">,
  version: number,
): void {
  const hasJobs = [...group.positions.values()].some(({ jobs }) => jobs?.size);
  // In version 1, a Kafka consumer could overwrite the protocol type of a group that had jobs.
  const jobsType = version < 2 ? group.protocolType : "worker";
  let conflict: string;
  if (group.classic.size > 0) conflict = "has members that use Kafka's classic protocol";
  else if (group.consumers.size > 0 && group.protocolType !== beat.protocolType)
    conflict = `has ${group.protocolType}s as members`;
  else if (hasJobs && jobsType !== beat.protocolType) conflict = "has unfinished jobs";
  else return;
  const message = `the group ${JSON.stringify(beat.group)} ${conflict}; use another group name`;
  throw new QueueError("other-protocol", message);
}

/** Adds a member. It starts without partitions, even if the group already knows its ID. */
function admit(step: Step, group: Group, beat: Admission, leases?: Leases): Consumer {
  const { state, version } = step;
  const { consumers } = group;
  const { member: id, instance, client, host, life, sessionMs, rebalanceMs, protocolType } = beat;
  requireProtocol(group, beat, version);
  const formerId = memberAs(consumers, instance) ?? id;
  const former = consumers.get(formerId);
  if (formerId !== id && former?.epoch !== PAUSES)
    throw new QueueError(
      "instance-in-use",
      `the instance ${JSON.stringify(instance)} is still a member`,
    );
  if (!former) requireMemberCapacity(group);
  consumers.delete(formerId);
  // Remove the members of earlier runs of the same process without waiting for their sessions.
  for (const [otherId, other] of consumers) {
    if (life && other.life && other.host === host && other.life !== life)
      remove(step, group, otherId);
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
    leases,
  };
  group.protocolType = protocolType;
  group.protocol = beat.assignor ?? (consumers.size > 0 ? group.protocol : "uniform");
  consumers.set(id, member);
  reassign(state, group);
  return member;
}

interface Join extends Pick<Heartbeat, "group" | "member" | "host" | "life" | "sessionMs"> {
  readonly topic: string;
  readonly attempts: number;
  /** The ID of the topic whose existing messages a new group skips. */
  readonly skips?: string | undefined;
}

/** Adds a worker to its group, unless it is a member already. */
export function joinWorker(step: Step, join: Join): void {
  addWorker(step, join, { attempts: join.attempts, grants: 0, held: new Map() });
}

/** Has its own name, so that a node that cannot keep the order rejects it. */
export function joinOrderedWorker(step: Step, join: Join): void {
  addWorker(step, join, { attempts: join.attempts, grants: 0, held: new Map(), isOrdered: true });
}

function addWorker(step: Step, join: Join, leases: Leases): void {
  const { state } = step;
  const group = groupOf(state, join.group);
  if (group.consumers.has(join.member)) return;
  const identity = { instance: null, client: "quorate", rebalanceMs: join.sessionMs };
  admit(
    step,
    group,
    { ...join, ...identity, protocolType: "worker", assignor: null, topics: [join.topic] },
    leases,
  );
  const topic = state.topics.get(join.topic);
  if (!topic) return;
  const keys = keysOf(topic);
  const unpositioned = step.version >= 5 ? keys.filter((key) => !group.positions.has(key)) : [];
  if (topic.id === join.skips) startAtEnd(state, group.positions, keys);
  for (const key of unpositioned) {
    const position = group.positions.get(key);
    if (position?.offset) position.firstOffset = position.offset;
  }
  if (step.version >= 4) markAsJobs(group, topic.name);
  if (leases.isOrdered) (group.orderedTopics ??= new Map()).set(topic.name, true);
  else group.orderedTopics?.delete(topic.name);
  // From now on, retention spares the topic's unread messages. Those that it has already removed
  // are reported to a worker.
  for (const key of keys) {
    if (!group.positions.has(key)) group.positions.set(key, { offset: 0, metadata: "" });
  }
}

/** Makes a topic's messages the jobs of a group before its first worker has joined. */
export function addWorkerGroup(
  { state, version }: Step,
  { group: name, topic }: Pick<Join, "group" | "topic">,
): void {
  const keys = keysOf(topicOf(state, topic));
  const group = groupOf(state, name);
  if (group.dispatches?.has(topic) && keys.some((key) => group.positions.has(key))) return;
  requireProtocol(group, { group: name, protocolType: "worker" }, version);
  group.protocolType = "worker";
  markAsJobs(group, topic);
  for (const key of keys) {
    const offset = partitionOf(state, key).start;
    if (!group.positions.has(key)) group.positions.set(key, { offset, metadata: "" });
  }
}

function requireEpoch({ version }: Step, group: Group, beat: Heartbeat): Consumer {
  const { member: id, epoch, owned, assigned } = beat;
  const member = group.consumers.get(id);
  if (!member) throw new QueueError("unknown-member", "the group has no such member");
  if (epoch === member.epoch) return member;
  // The response that advanced the epoch may have been lost.
  const ownsOnlyHeld = owned
    ? owned.every((key) => member.held.has(key))
    : version >= 2 && assigned !== undefined;
  if (epoch === member.previousEpoch && ownsOnlyHeld) return member;
  throw new QueueError("fenced-member", `the member is in epoch ${member.epoch}, not ${epoch}`);
}

/** Removes members of either group protocol, and rebalances the group. */
export function removeMembers(
  step: Step,
  { group: name, members }: { readonly group: string; readonly members: readonly string[] },
): void {
  const { state } = step;
  const group = state.groups.get(name);
  if (!group) return;
  if (members.filter((id) => group.classic.delete(id)).length > 0) rebalance(group);
  if (members.filter((id) => remove(step, group, id)).length > 0) reassign(state, group);
}

function remove(step: Step, group: Group, id: string): boolean {
  const member = group.consumers.get(id);
  if (member) interruptJobs(step, group, member);
  return group.consumers.delete(id);
}

function hasOtherTopics(member: Consumer, { topics }: Heartbeat): boolean {
  return topics !== null && String(topics) !== String(member.topics);
}

function hasReleased({ revoking }: Consumer, { owned }: Heartbeat): boolean {
  const kept = new Set(owned);
  return owned !== null && !revoking.some((key) => kept.has(key));
}

function availableFor(group: Group, member: Consumer): PartitionKey[] {
  const missing = member.target.filter((key) => !member.held.has(key));
  if (missing.length === 0) return missing;
  const all = [...group.consumers.values()];
  const leased = new Set(
    all.flatMap(({ leases }) => Array.from(leases?.held.values() ?? [], ([key]) => key)),
  );
  return missing.filter((key) => !leased.has(key) && !all.some(({ held }) => held.has(key)));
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

/** Starts a new epoch, and distributes the partitions of each topic among its subscribers. */
export function reassign(state: QueueState, group: Group): void {
  const members = [...group.consumers.values()];
  const before = new Map(
    members.flatMap((member) => member.target.map((key) => [key, member] as const)),
  );
  group.epoch++;
  group.phase = members.length === 0 ? "Empty" : "Stable";
  for (const member of members) {
    member.target = [];
    if (member.leases) member.epoch = group.epoch;
  }
  for (const name of [...new Set(members.flatMap(({ topics }) => topics))].toSorted()) {
    const topic = state.topics.get(name);
    if (!topic) continue;
    const readers = members.filter(({ topics, leases }) => !leases && topics.includes(name));
    if (readers.length === 0) continue;
    if (group.protocol === "range") shareByRange(keysOf(topic), readers);
    else shareEvenly(keysOf(topic), readers, before);
  }
}

/** If topics have equally many partitions, those with the same index go to the same member. */
function shareByRange(keys: readonly PartitionKey[], readers: readonly Consumer[]): void {
  for (const [at, key] of keys.entries())
    readers[Math.floor((at * readers.length) / keys.length)]!.target.push(key);
}

/**
 * Each member keeps its previous partitions, up to its share. The remainder goes to the members
 * with the fewest partitions of other topics.
 */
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
