import { type ExploredAlgorithm, nodeNames } from "@quorate/test-kit/explorer";
import { decodeMessage, encodeMessage } from "../src/log/core/message-codec.ts";
import { roundOf } from "../src/log/core/message.ts";
import type { LogCore } from "../src/log/core/log-core.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";
import { LogDisk, windowOf } from "./log-disk.ts";
import { WindowMembership } from "./window-membership.ts";
import { type LogFact, LogProof } from "./log-proof.ts";
import { LogWitness } from "./log-witness.ts";

/** Describes Multi-Paxos to the explorer. */
export const exploredLog: ExploredAlgorithm<LogFact> = {
  codec: { encode: encodeMessage, decode: decodeMessage },
  createDisk: (id, setup, wipes) => new LogDisk(id, setup, wipes),
  createMembership: (setup) => new WindowMembership(nodeNames(setup.voters), windowOf(setup)),
  createWitness: (_id, report) => new LogWitness(report),
  createProof: (setup) => new LogProof(nodeNames(setup.voters), windowOf(setup)),
  // The round of a pre-vote request is only a question.
  termOf: (message: LogMessage) => (message.type === "canvass" ? 0 : (roundOf(message) ?? 0)),
  meaningOf: (message: LogMessage) => {
    if (message.type === "accepted") return { acknowledges: message.match };
    if (message.type === "heartbeat-reply") return "confirmation";
    if (message.type === "take-over" && message.isSuccessor) return "transfer";
    return message.type === "heartbeat" ? "heartbeat" : undefined;
  },
  indexesOf: ({ server: { acceptor } }: LogCore) => ({
    commitIndex: acceptor.decided,
    firstInMemory: acceptor.log.firstInMemory,
    lastIndex: acceptor.log.lastIndex,
  }),
};
