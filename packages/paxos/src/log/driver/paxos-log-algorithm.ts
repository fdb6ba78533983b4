import { type Algorithm, stoppedStatus } from "@quorate/replication/driver";
import { LogCore } from "../core/log-core.ts";
import type { Message } from "../core/message.ts";
import type { RecoveredNode } from "../storage/paxos-log-storage.ts";
import { explain } from "./explain.ts";
import { createMessageCodec } from "./message-codec.ts";
import type { ValidatedPaxosLogOptions } from "./options.ts";
import type { PaxosLogStatus } from "./paxos-log-node.ts";
import { statusOf } from "./status.ts";

/** Describes Multi-Paxos to the replicated-log driver. */
export function paxosLogAlgorithm(
  nodeId: string,
  options: ValidatedPaxosLogOptions,
): Algorithm<RecoveredNode, LogCore, Message, PaxosLogStatus> {
  return {
    name: "paxos-log",
    codec: createMessageCodec(),
    firstStart: {
      voters: options.voters,
      bootstrap: options.saysBootstrap,
      isBlank: ({ promised, log }) => promised.round === 0 && log.lastIndex === 0,
      termOf: ({ promised }) => promised.round,
      // Any other node votes only once it is added, and the configuration pins its storage ID.
      isTold: ({ identity }) => identity.votes,
    },
    withoutVote: (core) => core.votesNoMore(),
    logOf: ({ log }) => log,
    createCore: (recovered, random) =>
      new LogCore({ ...options, id: nodeId }, recovered.identity, recovered, random),
    status: statusOf,
    stoppedStatus: () => ({ ...stoppedStatus(nodeId, options.voters), ballot: "none" }),
    explain: ({ diskPendingMs }, { status, isRestoring }) =>
      explain(status, diskPendingMs, isRestoring),
  };
}
