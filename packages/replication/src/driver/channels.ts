import { channel, type Channel } from "node:diagnostics_channel";

/**
 * A node's `node:diagnostics_channel` channels. Every message has `nodeId`, and `group` if the node
 * belongs to a named group.
 */
export interface Channels {
  /** The known leader changed, or became unknown: `{ nodeId, leader, term }`. */
  readonly leader: Channel;
  /**
   * `{ nodeId, kind, index }`, where `kind` is `taken`, `sent`, `received`, `failed` (could not be
   * written) or `damaged` (found corrupt while sending, and being replaced).
   */
  readonly snapshot: Channel;
  /** The node stopped because of a failure: `{ nodeId, error }`. */
  readonly failure: Channel;
}

/** Returns the channels of an algorithm, such as `quorate:raft:leader`. */
export function channelsOf(algorithm: string): Channels {
  return {
    leader: channel(`quorate:${algorithm}:leader`),
    snapshot: channel(`quorate:${algorithm}:snapshot`),
    failure: channel(`quorate:${algorithm}:failed`),
  };
}
