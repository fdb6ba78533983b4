import type { FollowerStatus } from "@quorate/replication/driver";
import type { RaftCore } from "../core/raft-core.ts";
import type { RaftStatus } from "./raft-node.ts";

/** Returns the status of a running node. */
export function statusOf(core: RaftCore, appliedIndex: number): RaftStatus {
  const { server, role, leadership } = core;
  const { log } = server;
  return {
    nodeId: server.id,
    role: role === "pre-candidate" ? "candidate" : role,
    leader: server.leader,
    term: server.term,
    votedFor: server.votedFor,
    isVoter: server.isVoter,
    commitIndex: server.commitIndex,
    appliedIndex,
    lastIndex: log.lastIndex,
    firstIndex: log.firstIndex,
    snapshotIndex: server.snapshot.index,
    voters: server.voters.ids,
    learners: server.voters.learners,
    followers: leadership && followersOf(core, leadership),
  };
}

function followersOf(
  { server }: RaftCore,
  { followers }: NonNullable<RaftCore["leadership"]>,
): Readonly<Record<string, FollowerStatus>> {
  const statuses: Record<string, FollowerStatus> = {};
  for (const [id, { matchIndex, state, active }] of followers) {
    statuses[id] = { matchIndex, state, active, isVoter: server.voters.has(id) };
  }
  return statuses;
}
