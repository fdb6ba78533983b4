/**
 * Gives a Synod or a register its cluster ID, and tells its nodes from those of another cluster.
 * There is no leader to choose the ID, so each voter takes the lowest storage ID that it knows. In
 * the rare case that two results differ, nodes that recognize each other's disks keep the lower one.
 */
import { mayVote, testify, type Testimony } from "./admission-rules.ts";
import type { Identity } from "./identity.ts";

/** The facts that a greeting gives about its sender. */
export interface Greeter {
  readonly node: string;
  readonly storageId: number;
  readonly clusterId: number | undefined;
  /** Whether the receiver's records or its configuration have this storage ID for the sender. */
  readonly isRecognized: boolean;
  /** The testimony about the receiver's storage ID, if the greeting is a response. */
  readonly testimony: Testimony | undefined;
}

/** Returns undefined if only a response of the peer can decide. */
export function isForeign(identity: Identity, peer: Greeter): boolean | undefined {
  if (peer.isRecognized) return false;
  const clusterId = identity.admission?.clusterId;
  if (clusterId !== undefined && peer.clusterId !== undefined) return clusterId !== peer.clusterId;
  // Data without a cluster ID. A wiped peer cannot know an earlier disk of a voter that has outlived
  // it, so two nodes that object to each other are in different clusters.
  const objects = testify(identity, peer.node, peer.storageId, true) === "objects";
  if (!objects || !mayVote(identity)) return false;
  return peer.testimony && peer.testimony === "objects";
}

/** Takes the ID of an acceptor of the same cluster. Returns the same object if nothing changes. */
export function withClusterId(identity: Identity, clusterId: number | undefined): Identity {
  const { admission = { stage: "fixed", peers: new Map<string, number>() } } = identity;
  if (clusterId === undefined || clusterId >= (admission.clusterId ?? Infinity)) return identity;
  return { ...identity, admission: { ...admission, clusterId } };
}

/** Creates the ID. For a voter without one to which all other acceptors have responded. */
export function withNewClusterId(identity: Identity): Identity {
  const { storageId, admission } = identity;
  return withClusterId(identity, Math.min(storageId, ...(admission?.peers.values() ?? [])));
}
