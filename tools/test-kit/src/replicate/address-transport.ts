import type { Transport } from "@quorate/transport";

/** The address of a simulated node. */
export function addressOf(name: string): string {
  return `${name}:1`;
}

function nameOf(address: string): string {
  return address.replace(/:1$/, "");
}

/**
 * Presents a simulated transport, whose nodes have plain names, as one whose nodes have addresses.
 */
export function withAddresses(transport: Transport): Transport {
  return {
    nodeId: addressOf(transport.nodeId),
    maxMessageBytes: transport.maxMessageBytes,
    send: (to, ...rest) => transport.send(nameOf(to), ...rest),
    request: (to, ...rest) => transport.request(nameOf(to), ...rest),
    openStream: (to, ...rest) => transport.openStream(nameOf(to), ...rest),
    onMessage: (protocol, listener) =>
      transport.onMessage(protocol, (from, message) => listener(addressOf(from), message)),
    onRequest: (protocol, handler) =>
      // Only a handler that declares `signal` has its requests cancelled.
      transport.onRequest(protocol, (from, message, signal) =>
        handler(addressOf(from), message, signal),
      ),
    onStream: (protocol, handler) =>
      transport.onStream(protocol, (from, stream) => handler(addressOf(from), stream)),
    onPeer: (listener) =>
      transport.onPeer((event) => listener({ ...event, peer: addressOf(event.peer) })),
    onArriving: (listener) =>
      transport.onArriving?.((from, forMs) => listener(addressOf(from), forMs)) ?? (() => {}),
    start: () => transport.start(),
    stop: () => transport.stop(),
  };
}
