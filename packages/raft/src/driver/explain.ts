import { ownTrouble } from "@quorate/replication/driver";
import type { RaftStatus } from "./raft-node.ts";

/** Describes what blocks the progress of this node or, as far as it knows, of its cluster. */
export function explain(status: RaftStatus, diskPendingMs: number, isRestoring: boolean): string[] {
  const { nodeId, isVoter, learners } = status;
  const isMember = isVoter || learners.includes(nodeId);
  return [
    ...leaderTrouble(status),
    ...followerTrouble(status),
    ...commitTrouble(status),
    ...(isMember ? [] : [`${nodeId} does not vote: it was not added, or was removed`]),
    ...ownTrouble(status, diskPendingMs, isRestoring),
  ];
}

function leaderTrouble({ role, leader, term, voters, nodeId }: RaftStatus): string[] {
  if (role === "candidate") {
    return [
      `${nodeId} knows of no leader in term ${term} and asks for votes: ` +
        `it needs ${majorityOf(voters)} of ${voters.length} voters to respond and agree`,
    ];
  }
  if (leader === undefined) return [`${nodeId} knows of no leader in term ${term} yet`];
  return [];
}

function followerTrouble({ followers = {}, lastIndex, learners }: RaftStatus): string[] {
  return Object.entries(followers).flatMap(([id, { active, state, matchIndex, isVoter }]) => {
    if (!isVoter && !learners.includes(id)) {
      return [`${id} is joining or leaving, and has ${matchIndex} of ${lastIndex} entries`];
    }
    if (!active && matchIndex < lastIndex) return [`${id} has not responded recently`];
    if (state === "snapshot") {
      return [`${id} is being sent a snapshot: the entries it needs were compacted`];
    }
    if (state === "probe") return [`${id} has not yet reported where its log ends`];
    return [];
  });
}

function commitTrouble(status: RaftStatus): string[] {
  const { followers, lastIndex, commitIndex, voters, nodeId } = status;
  if (!followers || commitIndex === lastIndex) return [];
  const replicas = Object.values(followers).filter(
    ({ matchIndex, isVoter }) => isVoter && matchIndex > commitIndex,
  );
  return [
    `entry ${commitIndex + 1} is not committed: besides ${nodeId}, ${replicas.length} of ` +
      `${voters.length - 1} followers have it, and it must be on ${majorityOf(voters)} of ` +
      `${voters.length} disks`,
  ];
}

function majorityOf(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1;
}
