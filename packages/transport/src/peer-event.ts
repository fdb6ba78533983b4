import type { NodeId } from "./transport.ts";

/** A connection to a peer was established (`up`) or lost (`down`). */
export interface PeerEvent {
  readonly peer: NodeId;
  readonly state: "up" | "down";
}

/** Called when a peer connects or disconnects. */
export type PeerListener = (event: PeerEvent) => void;
