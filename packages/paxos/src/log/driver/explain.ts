import { ownTrouble } from "@quorate/replication/driver";
import type { PaxosLogStatus } from "./paxos-log-node.ts";

/** Returns human-readable reasons why a node makes no progress. Empty if it is healthy. */
export function explain(
  status: PaxosLogStatus,
  diskPendingMs: number,
  isRestoring: boolean,
): string[] {
  return [
    ...leaderTrouble(status),
    ...followerTrouble(status),
    ...membershipTrouble(status),
    ...ownTrouble(status, diskPendingMs, isRestoring),
  ];
}

function membershipTrouble({ isVoter, nodeId, voters, learners }: PaxosLogStatus): string[] {
  if (isVoter || learners.includes(nodeId)) return [];
  const reason = voters.includes(nodeId)
    ? "has lost its data"
    : "was removed, or has not been added yet";
  return [
    `${nodeId} does not vote because it ${reason}; to add it, call reconfigure({ add: "${nodeId}" }) on the leader`,
  ];
}

function leaderTrouble({ role, leader, ballot, voters, nodeId }: PaxosLogStatus): string[] {
  if (role === "candidate") {
    return [
      `${nodeId} knows of no leader and is campaigning (promised ballot ${ballot}): ` +
        `it needs responses from ${quorumOf(voters)} of ${voters.length} voters`,
    ];
  }
  if (leader === undefined) return [`${nodeId} knows of no leader yet (promised ballot ${ballot})`];
  return [];
}

function followerTrouble(status: PaxosLogStatus): string[] {
  const { followers, lastIndex, commitIndex, voters, nodeId } = status;
  if (!followers) return [];
  const trouble = Object.entries(followers).flatMap(([id, { active, state, matchIndex }]) => {
    if (!active && matchIndex < lastIndex) return [`${id} has not responded recently`];
    if (state === "snapshot")
      return [`${id} is being sent a snapshot, because the slots it is missing were compacted`];
    if (state === "probe")
      return [`${id} is being probed, because its log position is not known yet`];
    return [];
  });
  const wiped = Object.entries(followers)
    .filter(([id, { isVoter, active }]) => !isVoter && active && voters.includes(id))
    .map(([id]) => `${id} has lost its data, and does not vote until it is added again`);
  if (commitIndex === lastIndex) return [...trouble, ...wiped];
  const accepted = Object.values(followers).filter(
    ({ matchIndex, isVoter }) => isVoter && matchIndex > commitIndex,
  ).length;
  return [
    ...trouble,
    ...wiped,
    `slot ${commitIndex + 1} is not decided: besides ${nodeId}, ${accepted} of ` +
      `${voters.length - 1} voters have accepted it, and a quorum is ${quorumOf(voters)} of ${voters.length}`,
  ];
}

function quorumOf(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1;
}
