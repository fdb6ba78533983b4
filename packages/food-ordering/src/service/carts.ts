import { answered, type ApiAnswer, type ApiRoutes, problem } from "@quorate/cluster/http";
import {
  type Elements,
  type LeaderlessClient,
  LeaderlessSets,
  type UpdatedSet,
} from "@quorate/leaderless-store";
import { isDeepStrictEqual } from "node:util";
import { namesIn, ORDER_HEADERS, placed } from "./order-routes.ts";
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

/** What an order has beside the items of a cart. */
type CartOrder = Omit<OrderRequest, "customerId" | "items" | "cart">;

/** What customers have chosen. It can be changed as long as any node lives; to order it takes a majority. */
export class Carts {
  readonly #sets: LeaderlessSets<OrderItem>;
  readonly #orders: OrderStore;

  constructor(client: Pick<LeaderlessClient, "get" | "put">, orders: OrderStore) {
    this.#sets = new LeaderlessSets(client);
    this.#orders = orders;
  }

  /** @throws {UnavailableError} no node answers, as all calls here. */
  async find(customerId: string): Promise<readonly OrderItem[]> {
    return itemsOf(await this.#sets.get(customerId));
  }

  /** Has so much of a dish in the cart, whatever it was; not in one that is full. */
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
   * Places an order of all that is in the cart, which is then empty but for what was added meanwhile. With an
   * `idempotencyKey` it is placed at most once, whatever has become of the cart since.
   */
  async order(
    customerId: string,
    request: CartOrder,
    idempotencyKey?: string,
    newId?: string,
  ): Promise<Placement | { readonly kind: "empty" }> {
    const earlier =
      idempotencyKey === undefined ? undefined : await this.#orders.placedUnder(idempotencyKey);
    if (earlier) {
      const { items: _, cart, ...asked } = requestOf(earlier);
      if (!cart || !isDeepStrictEqual(asked, { ...request, customerId })) {
        return { kind: "key-reused" };
      }
      await this.#empty(customerId, cart);
      return { kind: "repeated", order: earlier };
    }
    const found = await this.#sets.get(customerId);
    if (found.size === 0) return { kind: "empty" };
    const cart = [...found.keys()];
    const whole = { ...request, customerId, items: itemsOf(found), cart };
    const placement = await this.#orders.place(whole, idempotencyKey, newId);
    // The same request came twice at once, and the cart was changed in between.
    if (placement.kind === "key-reused") return this.order(customerId, request, idempotencyKey);
    if ("order" in placement) await this.#empty(customerId, cart);
    return placement;
  }

  /** The order is placed, whatever comes of this; to repeat it with its key empties the cart, too. */
  async #empty(customerId: string, remove: readonly string[]): Promise<void> {
    await this.#sets.update(customerId, () => ({ remove })).catch(() => {});
  }
}

/** A dish that was put there on both sides of a cut counts as it was put last. */
function itemsOf(elements: Elements<OrderItem>): OrderItem[] {
  return [...new Map([...elements.values()].map((item) => [item.dish, item])).values()];
}

function idsOf(elements: Elements<OrderItem>, dish: string): string[] {
  return [...elements].filter(([, item]) => item.dish === dish).map(([id]) => id);
}

/** What an order service answers beside what it does for orders. */
export const CART_ROUTES = [
  "GET /carts/:customerId",
  "PUT /carts/:customerId/items/:dish",
  "DELETE /carts/:customerId/items/:dish",
] as const;

/** Answered as a new order is. */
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
        answered(200, cartOf(customerId!, await carts.find(customerId!))),
    },
    "PUT /carts/:customerId/items/:dish": {
      schemas: { params: PARAMS, body: AMOUNT_SCHEMA },
      handle: async ({ params: { customerId, dish }, body }) => {
        const item = { dish, ...(body as object) } as OrderItem;
        const updated = await carts.put(customerId!, item);
        if (idsOf(updated.elements, item.dish).length > 0) return changed(customerId!, updated);
        return problem(409, `a cart has ${MAX_ITEMS} items at most`);
      },
    },
    "DELETE /carts/:customerId/items/:dish": {
      schemas: { params: PARAMS },
      handle: async ({ params: { customerId, dish } }) =>
        changed(customerId!, await carts.remove(customerId!, dish!)),
    },
    [CART_ORDER]: {
      schemas: { params: PARAMS, headers: ORDER_HEADERS, body: CART_ORDER_SCHEMA },
      handle: async ({ params: { customerId }, headers, body }) => {
        const outcome = await carts.order(customerId!, body as CartOrder, ...namesIn(headers));
        return outcome.kind === "empty" ? problem(409, "the cart is empty") : placed(outcome);
      },
    },
  };
}

function cartOf(customerId: string, items: readonly OrderItem[]): object {
  return { customerId, items, totalCents: totalOf(items) };
}

function changed(customerId: string, { written, elements }: UpdatedSet<OrderItem>): ApiAnswer {
  if (written.kind === "rejected") {
    return problem(503, `the cart was not changed and will not be: ${written.reason}`);
  }
  if (written.kind === "written" || written.copies > 0) {
    return answered(200, cartOf(customerId, itemsOf(elements)));
  }
  const detail =
    "the outcome is unknown: no node answered in time. The same request can be repeated.";
  return problem(504, detail, { outcome: "unknown" });
}
