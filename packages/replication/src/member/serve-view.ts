import type { Transport, Unsubscribe } from "@quorate/transport";
import type { MemberStatus } from "../driver/member-status.ts";
import { trySend } from "../driver/try-send.ts";
import { ReplicationError } from "../replication-error.ts";
import {
  type ClusterKey,
  type ClusterView,
  decodeView,
  encodeJson,
  VIEW_PROTOCOL,
} from "./member-protocol.ts";

/**
 * Responds to view queries. Returns a function that sends the view to the given nodes, by default
 * to all that are connected. A member calls it before it stops, because a client may not have
 * polled since the last join.
 *
 * @param state Returns what the node knows so far. `cluster` is missing early in a join.
 */
export function serveView(
  transport: Transport,
  state: () => {
    cluster: ClusterKey | undefined;
    status: MemberStatus;
    storageId: number | undefined;
    wasEmpty: boolean;
    hasJoined: boolean;
    waitsFor: readonly string[];
  },
): (peers?: Iterable<string>) => void {
  // A failed log reports no cluster ID, but clients must still see whose data this node holds.
  let lastRunning: MemberStatus | undefined;
  const encodeView = (): Uint8Array => {
    const { cluster, status: current, storageId, wasEmpty, hasJoined, waitsFor } = state();
    if (current.role !== "stopped") lastRunning = current;
    const status = lastRunning && { ...lastRunning, leader: current.leader };
    if (!cluster) {
      throw new ReplicationError("unavailable", `${transport.nodeId} has not joined a cluster yet`);
    }
    const { algorithm, initialVoters } = cluster;
    const { voters = initialVoters, learners = [], leader, term = 0, clusterId } = status ?? {};
    const isEmpty = wasEmpty && !hasJoined && term === 0;
    const awaitsFirstLeader = !hasJoined && current.isVoter && current.lastIndex === 0;
    return encodeJson({
      algorithm,
      initialVoters,
      clusterId,
      storageId,
      voters,
      learners,
      leader,
      term,
      isEmpty,
      ...(awaitsFirstLeader && { awaitsFirstLeader }),
      ...(isEmpty && waitsFor.length > 0 && { waitsFor }),
    });
  };
  const connected = new Set<string>();
  transport.onPeer(({ peer, state: peerState }) => {
    if (peerState === "up") connected.add(peer);
    else connected.delete(peer);
  });
  transport.onRequest(VIEW_PROTOCOL, encodeView);
  return (peers = connected) => {
    if (!state().cluster) return;
    const view = encodeView();
    for (const peer of peers) trySend(transport, peer, VIEW_PROTOCOL, view);
  };
}

/** Subscribes to the views that other nodes send without being queried. */
export function onView(
  transport: Transport,
  listener: (from: string, view: ClusterView) => void,
): Unsubscribe {
  return transport.onMessage(VIEW_PROTOCOL, (from, bytes) => {
    let view: ClusterView;
    try {
      view = decodeView(bytes);
    } catch {
      return; // A message has no response in which to report that it is malformed.
    }
    listener(from, view);
  });
}
