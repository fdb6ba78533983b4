import { type Transport, TransportError } from "@quorate/transport";

/**
 * Sends a message, and returns false if the transport rejects it. Cores treat that as a lost
 * message and retransmit when necessary.
 */
export function trySend(
  transport: Transport,
  to: string,
  protocol: string,
  bytes: Uint8Array,
): boolean {
  try {
    return transport.send(to, protocol, bytes);
  } catch (error) {
    if (error instanceof TransportError) return false;
    throw error;
  }
}
