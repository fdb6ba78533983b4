import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { TcpAddress } from "@quorate/transport/tcp";
import { ChangeRejected, ClusterError } from "../cluster-error.ts";
import type { ClusterDirectory, MemberChange } from "./cluster-directory.ts";

/** A requested membership change: add a node, remove a node, or both atomically. */
export interface WantedChange {
  readonly joins: boolean;
  readonly leaves?: string;
  /** The joining node of a multi-machine cluster. A local cluster generates the name instead. */
  readonly newNode?: { readonly id: string; readonly address: TcpAddress };
}

export const CHANGE_RULES: OptionRules<WantedChange> = {
  joins: required(is.boolean),
  leaves: is.string,
  newNode: is.options<NonNullable<WantedChange["newNode"]>>({
    id: required(is.string),
    address: required(is.object()),
  }),
};

/** A requested change or repair. */
export type Operation = WantedChange & Pick<MemberChange, "repairs">;

/** The maximum number of voters in a log. */
const MAX_NODES = 15;

/** Returns how many nodes can fail while the rest still form a majority. */
export function toleratedLosses(nodes: number): number {
  return Math.ceil(nodes / 2) - 1;
}

export function membersAfter(
  nodeIds: readonly string[],
  { joins, leaves }: MemberChange,
): readonly string[] {
  const staying = nodeIds.filter((id) => id !== leaves);
  return joins === undefined ? staying : [...staying, joins];
}

/** The members, and any node that joins or whose join is being cancelled. Each may lead a log. */
export function participantsOf(members: {
  readonly nodeIds: readonly string[];
  readonly change?: MemberChange | undefined;
}): readonly string[] {
  const { nodeIds, change } = members;
  return [...new Set([...nodeIds, change?.leaves ?? [], change?.joins ?? []].flat())];
}

export function wantedOf({ joins, leaves, repairs }: MemberChange): Operation {
  if (repairs !== undefined) return { joins: false, repairs };
  return { joins: joins !== undefined, ...(leaves !== undefined && { leaves }) };
}

export function isSame(one: Operation, other: Operation): boolean {
  return one.joins === other.joins && one.leaves === other.leaves && one.repairs === other.repairs;
}

/** Returns true if the request removes the node that is joining or being repaired. */
export function cancels({ joins, leaves }: WantedChange, begun: MemberChange): boolean {
  if (leaves === undefined) return false;
  return leaves === begun.repairs || (!joins && leaves === begun.joins);
}

/** Describes a change in progress. */
export function describeChange({ joins, leaves, repairs }: MemberChange): string {
  if (repairs !== undefined) return `${repairs} is being repaired`;
  if (joins === undefined) return `${leaves} is being removed`;
  return leaves === undefined ? `${joins} is joining` : `${joins} is replacing ${leaves}`;
}

/**
 * Validates a requested change and names the joining node.
 *
 * @param voting the nodes that are up and voting
 * @throws {ClusterError} `invalid-option` if the change is never possible, `not-ready` if there is
 *   no majority before or after it.
 */
export function planChange(
  directory: Pick<ClusterDirectory, "nodeIds" | "founders" | "formerIds" | "change">,
  { joins, leaves, newNode }: WantedChange,
  voting: readonly string[],
): MemberChange {
  const { nodeIds, formerIds } = directory;
  if (leaves !== undefined && ![...nodeIds, directory.change?.joins].includes(leaves)) {
    const why = formerIds.includes(leaves) ? "was already removed" : "is not a member";
    throw new ClusterError(
      "invalid-option",
      `${leaves} ${why}; the members are ${nodeIds.join(", ")}`,
    );
  }
  const newId = newNode?.id ?? nextName(directory);
  if (joins && [...nodeIds, ...formerIds].includes(newId)) {
    const message = `${newId} is or was a node of this cluster: a new node needs an unused name`;
    throw new ClusterError("invalid-option", message);
  }
  const change = { ...(joins && { joins: newId }), ...(leaves && { leaves }) };
  const members = membersAfter(nodeIds, change);
  if (members.length === 0) {
    const message = `${leaves} is the last node: add another one first, or replace it`;
    throw new ClusterError("invalid-option", message);
  }
  if (members.length > MAX_NODES) {
    throw new ClusterError("invalid-option", `a cluster has ${MAX_NODES} nodes at most`);
  }
  requireMajority(nodeIds, voting, "no change can be decided");
  requireMajority(
    members,
    [...voting, change.joins],
    "nothing could be committed after the change",
  );
  return change;
}

function requireMajority(
  members: readonly string[],
  voting: readonly (string | undefined)[],
  consequence: string,
): void {
  const missing = members.filter((id) => !voting.includes(id));
  if (missing.length <= toleratedLosses(members.length)) return;
  const names = missing.join(" and ");
  const are = missing.length === 1 ? "is" : "are";
  const message = `${consequence}: of ${members.join(", ")}, ${names} ${are} down or without a vote`;
  throw new ChangeRejected(message);
}

/** Returns a name whose number is higher than that of any current or former node. */
function nextName(directory: Pick<ClusterDirectory, "nodeIds" | "founders" | "formerIds">): string {
  const names = [...directory.nodeIds, ...directory.founders, ...directory.formerIds];
  return `n${Math.max(...names.map((name) => Number(name.slice(1)))) + 1}`;
}
