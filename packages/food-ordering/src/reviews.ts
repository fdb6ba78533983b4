import type { ShardLocator } from "./shard-locator.ts";
import { put, scan, utf8, withPrefix } from "@quorate/kv";
import { rejectedBeforeWrite } from "./rejection.ts";
import { type OrderKv, type Order, ORDERS } from "./orders.ts";

/** A customer's rating of an order. */
export interface ReviewRequest {
  /** 1 to 5. */
  readonly stars: number;
  readonly text: string;
}

/** The JSON schema of `ReviewRequest`. */
export const REVIEW_REQUEST_SCHEMA: Readonly<Record<string, unknown>> = {
  type: "object",
  required: ["stars", "text"],
  additionalProperties: false,
  properties: {
    stars: { type: "integer", minimum: 1, maximum: 5 },
    text: { type: "string", maxLength: 1_000 },
  },
};

/** A stored review. */
export interface Review extends ReviewRequest {
  readonly orderId: string;
  readonly merchantId: string;
}

/**
 * The outcome of saving a review.
 *
 * - `reviewed`: the review was saved, and replaced any earlier one.
 * - `no-order`: the order does not exist.
 * - `rejected`: the review was not saved.
 * - `unknown`: the review may or may not be saved, now or later.
 */
export type ReviewOutcome =
  | { readonly kind: "reviewed"; readonly review: Review }
  | { readonly kind: "no-order" }
  | { readonly kind: "rejected" | "unknown"; readonly reason: string };

/** Key prefix of reviews: `reviews/ORDER_ID`. */
export const REVIEWS = "reviews/";

/** The reviews. An order has at most one, which is stored in the order's shard. */
export class Reviews {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, OrderKv>;

  /** @param stores A client for each shard that `ring` can return, by shard name. */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, OrderKv>) {
    this.#ring = ring;
    this.#stores = stores;
  }

  /**
   * Creates or replaces the review of an order. Orders never change, so the order can be read
   * outside the transaction.
   */
  async put(orderId: string, request: ReviewRequest): Promise<ReviewOutcome> {
    const kv = this.#storeOf(orderId);
    let found;
    try {
      found = await kv.get(ORDERS + orderId);
    } catch (error) {
      return rejectedBeforeWrite(error);
    }
    if (!found) return { kind: "no-order" };
    const { merchantId } = JSON.parse(utf8(found.value)) as Order;
    const review: Review = { orderId, merchantId, ...request };
    const success = [put(REVIEWS + orderId, JSON.stringify(review))];
    const outcome = await kv.transaction({ compares: [], success, failure: [] });
    return outcome.kind === "committed" ? { kind: "reviewed", review } : outcome;
  }

  /** @throws {KvError} `unavailable`. */
  async find(orderId: string): Promise<Review | undefined> {
    const found = await this.#storeOf(orderId).get(REVIEWS + orderId);
    return found && (JSON.parse(utf8(found.value)) as Review);
  }

  /** Iterates over all reviews, shard by shard. @throws {KvError} `unavailable`. */
  async *all(): AsyncGenerator<Review> {
    for (const kv of this.#stores.values()) {
      for await (const { value } of scan(kv, withPrefix(REVIEWS), { revision: "latest" }))
        yield JSON.parse(utf8(value)) as Review;
    }
  }

  #storeOf(orderId: string): OrderKv {
    return this.#stores.get(this.#ring.locate(orderId))!;
  }
}
