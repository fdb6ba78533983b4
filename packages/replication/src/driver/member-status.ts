import type { Tracked } from "../core/follower-set.ts";
import type { ReplicationStatus } from "../replicated-log.ts";
import { STALL_MS } from "./stalls.ts";

/** Status of a cluster member, common to Raft, Paxos and Zab. */
export interface MemberStatus extends ReplicationStatus {
  /**
   * Whether this node's votes count. False for a learner, and for a node that has not been added,
   * was removed or has lost its data.
   */
  readonly isVoter: boolean;
  /** The non-voting replicas in the configuration. */
  readonly learners: readonly string[];
  /** Last index covered by the newest snapshot on this node's disk, or 0 if there is none. */
  readonly snapshotIndex: number;
  /** Replication progress of each other node. Set only on the leader. */
  readonly followers: Readonly<Record<string, FollowerStatus>> | undefined;
}

/** The leader's view of another node. */
export interface FollowerStatus {
  /** The node is known to have every entry up to this index. */
  readonly matchIndex: number;
  readonly state: "probe" | "replicate" | "snapshot";
  /** False once the node has been silent for an election timeout, or sooner if it disconnects. */
  readonly active: boolean;
  /**
   * Set if the node has lost entries that it acknowledged to this leader: the last such index. The
   * loss is repaired once `matchIndex` has reached it.
   */
  readonly lostUpTo?: number;
  /**
   * Whether the node's votes count. False for a learner and for a new voter that is catching up.
   */
  readonly isVoter: boolean;
}

/** Returns a leader's view of its followers. */
export function followerStatuses<F extends Tracked>(
  followers: ReadonlyMap<string, F>,
  isVoter: (node: string, follower: F) => boolean,
): Record<string, FollowerStatus> {
  const statuses: Record<string, FollowerStatus> = {};
  for (const [node, follower] of followers) {
    const { matchIndex, state, isResponsive: active, lostUpTo } = follower.progress;
    const status = { matchIndex, state, active, isVoter: isVoter(node, follower) };
    statuses[node] = lostUpTo > 0 ? { ...status, lostUpTo } : status;
  }
  return statuses;
}

/** Returns the status of a node that is not running. */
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
    learners: [],
    followers: undefined,
  };
}

/** Describes the local reasons why a node has not applied every committed entry. */
export function ownTrouble(
  { nodeId, appliedIndex, commitIndex }: MemberStatus,
  diskPendingMs: number,
  isRestoring: boolean,
  isApplyStalled: boolean = appliedIndex < commitIndex,
): string[] {
  const trouble: string[] = [];
  if (diskPendingMs >= STALL_MS) {
    trouble.push(`${nodeId} has been waiting for its disk for ${Math.round(diskPendingMs)} ms`);
  }
  if (isRestoring) trouble.push(`${nodeId} is restoring a snapshot`);
  else if (isApplyStalled) {
    trouble.push(`${nodeId} has applied up to ${appliedIndex} of ${commitIndex}`);
  }
  return trouble;
}
