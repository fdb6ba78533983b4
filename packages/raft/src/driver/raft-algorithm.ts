import { type Algorithm, stoppedStatus } from "@quorate/replication/driver";
import type { CoreOptions } from "../core/core-options.ts";
import type { Message } from "../core/message.ts";
import { RaftCore } from "../core/raft-core.ts";
import type { RecoveredState } from "../core/server.ts";
import type { ValidatedRaftOptions } from "../options.ts";
import { explain } from "./explain.ts";
import { createMessageCodec } from "./message-codec.ts";
import type { RaftStatus } from "./raft-node.ts";
import { statusOf } from "./status.ts";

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
    explain: ({ diskPendingMs, server }, { status, isRestoring }) => {
      const problems = explain(status, diskPendingMs, isRestoring);
      if (!server.isVoter || !server.isBeforeJoin) return problems;
      const reason = "its log ends before the point at which it joined the cluster";
      return [...problems, `${nodeId} does not vote yet: ${reason}`];
    },
  };
}
