import type { ShardLocator } from "./shard-locator.ts";
import { put, scan, utf8, withPrefix } from "@quorate/kv";
import { type OrderKv, type Order, ORDERS } from "./orders.ts";

/** What a customer thinks of an order. */
export interface ReviewRequest {
  /** 1 to 5. */
  readonly stars: number;
  readonly text: string;
}

/** Of a `ReviewRequest`. */
export const REVIEW_REQUEST_SCHEMA: Readonly<Record<string, unknown>> = {
  type: "object",
  required: ["stars", "text"],
  additionalProperties: false,
  properties: {
    stars: { type: "integer", minimum: 1, maximum: 5 },
    text: { type: "string", maxLength: 1_000 },
  },
};

/** A review as it is stored: of the order, and so of its merchant. */
export interface Review extends ReviewRequest {
  readonly orderId: string;
  readonly merchantId: string;
}

/**
 * How reviewing an order ended.
 *
 * - `reviewed`: this is its review now, whatever it was before.
 * - `no-order`: there is none of that id.
 * - `rejected`: it was not, and will not be.
 * - `unknown`: it may be, or come to be.
 */
export type Reviewed =
  | { readonly kind: "reviewed"; readonly review: Review }
  | { readonly kind: "no-order" }
  | { readonly kind: "rejected" | "unknown"; readonly reason: string };

/** `reviews/ID`, by the id of the order. */
export const REVIEWS = "reviews/";

/** All reviews, one of an order at most, in its shard. */
export class Reviews {
  readonly #ring: ShardLocator;
  readonly #stores: ReadonlyMap<string, OrderKv>;

  /** @param stores of each shard of the ring, by its name */
  constructor(ring: ShardLocator, stores: ReadonlyMap<string, OrderKv>) {
    this.#ring = ring;
    this.#stores = stores;
  }

  /**
   * Reviews an order; what it was reviewed with before is gone. Orders are never changed or removed, so what is read
   * of one still holds when its review is written.
   *
   * @throws {KvError} `unavailable`.
   */
  async put(orderId: string, request: ReviewRequest): Promise<Reviewed> {
    const kv = this.#storeOf(orderId);
    const found = await kv.get(ORDERS + orderId);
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

  /** Every review there is, shard by shard. @throws {KvError} `unavailable`. */
  async *all(): AsyncGenerator<Review> {
    for (const kv of this.#stores.values()) {
      for await (const { value } of scan(kv, withPrefix(REVIEWS)))
        yield JSON.parse(utf8(value)) as Review;
    }
  }

  #storeOf(orderId: string): OrderKv {
    return this.#stores.get(this.#ring.locate(orderId))!;
  }
}
