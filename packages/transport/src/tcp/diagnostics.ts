import { type Channel, channel } from "node:diagnostics_channel";
import type { NodeId } from "../transport.ts";

/** An event on one of the `quorate:transport:*` diagnostics channels. */
export interface TransportDiagnostic {
  /** The node that published the event. */
  readonly nodeId: NodeId;
  /** The other node. Undefined if the connection failed before the other side sent its ID. */
  readonly peer: NodeId | undefined;
  /** Human-readable cause. Empty on the `up` channel. */
  readonly reason: string;
}

/** A connection was established. */
export const upChannel: Channel = channel("quorate:transport:up");
/** A connection was lost. */
export const downChannel: Channel = channel("quorate:transport:down");
/** This node rejected a connection, or another node rejected this one. */
export const refusedChannel: Channel = channel("quorate:transport:refused");
/** A connection attempt failed. */
export const unreachableChannel: Channel = channel("quorate:transport:unreachable");
/** The other side sent invalid data. */
export const violationChannel: Channel = channel("quorate:transport:violation");
