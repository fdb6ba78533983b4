import {
  type Elements,
  type LeaderlessClient,
  LeaderlessSets,
  type UpdatedSet,
} from "@quorate/leaderless-store";
import { isDeepStrictEqual } from "node:util";
import {
  MAX_ITEMS,
  type OrderItem,
  type OrderRequest,
  type OrderStore,
  type Placement,
  requestOf,
} from "../orders.ts";
import { rejectedBeforeWrite } from "../rejection.ts";

/** The fields of an order that the cart does not supply. */
export type CartOrder = Omit<OrderRequest, "customerId" | "items" | "cart">;

/** The outcome of a change to a cart, and the cart's items with that change. */
export interface UpdatedCart {
  readonly written: UpdatedSet<OrderItem>["written"];
  readonly items: readonly OrderItem[];
}

/**
 * The customers' carts. A cart can be changed while any node is reachable, but ordering it needs a
 * majority. Every method throws `UnavailableError` if no node responds.
 */
export class Carts {
  readonly #sets: LeaderlessSets<OrderItem>;
  readonly #orders: OrderStore;

  constructor(client: Pick<LeaderlessClient, "get" | "put">, orders: OrderStore) {
    this.#sets = new LeaderlessSets(client);
    this.#orders = orders;
  }

  /** Returns the items of a cart. A cart that does not exist is empty. */
  async find(customerId: string): Promise<readonly OrderItem[]> {
    return itemsOf(await this.#sets.get(customerId));
  }

  /** Adds or replaces a dish. Does nothing if the dish is new and the cart is full. */
  async put(customerId: string, item: OrderItem): Promise<UpdatedCart> {
    const updated = await this.#sets.update(customerId, (elements) => {
      const remove = idsOf(elements, item.dish);
      const isFull = remove.length === 0 && itemsOf(elements).length >= MAX_ITEMS;
      return isFull ? {} : { add: [item], remove };
    });
    return { written: updated.written, items: itemsOf(updated.elements) };
  }

  async remove(customerId: string, dish: string): Promise<UpdatedCart> {
    const updated = await this.#sets.update(customerId, (elements) => ({
      remove: idsOf(elements, dish),
    }));
    return { written: updated.written, items: itemsOf(updated.elements) };
  }

  /**
   * Orders the cart's items and removes them from the cart. Items added concurrently remain. With
   * an `idempotencyKey`, repeated calls place one order, even if the cart has changed since.
   */
  async order(
    customerId: string,
    request: CartOrder,
    idempotencyKey?: string,
    newId?: string,
  ): Promise<Placement | { readonly kind: "empty" }> {
    let earlier;
    try {
      if (idempotencyKey !== undefined) earlier = await this.#orders.placedUnder(idempotencyKey);
    } catch (error) {
      return rejectedBeforeWrite(error);
    }
    if (earlier) {
      const { items: _, cart, ...earlierRequest } = requestOf(earlier);
      if (!cart || !isDeepStrictEqual(earlierRequest, { ...request, customerId })) {
        return { kind: "key-reused" };
      }
      await this.#empty(customerId, cart);
      return { kind: "repeated", order: earlier };
    }
    const found = await this.#sets.get(customerId);
    if (found.size === 0) return { kind: "empty" };
    const cart = [...found.keys()];
    const orderRequest = { ...request, customerId, items: itemsOf(found), cart };
    const placement = await this.#orders.place(orderRequest, idempotencyKey, newId);
    // A concurrent duplicate of this request saw a different cart and won. Return its order.
    if (placement.kind === "key-reused") return this.order(customerId, request, idempotencyKey);
    if ("order" in placement) await this.#empty(customerId, cart);
    return placement;
  }

  /**
   * Ignores failures, because the order is placed. Repeating the request with its key retries the
   * removal.
   */
  async #empty(customerId: string, remove: readonly string[]): Promise<void> {
    await this.#sets.update(customerId, () => ({ remove })).catch(() => {});
  }
}

/** If both sides of a partition added the same dish, the later addition wins. */
function itemsOf(elements: Elements<OrderItem>): OrderItem[] {
  return [...new Map([...elements.values()].map((item) => [item.dish, item])).values()];
}

function idsOf(elements: Elements<OrderItem>, dish: string): string[] {
  return [...elements].filter(([, item]) => item.dish === dish).map(([id]) => id);
}
