import { type ApiResponse, type ApiRoutes, problem, respond } from "@quorate/cluster/http/internal";
import {
  type Elements,
  type LeaderlessClient,
  LeaderlessSets,
  type UpdatedSet,
} from "@quorate/leaderless-store";
import { isDeepStrictEqual } from "node:util";
import { orderIdentifiers, ORDER_HEADERS, placementResponse } from "./order-routes.ts";
import {
  ID_SCHEMA,
  ITEM_PROPERTIES,
  MAX_ITEMS,
  ORDER_PROPERTIES,
  type OrderItem,
  type OrderRequest,
  type OrderStore,
  type Placement,
  requestOf,
  totalOf,
} from "../orders.ts";
import { rejectedBeforeWrite } from "../rejection.ts";

/** The fields of an order that the cart does not supply. */
type CartOrder = Omit<OrderRequest, "customerId" | "items" | "cart">;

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
  put(customerId: string, item: OrderItem): Promise<UpdatedSet<OrderItem>> {
    return this.#sets.update(customerId, (elements) => {
      const remove = idsOf(elements, item.dish);
      const isFull = remove.length === 0 && itemsOf(elements).length >= MAX_ITEMS;
      return isFull ? {} : { add: [item], remove };
    });
  }

  remove(customerId: string, dish: string): Promise<UpdatedSet<OrderItem>> {
    return this.#sets.update(customerId, (elements) => ({ remove: idsOf(elements, dish) }));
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

/** The routes that read and change a cart. */
export const CART_ROUTES = [
  "GET /carts/:customerId",
  "PUT /carts/:customerId/items/:dish",
  "DELETE /carts/:customerId/items/:dish",
] as const;

/** The route that orders a cart. It responds like `POST /orders`. */
export const CART_ORDER = "POST /carts/:customerId/order";

const { dish: DISH_SCHEMA, ...AMOUNT_PROPERTIES } = ITEM_PROPERTIES;
const PARAMS = { type: "object", properties: { customerId: ID_SCHEMA, dish: DISH_SCHEMA } };
const AMOUNT_SCHEMA = {
  type: "object",
  additionalProperties: false,
  properties: AMOUNT_PROPERTIES,
  required: Object.keys(AMOUNT_PROPERTIES),
};
const { customerId: _, items: __, ...CART_ORDER_PROPERTIES } = ORDER_PROPERTIES;
const CART_ORDER_SCHEMA = {
  type: "object",
  additionalProperties: false,
  properties: CART_ORDER_PROPERTIES,
  required: ["merchantId", "district"],
};

export function cartApi(carts: Carts): ApiRoutes<(typeof CART_ROUTES)[number] | typeof CART_ORDER> {
  return {
    "GET /carts/:customerId": {
      schemas: { params: PARAMS },
      handle: async ({ params: { customerId } }) =>
        respond(200, cartOf(customerId!, await carts.find(customerId!))),
    },
    "PUT /carts/:customerId/items/:dish": {
      schemas: { params: PARAMS, body: AMOUNT_SCHEMA },
      handle: async ({ params: { customerId, dish }, body }) => {
        const item = { dish, ...(body as object) } as OrderItem;
        const updated = await carts.put(customerId!, item);
        if (idsOf(updated.elements, item.dish).length > 0)
          return updateResponse(customerId!, updated);
        return problem(409, `the cart is full: it can hold at most ${MAX_ITEMS} different dishes`);
      },
    },
    "DELETE /carts/:customerId/items/:dish": {
      schemas: { params: PARAMS },
      handle: async ({ params: { customerId, dish } }) =>
        updateResponse(customerId!, await carts.remove(customerId!, dish!)),
    },
    [CART_ORDER]: {
      schemas: { params: PARAMS, headers: ORDER_HEADERS, body: CART_ORDER_SCHEMA },
      handle: async ({ params: { customerId }, headers, body }) => {
        const outcome = await carts.order(
          customerId!,
          body as CartOrder,
          ...orderIdentifiers(headers),
        );
        return outcome.kind === "empty"
          ? problem(409, "the cart is empty")
          : placementResponse(outcome);
      },
    },
  };
}

function cartOf(customerId: string, items: readonly OrderItem[]): object {
  return { customerId, items, totalCents: totalOf(items) };
}

function updateResponse(
  customerId: string,
  { written, elements }: UpdatedSet<OrderItem>,
): ApiResponse {
  if (written.kind === "rejected") {
    return problem(503, `the cart was not changed: ${written.reason}`);
  }
  // A write that any node has stored will spread to the others, so it counts as a success.
  if (written.kind === "written" || written.copies > 0) {
    return respond(200, cartOf(customerId, itemsOf(elements)));
  }
  const detail = "the outcome is unknown: no node responded in time, and the cart may still change";
  return problem(504, detail, { outcome: "unknown" });
}
