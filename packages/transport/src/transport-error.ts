import { mayHaveBeenApplied, QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";

/**
 * Why a call failed. With these codes, the other side definitely did not act:
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `not-started`: `start` was not called or has not resolved.
 * - `unknown-peer`: the node has no known address and is not connected.
 * - `unreachable`: no connection to the node was established in time, TLS verification failed, or
 *   the node finished draining before the call arrived.
 * - `too-large`: the message exceeds `maxMessageBytes`.
 * - `overloaded`: the queue to the peer is full, or its request or stream limit is reached, or
 *   it is draining. Retry later or elsewhere.
 * - `no-handler`: the other node has no handler for the protocol.
 * - `already-handled`: the protocol already has a listener or handler.
 * - `address-in-use`: another program listens on the address.
 * - `refused`: the other side has a different cluster ID, protocol version or node ID, or a
 *   certificate does not name its node. The message says which.
 *
 * With these codes, the other side may have acted:
 *
 * - `timeout`: no response arrived within `timeoutMs`.
 * - `connection-lost`: the connection broke before the response arrived.
 * - `stopped`: this transport was stopped.
 * - `remote-error`: the other side's handler ran and threw, or its response could not be sent.
 * - `stream-reset`: either side reset the stream, or its connection was lost.
 * - `protocol-violation`: the other side sent invalid data, and its connection was closed.
 */
export type TransportErrorCode =
  | "invalid-option"
  | "not-started"
  | "unknown-peer"
  | "unreachable"
  | "too-large"
  | "overloaded"
  | "no-handler"
  | "already-handled"
  | "address-in-use"
  | "refused"
  | "timeout"
  | "connection-lost"
  | "stopped"
  | "remote-error"
  | "stream-reset"
  | "protocol-violation";

/** The error class of all transports. `code` tells whether the other side may have acted. */
export class TransportError extends QuorateError<TransportErrorCode> {
  static {
    brandError(this, "TransportError");
    declareNoEffect(this, [
      "invalid-option",
      "not-started",
      "unknown-peer",
      "unreachable",
      "too-large",
      "overloaded",
      "no-handler",
      "already-handled",
      "address-in-use",
      "refused",
    ]);
  }

  override readonly name = "TransportError";
}

/** Whether a request's error proves that the other side's handler did not run. */
export function wasNotSent(error: unknown): boolean {
  return error instanceof TransportError && !mayHaveBeenApplied(error);
}
