import { type Channel, channel } from "node:diagnostics_channel";

/** Publishes `{ nodeId, from, message }` for each Synod message received. */
export const messageChannel: Channel = channel("quorate:paxos:message");
/** Publishes `{ nodeId, error }` when a node stops because of a failure. */
export const failureChannel: Channel = channel("quorate:paxos:failed");
