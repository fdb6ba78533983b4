import type { Counters } from "../session/counters.ts";
import type { NodeId } from "../transport.ts";
import type { TcpPeer } from "./tcp-peer.ts";

/** The current state of one peer. */
export interface TcpPeerMetrics {
  /** `waiting` is the backoff between two connection attempts. */
  readonly state: TcpPeer["state"];
  /** Bytes sent on the current connection. */
  readonly bytesSent: number;
  /** Bytes received on the current connection. */
  readonly bytesReceived: number;
  readonly queuedBytes: number;
  readonly requestsInFlight: number;
  readonly openStreams: number;
}

/** A snapshot of the counters since the start, and of each peer's state. */
export interface TcpTransportMetrics extends Readonly<Counters> {
  readonly peers: Readonly<Record<NodeId, TcpPeerMetrics>>;
}

export function peerMetrics(peer: TcpPeer): TcpPeerMetrics {
  const { connection } = peer;
  return {
    state: peer.state,
    bytesSent: connection?.bytesSent ?? 0,
    bytesReceived: connection?.bytesReceived ?? 0,
    queuedBytes: connection?.queuedBytes ?? peer.waitingBytes,
    requestsInFlight: connection?.session.requestsInFlight ?? 0,
    openStreams: connection?.session.openStreams ?? 0,
  };
}
