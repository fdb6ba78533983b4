import { answered, type ApiAnswer, type ApiRoutes, problem } from "@quorate/cluster/http";
import { REVIEW_REQUEST_SCHEMA, type ReviewRequest } from "../reviews.ts";
import { type Placement, ID_SCHEMA, ORDER_REQUEST_SCHEMA, type OrderRequest } from "../orders.ts";
import type { OrderStores } from "../stores.ts";

/** As which order services register. */
export const ORDER_SERVICE = "orders";

/** What an order service answers, and the gateway sends on to one. */
export const ORDER_ROUTES = [
  "POST /orders",
  "PUT /orders/:id",
  "GET /orders/:id",
  "GET /orders/:id/delivery",
  "PUT /orders/:id/review",
  "GET /orders/:id/review",
  "GET /merchants/:id/orders",
] as const;

/**
 * The id under which a service places a new order: the gateway draws it, and can so name it to its
 * client even when the service dies before it answers.
 */
export const ORDER_ID_HEADER = "quorate-order-id";

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
const LIMIT = { type: "string", pattern: "^([1-9][0-9]{0,2}|1000)$" };
const PAGE = { type: "object", properties: { limit: LIMIT, before: ID_SCHEMA } };
/** An id, also in quotes: as the draft of its standard has it (draft-ietf-httpapi-idempotency-key-header). */
const KEY_SCHEMA = { type: "string", pattern: '^("?)[A-Za-z0-9._-]{1,64}\\1$' };
/** Of a request that places a new order. */
export const ORDER_HEADERS: object = {
  type: "object",
  properties: { "idempotency-key": KEY_SCHEMA, [ORDER_ID_HEADER]: ID_SCHEMA },
};
const DEFAULT_LIMIT = 100;

/** Outcomes as answers: the only place that knows HTTP's numbers for them. */
export function orderApi({
  orders,
  deliveries,
  reviews,
}: OrderStores): ApiRoutes<(typeof ORDER_ROUTES)[number]> {
  return {
    "POST /orders": {
      schemas: { headers: ORDER_HEADERS, body: ORDER_REQUEST_SCHEMA },
      handle: async ({ body, headers }) =>
        placed(await orders.place(body as OrderRequest, ...namesIn(headers))),
    },
    "PUT /orders/:id": {
      schemas: { params: PARAMS, body: ORDER_REQUEST_SCHEMA },
      handle: async ({ body, params }) =>
        placed(await orders.put(params["id"]!, body as OrderRequest)),
    },
    "GET /orders/:id": {
      schemas: { params: PARAMS },
      handle: async ({ params: { id } }) =>
        found(await orders.find(id!), `there is no order ${id}`),
    },
    "GET /orders/:id/delivery": {
      schemas: { params: PARAMS },
      handle: async ({ params: { id } }) =>
        found(await deliveries.find(id!), `no courier is sent to order ${id}`),
    },
    "PUT /orders/:id/review": {
      schemas: { params: PARAMS, body: REVIEW_REQUEST_SCHEMA },
      handle: async ({ params: { id }, body }) => {
        const reviewed = await reviews.put(id!, body as ReviewRequest);
        switch (reviewed.kind) {
          case "reviewed":
            return answered(200, reviewed.review);
          case "no-order":
            return problem(404, `there is no order ${id}`);
          case "rejected":
            return problem(503, `it was not reviewed and will not be: ${reviewed.reason}`);
          case "unknown":
            return unknownReview(reviewed.reason, id);
        }
      },
    },
    "GET /orders/:id/review": {
      schemas: { params: PARAMS },
      handle: async ({ params: { id } }) =>
        found(await reviews.find(id!), `order ${id} was not reviewed`),
    },
    "GET /merchants/:id/orders": {
      schemas: { params: PARAMS, query: PAGE },
      handle: async ({ params, query: { limit = DEFAULT_LIMIT, before } }) =>
        answered(200, await orders.ofMerchant(params["id"]!, Number(limit), before)),
    },
  };
}

/** Under which a new order is placed. */
export function namesIn(
  headers: Readonly<Record<string, string | undefined>>,
): [idempotencyKey: string | undefined, newId: string | undefined] {
  const { "idempotency-key": key, [ORDER_ID_HEADER]: id } = headers;
  return [key?.replaceAll('"', ""), id];
}

function found(value: object | undefined, otherwise: string): ApiAnswer {
  return value ? answered(200, value) : problem(404, otherwise);
}

export function placed(placement: Placement): ApiAnswer {
  switch (placement.kind) {
    case "placed":
      return answered(201, placement.order, { location: `/orders/${placement.order.id}` });
    case "repeated":
      return answered(200, placement.order, { "idempotent-replayed": "true" });
    case "key-reused":
      return problem(422, "this Idempotency-Key belongs to another order");
    case "id-taken":
      return problem(409, "this id belongs to another order, which cannot be changed");
    case "rejected":
      return problem(503, `the order was not placed and will not be: ${placement.reason}`);
    case "unknown":
      return unknownPlacement(placement.reason, placement.id);
  }
}

/** Nobody knows yet whether the order is placed. `orderId`: where to look, if that is known. */
export function unknownPlacement(reason: string, orderId: string | undefined): ApiAnswer {
  const look = orderId === undefined ? "" : `GET /orders/${orderId} shows it once it is. `;
  const detail =
    `the outcome is unknown (${reason}): the order may be placed, now or a little later, or not. ` +
    `${look}A PUT, and a POST with an Idempotency-Key, can be repeated as it is: the order is ` +
    `placed at most once.`;
  return problem(504, detail, { outcome: "unknown", ...(orderId !== undefined && { orderId }) });
}

/** Nobody knows yet whether the review is written. */
export function unknownReview(reason: string, orderId: string | undefined): ApiAnswer {
  const detail =
    `the outcome is unknown (${reason}): the review may be written, now or a little later, or not. ` +
    `The same PUT can be repeated.`;
  return problem(504, detail, { outcome: "unknown", orderId });
}
