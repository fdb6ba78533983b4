import { type Transport, TransportError } from "@quorate/transport";

/**
 * Whether it is on its way. One that cannot be sent is one that was lost: cores send it again when they must.
 *
 * @internal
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
