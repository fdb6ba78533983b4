import { QueueError } from "../queue-error.ts";
import {
  type ClassicMember,
  type Group,
  groupOf,
  memberAs,
  requireMemberCapacity,
  type Step,
} from "./state.ts";

// Kafka's classic group protocol: all members join, the group leader computes the assignment, and
// each member receives its share as opaque bytes.

/** The group and member that a request claims to come from. */
export interface Identity {
  readonly group: string;
  readonly member: string;
  readonly instance: string | null;
}

interface Join extends Identity, Omit<ClassicMember, "assignment" | "hasJoined"> {
  readonly protocolType: string;
  /** Whether the member ID was generated for this join. */
  readonly isNew: boolean;
}

/** Returns the generation that the member has to wait for. */
export function joinGroup(
  { state, version }: Step,
  { group: name, member: id, protocolType, isNew, ...own }: Join,
): number {
  const group = groupOf(state, name);
  const { classic } = group;
  // A Kafka consumer would skip the pending jobs, and the group could not take its workers back.
  if (version >= 2 && [...group.positions.values()].some(({ jobs }) => jobs?.size)) {
    const message = `the group ${JSON.stringify(name)} has pending jobs, so only workers can join it`;
    throw new QueueError("other-protocol", message);
  }
  const formerId = (isNew ? memberAs(classic, own.instance) : undefined) ?? id;
  const former = isNew ? classic.get(formerId) : requireMember(group, { member: id, ...own });
  if (!former) requireMemberCapacity(group);
  const others = [...classic.values()].filter((each) => each !== former);
  const isOfOtherType =
    group.consumers.size > 0 || (others.length > 0 && group.protocolType !== protocolType);
  if (isOfOtherType || sharedProtocols([own, ...others]).length === 0) {
    throw new QueueError("other-protocol", "the member shares no protocol with the group");
  }
  if (formerId !== id) classic.delete(formerId);
  const member = { ...own, assignment: former?.assignment ?? "", hasJoined: false };
  classic.set(id, member);
  group.protocolType = protocolType;

  const isStable = group.phase === "Stable";
  // A static member that has restarted under a new member ID keeps its assignment.
  const isBack = formerId !== id && isStable && own.protocols.has(group.protocol);
  const isSame =
    formerId === id && String([...(former?.protocols ?? [])]) === String([...own.protocols]);
  // An unchanged join repeats one whose response was lost, and needs no rebalance. The leader of a
  // stable group is an exception: it rejoins to request one when topics have changed.
  const isRepeated =
    isSame &&
    (group.phase === "CompletingRebalance" ||
      (isStable && id !== group.leader && classic.has(group.leader)));
  if (isBack || isRepeated) return group.epoch;
  member.hasJoined = true;
  const next = group.epoch + 1;
  rebalance(group);
  return next;
}

/** Requires all members to rejoin, and starts the next generation once they have. */
export function rebalance(group: Group): void {
  const members = [...group.classic.values()];
  group.phase = "PreparingRebalance";
  if (!members.every(({ hasJoined }) => hasJoined)) return;
  group.epoch++;
  group.phase = members.length === 0 ? "Empty" : "CompletingRebalance";
  if (!group.classic.has(group.leader)) [group.leader = ""] = group.classic.keys();
  const shared = sharedProtocols(members);
  const votes = members.map(({ protocols }) =>
    [...protocols.keys()].find((name) => shared.includes(name)),
  );
  const votesFor = (name: string): number => votes.filter((vote) => vote === name).length;
  [group.protocol = ""] = shared.toSorted((a, b) => votesFor(b) - votesFor(a));
  for (const member of members) {
    member.hasJoined = false;
    member.assignment = "";
  }
}

function sharedProtocols(members: readonly Pick<ClassicMember, "protocols">[]): string[] {
  const names = [...(members[0]?.protocols.keys() ?? [])];
  return names.filter((name) => members.every(({ protocols }) => protocols.has(name)));
}

/** Stores the group leader's assignment. Calls by other members change nothing. */
export function syncGroup(
  { state }: Step,
  sync: Identity & { readonly epoch: number; readonly assignments: ReadonlyMap<string, string> },
): void {
  const group = requireGeneration(state.groups.get(sync.group), sync);
  if (group.phase !== "CompletingRebalance" || sync.member !== group.leader) return;
  for (const [id, member] of group.classic) member.assignment = sync.assignments.get(id) ?? "";
  group.phase = "Stable";
}

/** @throws {QueueError} `unknown-member`, `fenced-instance`. */
export function requireMember(
  group: Group | undefined,
  { member, instance }: Omit<Identity, "group">,
): ClassicMember {
  const found = group?.classic.get(member);
  if (found) return found;
  if (group && memberAs(group.classic, instance) !== undefined) {
    throw new QueueError(
      "fenced-instance",
      `another member has taken over the instance ID ${JSON.stringify(instance)}`,
    );
  }
  throw new QueueError("unknown-member", "the group has no such member");
}

/** @throws {QueueError} `old-generation`, `unknown-member`, `fenced-instance`. */
export function requireGeneration(
  group: Group | undefined,
  who: Identity & { readonly epoch: number },
): Group {
  requireMember(group, who);
  if (group?.epoch === who.epoch) return group;
  throw new QueueError("old-generation", `the group is not in generation ${who.epoch}`);
}
