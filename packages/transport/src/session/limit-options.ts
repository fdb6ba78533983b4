import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../validate.ts";
import type { SessionLimits } from "./session-context.ts";

/**
 * Limits on the resources that one peer can use. If two nodes differ, the smaller limit applies.
 */
export interface LimitOptions {
  /**
   * Maximum size of a message, request or response: 1 KiB to 1 GiB. Sending a larger one fails with
   * `too-large`. Receiving a larger one closes the connection with `protocol-violation`. If two
   * nodes differ, the smaller limit applies.
   *
   * @default 16 MiB
   */
  readonly maxMessageBytes?: number;
  /**
   * Maximum size of the send queue for one peer, at least `maxMessageBytes`. While the queue is
   * full, messages are dropped and counted, and requests fail with `overloaded`. Streams use about
   * half of it at most. As many bytes of responses, and of the peer's requests, may wait for room.
   *
   * @default 64 MiB, or maxMessageBytes if that is more
   */
  readonly maxQueuedBytesPerPeer?: number;
  /**
   * Maximum number of pending requests to one peer, and of that peer's requests being handled.
   * Further requests fail with `overloaded`.
   *
   * @default 16_384
   */
  readonly maxRequestsInFlightPerPeer?: number;
  /**
   * Maximum number of open streams with one peer, in both directions together. Further streams fail
   * with `overloaded`.
   *
   * @default 256
   */
  readonly maxStreamsPerPeer?: number;
  /**
   * Maximum number of unread bytes that this node buffers for one stream: 1 KiB to 1 GiB.
   *
   * @default 1 MiB
   */
  readonly streamWindowBytes?: number;
}

const KIB = 1_024;
const MIB = 1_024 * KIB;
const GIB = 1_024 * MIB;

export const LIMIT_RULES: OptionRules<LimitOptions> = {
  maxMessageBytes: is.integer({ min: KIB, max: GIB }),
  maxQueuedBytesPerPeer: is.integer({ min: KIB, max: 64 * GIB }),
  maxRequestsInFlightPerPeer: is.integer({ min: 1, max: 2 ** 31 }),
  maxStreamsPerPeer: is.integer({ min: 1, max: 2 ** 20 }),
  streamWindowBytes: is.integer({ min: KIB, max: GIB }),
};

/**
 * Validates the limits and applies their defaults. Other keys of `options` are ignored, so a
 * transport can pass its whole options object.
 *
 * @throws {TransportError} `invalid-option`.
 */
export function checkedLimits(options: LimitOptions): SessionLimits {
  validate.argument("options", options, is.object());
  const limit = (name: keyof LimitOptions, fallback: number): number => {
    const { [name]: value = fallback } = options;
    validate.argument(name, value, LIMIT_RULES[name]);
    return value;
  };
  const maxMessageBytes = limit("maxMessageBytes", 16 * MIB);
  const maxQueuedBytesPerPeer = limit("maxQueuedBytesPerPeer", Math.max(64 * MIB, maxMessageBytes));
  validate.argument("maxQueuedBytesPerPeer", maxQueuedBytesPerPeer, {
    ...is.integer({ min: maxMessageBytes }),
    expected: `at least maxMessageBytes (${maxMessageBytes})`,
  });
  return {
    maxMessageBytes,
    maxQueuedBytesPerPeer,
    maxRequestsInFlightPerPeer: limit("maxRequestsInFlightPerPeer", 16_384),
    maxStreamsPerPeer: limit("maxStreamsPerPeer", 256),
    streamWindowBytes: limit("streamWindowBytes", MIB),
  };
}
