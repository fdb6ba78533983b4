import type { Aggregate } from "../src/index.ts";
import type { Bid } from "./events.ts";

/** Totals, and counts by price rank: below 10,000, below 1,000,000, and the rest. */
export interface BidStatistics {
  readonly bids: number;
  readonly bidsByRank: readonly number[];
  readonly bidders: number;
  readonly biddersByRank: readonly number[];
  readonly auctions: number;
  readonly auctionsByRank: readonly number[];
}

/** Returns the price rank, from 0 to 2. */
export function rankOf(price: number): number {
  if (price < 10_000) return 0;
  return price < 1_000_000 ? 1 : 2;
}

interface Accumulator {
  readonly bidsByRank: number[];
  readonly bidders: Distinct;
  readonly auctions: Distinct;
}

/** A bit set of the ranks seen for each ID, and the number of distinct IDs in each rank. */
interface Distinct {
  readonly ranks: Map<number, number>;
  readonly byRank: number[];
}

/** Counts bids, distinct bidders and distinct auctions. */
export const bidStatistics: Aggregate<Bid, Accumulator, BidStatistics> = {
  create: () => ({
    bidsByRank: [0, 0, 0],
    bidders: { ranks: new Map(), byRank: [0, 0, 0] },
    auctions: { ranks: new Map(), byRank: [0, 0, 0] },
  }),
  add(accumulator, { bidder, auction, price }) {
    const rank = rankOf(price);
    (accumulator.bidsByRank[rank] as number)++;
    addDistinct(accumulator.bidders, bidder, rank);
    addDistinct(accumulator.auctions, auction, rank);
    return accumulator;
  },
  result: ({ bidsByRank, bidders, auctions }) => ({
    bids: bidsByRank.reduce((sum, count) => sum + count),
    bidsByRank: [...bidsByRank],
    bidders: bidders.ranks.size,
    biddersByRank: [...bidders.byRank],
    auctions: auctions.ranks.size,
    auctionsByRank: [...auctions.byRank],
  }),
};

function addDistinct({ ranks, byRank }: Distinct, id: number, rank: number): void {
  const seen = ranks.get(id) ?? 0;
  if ((seen >> rank) & 1) return;
  ranks.set(id, seen | (1 << rank));
  (byRank[rank] as number)++;
}
