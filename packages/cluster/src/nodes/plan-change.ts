import type { TcpAddress } from "@quorate/transport/tcp";
import { ClusterError } from "../cluster-error.ts";
import type { ClusterFolder, MemberChange } from "./cluster-folder.ts";

/** What is asked for: another node, one node less, or both at once. */
export interface WantedChange {
  readonly joins: boolean;
  readonly leaves?: string;
  /** Who joins, where somebody else starts it; else it gets the next name. */
  readonly newNode?: { readonly id: string; readonly address: TcpAddress };
}

/** So many vote in a log, at most. */
const MAX_NODES = 15;

/**
 * How many of so many nodes may be lost, and the others go on.
 *
 * @internal
 */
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

export function wantedOf({ joins, leaves }: MemberChange): WantedChange {
  return { joins: joins !== undefined, ...(leaves !== undefined && { leaves }) };
}

export function isSame(one: WantedChange, other: WantedChange): boolean {
  return one.joins === other.joins && one.leaves === other.leaves;
}

/** Whether the node that is joining is to go again. */
export function givesUp({ joins, leaves }: WantedChange, begun: MemberChange): boolean {
  return !joins && leaves !== undefined && leaves === begun.joins;
}

/** In words, for whoever has to wait for it. */
export function changeInWords({ joins, leaves }: MemberChange): string {
  if (joins === undefined) return `${leaves} is being removed`;
  return leaves === undefined ? `${joins} is joining` : `${joins} is replacing ${leaves}`;
}

/**
 * The change that is wanted, with the name of the node that joins.
 *
 * @param voting the nodes that are up, and vote
 * @throws {ClusterError} `invalid-option`: it can never be; `not-ready`: nothing could be committed after it,
 *   or it cannot be decided.
 */
export function planChange(
  folder: Pick<ClusterFolder, "nodeIds" | "founders" | "formerIds" | "change">,
  { joins, leaves, newNode }: WantedChange,
  voting: readonly string[],
): MemberChange {
  const { nodeIds, formerIds } = folder;
  if (leaves !== undefined && ![...nodeIds, folder.change?.joins].includes(leaves)) {
    const why = formerIds.includes(leaves) ? "was taken out before" : "is no node of this cluster";
    throw new ClusterError("invalid-option", `${leaves} ${why}; there is ${nodeIds.join(", ")}`);
  }
  const newId = newNode?.id ?? nextName(folder);
  if (joins && [...nodeIds, ...formerIds].includes(newId)) {
    const message = `${newId} is or was a node of this cluster: a new one needs a name of its own`;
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
  const [names, are] = [missing.join(" and "), missing.length === 1 ? "is" : "are"];
  const message = `${consequence}: of ${members.join(", ")}, ${names} ${are} down or without a vote`;
  throw new ClusterError("not-ready", message);
}

/** One higher than any that there ever was. */
function nextName(folder: Pick<ClusterFolder, "nodeIds" | "founders" | "formerIds">): string {
  const names = [...folder.nodeIds, ...folder.founders, ...folder.formerIds];
  return `n${Math.max(...names.map((name) => Number(name.slice(1)))) + 1}`;
}
