/**
 * The kinds of frame that two sessions exchange. A frame also has a `number`, an `id` and a
 * payload. `number` is a protocol number (see `NAME`), or an error code in `FAILURE` and `RESET`.
 * `id` identifies a request or a stream.
 */
export const FRAME = {
  /** Assigns `number` to the protocol name in the payload, for this direction of the connection. */
  NAME: 1,
  MESSAGE: 2,
  REQUEST: 3,
  RESPONSE: 4,
  /** The request failed. The payload is a human-readable reason. */
  FAILURE: 5,
  /** The caller has stopped waiting for the response. */
  CANCEL: 6,
  OPEN: 7,
  ACCEPT: 8,
  DATA: 9,
  /** Allows more bytes of `DATA`. The payload is their count as a little-endian 32-bit integer. */
  CREDIT: 10,
  END: 11,
  /** Aborts the stream in both directions. The payload is a human-readable reason. */
  RESET: 12,
  /** Asks for a `PONG` with the same `id`. */
  PING: 13,
  PONG: 14,
  /** The trace context of the next `REQUEST`, as JSON. Sent only to a peer that `acceptsTraces`. */
  TRACE: 15,
} as const;

/** One of the values of `FRAME`. */
export type FrameKind = (typeof FRAME)[keyof typeof FRAME];

/**
 * The `number` of an `END` that is sent after the peer's `END`, by a side that has written no data.
 * Its loss would not matter, so the TCP transport needs no receipt for it.
 */
export const EMPTY_REPLY = 1;

/**
 * The `number` of a `CREDIT` of 0 bytes from a side that has ended and will not read. Versions up to
 * 0.3.0 ignore it.
 */
export const NO_READER = 1;

/** Added to the size of each frame, so that the number of small frames is bounded too. */
export const FRAME_OVERHEAD_BYTES = 12;

export const NO_BYTES: Uint8Array = new Uint8Array(0);

/**
 * Carries one session's frames to the other side's `Session.receive`, intact and in order, until
 * the connection is lost.
 */
export interface Link {
  /** Queues a frame. Must not deliver it or call back into the session synchronously. */
  push(kind: FrameKind, number: number, id: number, payload: Uint8Array): void;
  /** Bytes that were pushed and have not left this process yet. Used for backpressure. */
  readonly queuedBytes: number;
  /**
   * Whether the session limits the stream data that queues on the way to about 200 ms. Set it
   * if the link may be slow, so that other frames never wait long behind a stream.
   *
   * @default false
   */
  readonly pacesStreams?: boolean;
}
