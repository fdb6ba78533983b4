import {
  type Algorithm,
  EncodeOnceCodec,
  explainMember,
  type MessageCodec,
  stoppedStatus,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import { followerStatuses } from "@quorate/replication/internal";
import type { CoreOptions } from "../core/core-options.ts";
import type { Message } from "../core/message.ts";
import { decodeMessage, encodeMessage } from "../core/message-codec.ts";
import { RaftCore } from "../core/raft-core.ts";
import type { RecoveredState } from "../core/server.ts";
import type { ValidatedRaftOptions } from "../options.ts";
import type { RaftStatus } from "./raft-node.ts";

/** Describes Raft to the replicated-log driver. */
export function raftAlgorithm(
  nodeId: string,
  options: ValidatedRaftOptions & Pick<CoreOptions, "quiesces">,
): Algorithm<RecoveredState, RaftCore, Message, RaftStatus> {
  return {
    name: "raft",
    codec: createMessageCodec(),
    firstStart: {
      voters: options.voters,
      bootstrap: options.bootstrap,
      isBlank: ({ hardState, log }) => hardState.term === 0 && log.lastIndex === 0,
      termOf: ({ hardState }) => hardState.term,
    },
    hasLeases: options.readLeases,
    votersOf: ({ server }) => server.voters.ids,
    configuredAt: ({ server: { log } }) => {
      const index = Math.max(log.configured?.index ?? 0, log.base.index);
      return { index, term: log.termAt(index)! };
    },
    logOf: ({ log }) => log,
    createCore: (recovered, random, joinedAt) =>
      new RaftCore({ id: nodeId, joinedAt, ...options }, recovered, random),
    status: statusOf,
    stoppedStatus: () => ({ ...stoppedStatus(nodeId, options.voters), votedFor: undefined }),
    explain: ({ diskPendingMs, server }, { status, isRestoring, stalls }) => {
      const problems = explainMember(status, diskPendingMs, isRestoring, stalls);
      if (!server.isVoter || !server.isBeforeJoin) return problems;
      const reason = "its log ends before the point at which it joined the cluster";
      return [...problems, `${nodeId} does not vote yet: ${reason}`];
    },
  };
}

/** Each node needs its own codec, because it caches the last encoded message. */
function createMessageCodec(): MessageCodec<Message> {
  return new EncodeOnceCodec({ encode: encodeMessage, decode: decodeMessage }, isSameAppend);
}

/** Within a term, the same positions always hold the same entries. */
function isSameAppend(message: Message, other: Message): boolean {
  return (
    message.type === "append-request" &&
    other.type === "append-request" &&
    message.term === other.term &&
    message.commitIndex === other.commitIndex &&
    message.entries.length === other.entries.length &&
    isSamePosition(message.previous, other.previous)
  );
}

function isSamePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}

/** Returns the status of a running node. */
function statusOf(core: RaftCore, appliedIndex: number): RaftStatus {
  const { server, role, leadership } = core;
  const { log } = server;
  const status: RaftStatus = {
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
    followers:
      leadership && followerStatuses(leadership.followerSet.all, (node) => server.voters.has(node)),
  };
  // Servers call this for every request, and a spread would make the literal several times slower.
  const leadsByTransfer = leadership && server.campaignedByTransfer;
  return leadsByTransfer ? Object.assign(status, { leadsByTransfer }) : status;
}
