import type { DataStream } from "../../src/index.ts";
import { isBid, type NexmarkEvent } from "../events.ts";

/** A line for a sink that writes one directory per day and one file per minute. */
export interface LogLine {
  readonly directory: string;
  readonly file: string;
  readonly line: string;
}

/** Log to files: partitions all bids by day and minute. */
export function q10(events: DataStream<NexmarkEvent>): DataStream<LogLine> {
  return events.filter(isBid).map((bid) => {
    const time = new Date(bid.dateTimeMs).toISOString();
    const { auction, bidder, price, dateTimeMs, extra } = bid;
    return {
      directory: time.slice(0, 10),
      file: time.slice(11, 16),
      line: [auction, bidder, price, dateTimeMs, extra].join(),
    };
  });
}
