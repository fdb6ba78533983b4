import type { DataStream } from "../../src/index.ts";
import { type Bid, isBid, type NexmarkEvent } from "../events.ts";

/** Exceeds every auction ID, so that a bidder and an auction combine into one numeric key. */
const AUCTIONS = 2 ** 26;

/** Each user's latest bid on each auction, updated with each newer bid. */
export function q18(events: DataStream<NexmarkEvent>): DataStream<Bid> {
  return events
    .filter(isBid)
    .keyBy(({ bidder, auction }) => bidder * AUCTIONS + auction)
    .deduplicate({ keep: "last" });
}
