import { type ApiResponse, problem, respond } from "@quorate/cluster/app";
import { REVIEW_REQUEST_SCHEMA, type ReviewRequest } from "../reviews.ts";
import { type Placement, ID_SCHEMA, ORDER_REQUEST_SCHEMA, type OrderRequest } from "../orders.ts";
import type { OrderStores } from "../stores.ts";
import type { RouteTable } from "./route-table.ts";

/**
 * The header with the ID for a new order. The gateway generates the ID, so that it can report it to
 * the client even if the service crashes before it responds.
 */
export const ORDER_ID_HEADER = "quorate-order-id";

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
const LIMIT = {
  type: "string",
  pattern: "^([1-9][0-9]{0,2}|1000)$",
  description: "an integer from 1 to 1000",
};
const PAGE = { type: "object", properties: { limit: LIMIT, before: ID_SCHEMA } };
/** An ID, optionally quoted, as draft-ietf-httpapi-idempotency-key-header specifies. */
const KEY_SCHEMA = {
  type: "string",
  pattern: '^("?)[A-Za-z0-9._-]{1,64}\\1$',
  description: "a key of 1 to 64 letters, digits, dots, underscores or hyphens",
};
/** The schema of the headers of a request that places an order. */
export const ORDER_HEADERS: object = {
  type: "object",
  properties: { "idempotency-key": KEY_SCHEMA, [ORDER_ID_HEADER]: ID_SCHEMA },
};
const DEFAULT_LIMIT = 100;

/** An order never changes, so a late duplicate of the write that creates it is harmless. */
export const ORDER_ROUTES: RouteTable<OrderStores> = {
  "POST /orders": {
    schemas: { headers: ORDER_HEADERS, body: ORDER_REQUEST_SCHEMA },
    handle: async ({ body, headers }, { orders }) =>
      placementResponse(await orders.place(body as OrderRequest, ...orderIdentifiers(headers))),
  },
  "PUT /orders/:id": {
    schemas: { params: PARAMS, body: ORDER_REQUEST_SCHEMA },
    isRepeatable: true,
    handle: async ({ body, params }, { orders }) =>
      placementResponse(await orders.put(params["id"]!, body as OrderRequest)),
  },
  "GET /orders/:id": {
    schemas: { params: PARAMS },
    handle: async ({ params: { id } }, { orders }) =>
      foundOr404(await orders.find(id!), `order ${id} not found`),
  },
  "GET /orders/:id/delivery": {
    schemas: { params: PARAMS },
    handle: async ({ params: { id } }, { deliveries }) =>
      foundOr404(await deliveries.find(id!), `order ${id} has no courier`),
  },
  "PUT /orders/:id/review": {
    schemas: { params: PARAMS, body: REVIEW_REQUEST_SCHEMA },
    handle: async ({ params: { id }, body }, { reviews }) => {
      const reviewed = await reviews.put(id!, body as ReviewRequest);
      switch (reviewed.kind) {
        case "reviewed":
          return respond(200, reviewed.review);
        case "no-order":
          return problem(404, `order ${id} not found`);
        case "rejected":
          return problem(503, `the review was not saved: ${reviewed.reason}`);
        case "unknown":
          return unknownReview(reviewed.reason, id);
      }
    },
  },
  "GET /orders/:id/review": {
    schemas: { params: PARAMS },
    handle: async ({ params: { id } }, { reviews }) =>
      foundOr404(await reviews.find(id!), `order ${id} has no review`),
  },
  "GET /merchants/:id/orders": {
    schemas: { params: PARAMS, query: PAGE },
    handle: async ({ params, query: { limit = DEFAULT_LIMIT, before } }, { orders }) =>
      respond(200, await orders.ofMerchant(params["id"]!, Number(limit), before)),
  },
};

/** Extracts the idempotency key and the gateway's order ID from the headers. */
export function orderIdentifiers(
  headers: Readonly<Record<string, string | undefined>>,
): [idempotencyKey: string | undefined, newId: string | undefined] {
  const { "idempotency-key": key, [ORDER_ID_HEADER]: id } = headers;
  return [key?.replaceAll('"', ""), id];
}

function foundOr404(value: object | undefined, otherwise: string): ApiResponse {
  return value ? respond(200, value) : problem(404, otherwise);
}

export function placementResponse(placement: Placement): ApiResponse {
  switch (placement.kind) {
    case "placed":
      return respond(201, placement.order, { location: `/orders/${placement.order.id}` });
    case "repeated":
      return respond(200, placement.order, { "idempotent-replayed": "true" });
    case "key-reused":
      return problem(422, "this Idempotency-Key was used for a different order; use a new key");
    case "id-taken":
      return problem(
        409,
        "a different order has this ID, and orders cannot be changed; use a new ID",
      );
    case "rejected":
      return problem(503, `the order was not placed: ${placement.reason}`);
    case "unknown":
      return unknownPlacement(placement.reason, placement.id);
  }
}

function unknownPlacement(reason: string, orderId: string): ApiResponse {
  const detail =
    `the outcome is unknown (${reason}): the order may have been placed, or may be placed shortly. ` +
    `Check with GET /orders/${orderId}. It is safe to repeat a PUT, or a POST with an Idempotency-Key.`;
  return problem(504, detail, { outcome: "unknown", orderId });
}

function unknownReview(reason: string, orderId: string | undefined): ApiResponse {
  const detail = `the outcome is unknown (${reason}): the review may have been saved, or may be saved shortly`;
  return problem(504, detail, { outcome: "unknown", orderId });
}
