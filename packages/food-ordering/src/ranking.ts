/** The map, combine and reduce functions that rank merchants by their reviews. */
import type { Review } from "./reviews.ts";

/** The functions of the ranking job. The caller adds the input, the codecs and the output. */
export interface ReviewRanking {
  readonly map: (
    record: { json(): unknown },
    pairs: { emit(merchantId: string, totals: ReviewTotals): void },
  ) => void;
  readonly combine: (left: ReviewTotals, right: ReviewTotals) => ReviewTotals;
  readonly reduce: (
    merchantId: string,
    values: Iterable<ReviewTotals>,
    write: (rank: MerchantRank) => void,
  ) => void;
}

/** Maps each stored review to totals for its merchant, and reduces those to one rank per merchant. */
export const reviewRanking: ReviewRanking = {
  map: (record, pairs) => {
    const review = record.json() as Review;
    pairs.emit(review.merchantId, totalsOf(review));
  },
  combine: added,
  reduce: (merchantId, values, write) => {
    write(rankOf(merchantId, [...values].reduce(added)));
  },
};

/** The totals of some reviews of one merchant. Adding totals is associative and commutative. */
export interface ReviewTotals {
  readonly reviews: number;
  readonly stars: number;
  /** The number of occurrences of each word. */
  readonly words: Readonly<Record<string, number>>;
}

/** A merchant's entry in the ranking. */
export interface MerchantRank {
  readonly merchantId: string;
  readonly reviews: number;
  readonly meanStars: number;
  /** The Bayesian average of the stars, so that a single five-star review does not rank first. */
  readonly score: number;
  /** The most frequent words, in descending order. */
  readonly words: readonly string[];
}

const PRIOR_REVIEWS = 5;
const PRIOR_STARS = 3;
const TOP_WORDS = 5;

/** Returns the totals of a single review. */
function totalsOf({ stars, text }: Review): ReviewTotals {
  const words = new Map<string, number>();
  for (const [word] of text.toLowerCase().matchAll(/\p{L}+/gu)) {
    words.set(word, (words.get(word) ?? 0) + 1);
  }
  return { reviews: 1, stars, words: Object.fromEntries(words) };
}

/** Adds two totals. */
function added(left: ReviewTotals, right: ReviewTotals): ReviewTotals {
  const words = new Map(Object.entries(left.words));
  for (const [word, count] of Object.entries(right.words)) {
    words.set(word, (words.get(word) ?? 0) + count);
  }
  return {
    reviews: left.reviews + right.reviews,
    stars: left.stars + right.stars,
    words: Object.fromEntries(words),
  };
}

/** Computes a merchant's rank from the totals of all its reviews. */
function rankOf(merchantId: string, { reviews, stars, words }: ReviewTotals): MerchantRank {
  const byCount = Object.entries(words).toSorted(
    ([left, leftCount], [right, rightCount]) => rightCount - leftCount || (left < right ? -1 : 1),
  );
  return {
    merchantId,
    reviews,
    meanStars: stars / reviews,
    score: (stars + PRIOR_REVIEWS * PRIOR_STARS) / (reviews + PRIOR_REVIEWS),
    words: byCount.slice(0, TOP_WORDS).map(([word]) => word),
  };
}

/** Sorts ranks by descending score, then by merchant ID. */
export function ranked(ranks: readonly MerchantRank[]): MerchantRank[] {
  return ranks.toSorted(
    (left, right) => right.score - left.score || (left.merchantId < right.merchantId ? -1 : 1),
  );
}

/** Computes the ranking in one process, as a reference for the job's result. */
export async function rankInMemory(reviews: AsyncIterable<Review>): Promise<MerchantRank[]> {
  const merchants = new Map<string, ReviewTotals>();
  for await (const review of reviews) {
    const before = merchants.get(review.merchantId);
    const own = totalsOf(review);
    merchants.set(review.merchantId, before ? added(before, own) : own);
  }
  return ranked([...merchants].map(([merchantId, totals]) => rankOf(merchantId, totals)));
}
