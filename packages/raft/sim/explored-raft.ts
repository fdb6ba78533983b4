import { type ExploredAlgorithm, JointMembership } from "@quorate/test-kit/explorer";
import { decodeMessage, encodeMessage } from "../src/core/message-codec.ts";
import type { Message } from "../src/core/message.ts";
import type { RaftCore } from "../src/core/raft-core.ts";
import { RaftDisk } from "./raft-disk.ts";
import { type RaftFact, RaftProof } from "./raft-proof.ts";
import { RaftWitness } from "./raft-witness.ts";

/** Describes Raft to the explorer. */
export const exploredRaft: ExploredAlgorithm<RaftFact> = {
  codec: { encode: encodeMessage, decode: decodeMessage },
  createDisk: (id, setup) => new RaftDisk(id, setup),
  createMembership: (setup) => new JointMembership(setup),
  createWitness: (_id, report) => new RaftWitness(report),
  matchIndexOf: (core: RaftCore, node) => core.leadership?.followerSet.progressOf(node)?.matchIndex,
  createProof: () => new RaftProof(),
  // The term of a pre-vote is only a question, unless the reply is a denial.
  termOf: (message: Message) =>
    message.type === "pre-vote-request" || (message.type === "pre-vote-reply" && message.granted)
      ? 0
      : message.term,
  meaningOf: (message: Message) => {
    if (message.type === "append-accepted") return { acknowledges: message.matchIndex };
    if (message.type === "heartbeat-reply" && message.readRound > 0) return "confirmation";
    if (message.type === "timeout-now") return "transfer";
    return message.type === "heartbeat" ? "heartbeat" : undefined;
  },
  indexesOf: ({ server }: RaftCore) => ({
    commitIndex: server.commitIndex,
    firstInMemory: server.log.firstInMemory,
    lastIndex: server.log.lastIndex,
  }),
  hasVoted: ({ server }: RaftCore) => server.votedFor !== undefined,
};
