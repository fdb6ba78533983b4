import type { DataStream } from "../../src/index.ts";
import type { NexmarkEvent } from "../events.ts";
import { type WinningBid, winningBids } from "../winning-bids.ts";

/** The winning bid of each auction that received a bid. */
export function q9(events: DataStream<NexmarkEvent>): DataStream<WinningBid> {
  return winningBids(events);
}
