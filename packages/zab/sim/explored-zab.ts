import { type ExploredAlgorithm, JointMembership } from "@quorate/test-kit/explorer";
import { decodeMessage, encodeMessage } from "../src/core/message-codec.ts";
import type { Message } from "../src/core/message.ts";
import type { ZabCore } from "../src/core/zab-core.ts";
import { ZabDisk } from "./zab-disk.ts";
import { type ZabFact, ZabProof } from "./zab-proof.ts";
import { ZabWitness } from "./zab-witness.ts";

/** Describes Zab to the explorer. */
export const exploredZab: ExploredAlgorithm<ZabFact> = {
  codec: { encode: encodeMessage, decode: decodeMessage },
  createDisk: (id, setup) => new ZabDisk(id, setup),
  createMembership: (setup) => new JointMembership(setup),
  createWitness: (_id, report) => new ZabWitness(report),
  createProof: () => new ZabProof(),
  // A notification makes no node accept its epoch.
  termOf: (message: Message) => (message.type === "notification" ? 0 : message.epoch),
  meaningOf: (message: Message) => {
    if (message.type === "ack") return { acknowledges: message.index };
    if (message.type === "pong") return "confirmation";
    if (message.type === "take-over") return "transfer";
    return message.type === "ping" ? "heartbeat" : undefined;
  },
  indexesOf: ({ server }: ZabCore) => ({
    commitIndex: server.commitIndex,
    firstInMemory: server.log.firstInMemory,
    lastIndex: server.log.lastIndex,
  }),
};
