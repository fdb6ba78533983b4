import type { Clock } from "@quorate/runtime";
import type { Counters } from "./counters.ts";
import type { Deadlines } from "./deadlines.ts";
import type { Drain } from "./drain.ts";
import type { HandlerTable } from "./handler-table.ts";
import type { Slice } from "./slice.ts";

/** The limits of one connection, with defaults applied. See `LimitOptions`. */
export interface SessionLimits {
  readonly maxMessageBytes: number;
  readonly maxQueuedBytesPerPeer: number;
  readonly maxRequestsInFlightPerPeer: number;
  readonly maxStreamsPerPeer: number;
  readonly streamWindowBytes: number;
}

/** The state that all sessions of one transport share. */
export interface SessionContext {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly handlers: HandlerTable;
  readonly deadlines: Deadlines;
  readonly drain: Drain;
  readonly slice: Slice;
  readonly limits: SessionLimits;
  readonly counters: Counters;
}

/** The peer's limits that a sender must respect. The two sides exchange them in their handshake. */
export type RemoteLimits = Pick<SessionLimits, "maxMessageBytes" | "streamWindowBytes"> & {
  /** Whether the peer knows `TRACE` frames. Without it, a trace ends at each request. */
  readonly acceptsTraces?: boolean | undefined;
};
