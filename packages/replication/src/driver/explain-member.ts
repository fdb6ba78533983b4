import { explainLosses } from "./lost-entries.ts";
import { type MemberStatus, ownTrouble } from "./member-status.ts";
import type { Stalls } from "./stalls.ts";

/** Describes what blocks the progress of this node or, as far as it knows, of its cluster. */
export function explainMember(
  status: MemberStatus,
  diskPendingMs: number,
  isRestoring: boolean,
  stalls: Stalls,
): string[] {
  const { nodeId, isVoter, learners } = status;
  const isMember = isVoter || learners.includes(nodeId);
  return [
    ...leaderTrouble(status),
    ...explainLosses(status),
    ...followerTrouble(status, stalls),
    ...(stalls.commit ? commitTrouble(status) : []),
    ...(isMember ? [] : [`${nodeId} does not vote: it was not added, or was removed`]),
    ...ownTrouble(status, diskPendingMs, isRestoring, stalls.apply),
  ];
}

function leaderTrouble({ role, leader, term, voters, nodeId }: MemberStatus): string[] {
  if (role === "candidate") {
    return [
      `${nodeId} knows of no leader in term ${term} and asks for votes: ` +
        `it needs ${majorityOf(voters)} of ${voters.length} voters to respond and agree`,
    ];
  }
  if (leader === undefined) return [`${nodeId} knows of no leader in term ${term} yet`];
  return [];
}

function followerTrouble(
  { followers = {}, lastIndex, learners }: MemberStatus,
  stalls: Stalls,
): string[] {
  return Object.entries(followers).flatMap(([id, { active, state, matchIndex, isVoter }]) => {
    if (!isVoter && !learners.includes(id)) {
      return [`${id} is joining or leaving, and has ${matchIndex} of ${lastIndex} entries`];
    }
    const isStalled = stalls.followers.includes(id);
    if (isStalled && !active) return [`${id} has not responded recently`];
    if (state === "snapshot") {
      return [`${id} is being sent a snapshot: the entries it needs were compacted`];
    }
    if (isStalled && state === "probe") return [`${id} has not yet reported where its log ends`];
    return [];
  });
}

function commitTrouble(status: MemberStatus): string[] {
  const { followers = {}, commitIndex, voters, nodeId } = status;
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
