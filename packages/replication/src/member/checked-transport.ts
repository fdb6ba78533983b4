import { type Transport, TransportError } from "@quorate/transport";
import { messageOf } from "@quorate/runtime/options/internal";
import { type ClusterView, decodeView, VIEW_PROTOCOL } from "./member-protocol.ts";

/**
 * Wraps a client's transport so that requests and streams reach only nodes that `accepts` approves.
 * The first use of each connection queries the node's cluster, because a node that has reconnected
 * may have been wiped. A failed check is `unreachable`: nothing was sent, so a retry is safe.
 *
 * @param timeoutMs Timeout for that query, unless the request that causes it has a shorter one.
 */
export function checkedTransport(
  transport: Transport,
  accepts: (node: ClusterView) => boolean,
  timeoutMs: number,
): Transport {
  /** The cluster of each connected node that has been queried. */
  const clusters = new Map<string, ClusterView>();
  const queries = new Map<string, Promise<void>>();
  transport.onPeer(({ peer, state }) => {
    if (state === "up") return;
    clusters.delete(peer);
    queries.delete(peer);
  });

  const isAccepted = (node: string): boolean => {
    const cluster = clusters.get(node);
    return cluster !== undefined && accepts(cluster);
  };
  const query = (node: string, maxMs: number): Promise<void> => {
    const pending: Promise<void> = transport
      .request(node, VIEW_PROTOCOL, new Uint8Array(), { timeoutMs: Math.min(timeoutMs, maxMs) })
      .then((bytes) => {
        // The entry is gone if the connection has closed since the response arrived.
        if (queries.get(node) === pending) clusters.set(node, decodeView(bytes));
      })
      .finally(() => {
        if (queries.get(node) === pending) queries.delete(node);
      });
    queries.set(node, pending);
    return pending;
  };
  const afterCheck = async <T>(
    node: string,
    use: () => Promise<T>,
    maxMs = Infinity,
  ): Promise<T> => {
    try {
      await (queries.get(node) ?? query(node, maxMs));
    } catch (cause) {
      if (cause instanceof TransportError && cause.code === "stopped") throw cause;
      throw new TransportError("unreachable", messageOf(cause), { cause });
    }
    if (isAccepted(node)) return use();
    throw new TransportError("unreachable", `${node} is not a node of this client's cluster`);
  };

  return {
    nodeId: transport.nodeId,
    maxMessageBytes: transport.maxMessageBytes,
    request: (to, protocol, message, options) =>
      isAccepted(to)
        ? transport.request(to, protocol, message, options)
        : afterCheck(
            to,
            () => transport.request(to, protocol, message, options),
            options?.timeoutMs,
          ),
    openStream: (to, protocol, options) =>
      isAccepted(to)
        ? transport.openStream(to, protocol, options)
        : afterCheck(to, () => transport.openStream(to, protocol, options)),
    send: (to, protocol, message) => isAccepted(to) && transport.send(to, protocol, message),
    onMessage: (...args) => transport.onMessage(...args),
    onRequest: (...args) => transport.onRequest(...args),
    onStream: (...args) => transport.onStream(...args),
    onPeer: (listener) => transport.onPeer(listener),
    start: () => transport.start(),
    stop: () => transport.stop(),
  };
}
