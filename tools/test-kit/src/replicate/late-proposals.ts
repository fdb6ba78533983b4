import type { Consensus } from "@quorate/replication/member";
import type { Clock } from "@quorate/runtime";

const DELAY_MS = 150;

/**
 * Delays each round for which `isLate` returns true. The log reports its outcome as
 * unknown immediately, and rejects the node's other proposals until the round is on its way. Random
 * faults seldom cause this while the node still knows a leader.
 */
export function withLateProposals(
  consensus: Consensus,
  clock: Clock,
  isLate: () => boolean,
): Consensus {
  const createNode: Consensus["createNode"] = (options, dependencies) => {
    const node = consensus.createNode(options, dependencies);
    const propose = node.propose.bind(node);
    let isDelaying = false;
    node.propose = (command, ...rest) => {
      if (isDelaying) return Promise.resolve({ kind: "rejected", reason: "overloaded" });
      const isRound = Buffer.from(command.subarray(0, 24)).includes("round");
      if (!isRound || !isLate()) return propose(command, ...rest);
      isDelaying = true;
      clock.setTimer(DELAY_MS, () => {
        isDelaying = false;
        void propose(command, ...rest);
      });
      return Promise.resolve({ kind: "unknown", reason: "connection-lost" });
    };
    return node;
  };
  return { ...consensus, createNode };
}
