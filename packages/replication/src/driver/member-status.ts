import type { ReplicationStatus } from "../replicated-log.ts";

/** What a member of a cluster says of itself, whatever its algorithm. */
export interface MemberStatus extends ReplicationStatus {
  /** Whether this node's votes count; not before it was added, or when it was removed or has lost its data. */
  readonly isVoter: boolean;
  /** What the newest snapshot on this node's disk covers; 0 when there is none. */
  readonly snapshotIndex: number;
  /** Given by a leader: how far it knows each other node to be. */
  readonly followers: Readonly<Record<string, FollowerStatus>> | undefined;
}

export interface FollowerStatus {
  /** It has all up to here. */
  readonly matchIndex: number;
  readonly state: "probe" | "replicate" | "snapshot";
  /** Whether it was heard from since the last check of the quorum. */
  readonly active: boolean;
  /** Whether its votes count; not while it gets the log before that. */
  readonly isVoter: boolean;
}

/**
 * That of a node that was not started, or has ended.
 *
 * @internal
 */
export function stoppedStatus(nodeId: string, voters: readonly string[]): MemberStatus {
  return {
    nodeId,
    role: "stopped",
    leader: undefined,
    term: 0,
    isVoter: false,
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    firstIndex: 1,
    snapshotIndex: 0,
    voters,
    followers: undefined,
  };
}

/**
 * In words: what keeps a node itself from having everything applied that is committed.
 *
 * @internal
 */
export function ownTrouble(
  { nodeId, appliedIndex, commitIndex }: MemberStatus,
  diskPendingMs: number,
  isRestoring: boolean,
): string[] {
  const trouble: string[] = [];
  if (diskPendingMs > 0) {
    trouble.push(`${nodeId} has been waiting for its disk for ${Math.round(diskPendingMs)} ms`);
  }
  if (isRestoring) trouble.push(`${nodeId} is restoring a snapshot`);
  else if (appliedIndex < commitIndex) {
    trouble.push(`${nodeId} has applied up to ${appliedIndex} of ${commitIndex}`);
  }
  return trouble;
}
