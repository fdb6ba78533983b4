import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { Counters } from "../session/counters.ts";
import type { NodeId } from "../transport.ts";
import { expiryMs } from "./certificate.ts";
import type { Credentials } from "./credentials.ts";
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
  /** With TLS, the earliest expiry of this node's certificate and its issuers, in ms since 1970. */
  readonly certificateExpiryTimestampMs?: number;
}

const OWN_METRICS: MetricTable<TcpTransportMetrics> = {
  messagesSent: ["counter", "Messages queued for a peer."],
  messagesReceived: ["counter", "Messages passed to a listener."],
  messagesDropped: [
    "counter",
    "Messages dropped for lack of a connection or of room in its queue.",
  ],
  messagesUnhandled: ["counter", "Messages received for a protocol without a listener."],
  requestsSent: ["counter", "Requests sent."],
  requestsServed: ["counter", "Requests passed to a handler."],
  requestsFailed: ["counter", "Sent requests that failed or timed out."],
  streamsOpened: ["counter", "Streams that this node opened."],
  streamsAccepted: ["counter", "Streams that this node accepted."],
  certificateExpiryTimestampMs: ["gauge", "When the TLS certificate or an issuer expires."],
};

/** Sums, because clients have random IDs, and a label for each would grow without bound. */
const PEER_METRICS: MetricTable<
  Record<"connectedPeers" | "queuedBytes" | "requestsInFlight" | "openStreams", number>
> = {
  connectedPeers: ["gauge", "Peers with a connection."],
  queuedBytes: ["gauge", "Bytes that wait to be sent."],
  requestsInFlight: ["gauge", "Sent requests that wait for a response."],
  openStreams: ["gauge", "Open streams."],
};

export function transportMetrics(
  counters: Counters,
  all: Iterable<TcpPeer>,
  tls?: Credentials,
): TcpTransportMetrics {
  const peers = Object.fromEntries(Array.from(all, (peer) => [peer.id, peerMetrics(peer)]));
  const sum = (of: (peer: TcpPeerMetrics) => number): number =>
    Object.values(peers).reduce((total, peer) => total + of(peer), 0);
  const expiry = tls && { certificateExpiryTimestampMs: Math.min(...tls.required.map(expiryMs)) };
  return describeMetrics({ ...counters, ...expiry, peers }, (writer, metrics) => {
    writer.table("quorate_transport", OWN_METRICS, metrics);
    writer.table("quorate_transport", PEER_METRICS, {
      connectedPeers: sum((peer) => Number(peer.state === "connected")),
      queuedBytes: sum((peer) => peer.queuedBytes),
      requestsInFlight: sum((peer) => peer.requestsInFlight),
      openStreams: sum((peer) => peer.openStreams),
    });
  });
}

function peerMetrics(peer: TcpPeer): TcpPeerMetrics {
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
