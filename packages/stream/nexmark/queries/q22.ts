import type { DataStream } from "../../src/index.ts";
import { isBid, type NexmarkEvent } from "../events.ts";

export interface BidOfDirectories {
  readonly auction: number;
  readonly bidder: number;
  readonly price: number;
  readonly channel: string;
  readonly directories: readonly [string, string, string];
}

/** Adds the directories in its URL to each bid. */
export function q22(events: DataStream<NexmarkEvent>): DataStream<BidOfDirectories> {
  return events.filter(isBid).map<BidOfDirectories>(({ auction, bidder, price, channel, url }) => {
    const [, , , first = "", second = "", third = ""] = url.split("/", 6);
    return { auction, bidder, price, channel, directories: [first, second, third] };
  });
}
