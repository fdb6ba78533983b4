/**
 * Decides whether an initial acceptor of a Synod or a register may vote after it started with an
 * empty directory. Acceptors record the first storage ID that they receive from each other, and
 * never replace it.
 */
import type { Identity } from "./identity.ts";
import { NOBODY, withNode } from "./quorum/node-set.ts";
import type { QuorumSystem } from "./quorum/quorum-system.ts";

/**
 * A node's response to a storage ID. It `objects` if it has recorded another one for the sender. It
 * `abstains` if an earlier disk of the sender could have voted without its knowledge. Otherwise it
 * `vouches` that this ID is the sender's first.
 */
export type Testimony = "objects" | "abstains" | "vouches";

/** Maximum number of requests that an acceptor holds until its admission. More are dropped. */
export const MAX_HELD_REQUESTS = 1_000;

export function isPending({ admission }: Identity): boolean {
  return admission?.stage === "pending";
}

/** Whether the node may act as an initial acceptor now. */
export function mayVote(identity: Identity): boolean {
  return identity.votes && !isPending(identity);
}

/** Records a peer's first storage ID. Returns the same object if there is nothing to record. */
export function withPeer(identity: Identity, peer: string, storageId: number): Identity {
  const { stage = "fixed", peers = new Map<string, number>() } = identity.admission ?? {};
  if (peers.has(peer)) return identity;
  const admission = { ...identity.admission, stage, peers: new Map(peers).set(peer, storageId) };
  return { ...identity, admission };
}

/** @param areInitial Whether both nodes are initial acceptors in the current configuration. */
export function testify(
  { admission }: Identity,
  peer: string,
  storageId: number,
  areInitial: boolean,
): Testimony {
  if (!admission?.peers.has(peer)) return "abstains";
  if (admission.peers.get(peer) !== storageId) return "objects";
  return areInitial && admission.stage !== "fixed" ? "vouches" : "abstains";
}

/**
 * Returns the identity that follows from the responses, or the same object if nothing changes. One
 * objection takes the vote away permanently, even after admission. A pending node is admitted once
 * all other acceptors vouch for it. With `bootstrap: true`, which is what `votes` means while the
 * node is pending, responses from a quorum are enough, including abstentions.
 */
export function decideVote(
  identity: Identity,
  responses: ReadonlyMap<string, Testimony>,
  quorums: QuorumSystem,
): Identity {
  const { node, votes: isBootstrap, admission } = identity;
  if (!admission || admission.stage === "fixed") return identity;
  if ([...responses.values()].includes("objects")) {
    return { ...identity, votes: false, admission: { ...admission, stage: "fixed" } };
  }
  const { nodes } = quorums;
  const responders = [node, ...responses.keys()].reduce(
    (set, each) => withNode(set, nodes, each),
    NOBODY,
  );
  const isAdmitted = isBootstrap
    ? quorums.isPhase1Quorum(responders) && quorums.isPhase2Quorum(responders)
    : nodes.every((each) => each === node || responses.get(each) === "vouches");
  if (!isAdmitted || admission.stage === "admitted") return identity;
  return { ...identity, votes: true, admission: { ...admission, stage: "admitted" } };
}
