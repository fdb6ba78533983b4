import { type ApiResponse, problem, respond } from "@quorate/cluster/app";
import {
  ID_SCHEMA,
  ITEM_PROPERTIES,
  MAX_ITEMS,
  ORDER_PROPERTIES,
  type OrderItem,
  totalOf,
} from "../orders.ts";
import type { CartOrder, Carts, UpdatedCart } from "./carts.ts";
import { orderIdentifiers, ORDER_HEADERS, placementResponse } from "./order-routes.ts";
import type { RouteTable } from "./route-table.ts";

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

export const CART_ROUTES: RouteTable<{ carts: Carts }> = {
  "GET /carts/:customerId": {
    schemas: { params: PARAMS },
    handle: async ({ params: { customerId } }, { carts }) =>
      respond(200, cartOf(customerId!, await carts.find(customerId!))),
  },
  "PUT /carts/:customerId/items/:dish": {
    schemas: { params: PARAMS, body: AMOUNT_SCHEMA },
    handle: async ({ params: { customerId, dish }, body }, { carts }) => {
      const item = { dish, ...(body as object) } as OrderItem;
      const updated = await carts.put(customerId!, item);
      if (updated.items.some((each) => each.dish === dish))
        return updateResponse(customerId!, updated);
      return problem(409, `the cart is full: it can hold at most ${MAX_ITEMS} different dishes`);
    },
  },
  "DELETE /carts/:customerId/items/:dish": {
    schemas: { params: PARAMS },
    handle: async ({ params: { customerId, dish } }, { carts }) =>
      updateResponse(customerId!, await carts.remove(customerId!, dish!)),
  },
  [CART_ORDER]: {
    schemas: { params: PARAMS, headers: ORDER_HEADERS, body: CART_ORDER_SCHEMA },
    handle: async ({ params: { customerId }, headers, body }, { carts }) => {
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

function cartOf(customerId: string, items: readonly OrderItem[]): object {
  return { customerId, items, totalCents: totalOf(items) };
}

function updateResponse(customerId: string, { written, items }: UpdatedCart): ApiResponse {
  if (written.kind === "rejected") {
    return problem(503, `the cart was not changed: ${written.reason}`);
  }
  // A write that any node has stored will spread to the others, so it counts as a success.
  if (written.kind === "written" || written.copies > 0) {
    return respond(200, cartOf(customerId, items));
  }
  const detail = "the outcome is unknown: no node responded in time, and the cart may still change";
  return problem(504, detail, { outcome: "unknown" });
}
