/**
 * The gateway generates the ID of an order that has no idempotency key, so that it can report the ID
 * if the service crashes before it responds.
 */
import { timeOrderedId } from "@quorate/runtime/internal";
import type { FastifyRequest } from "fastify";
import { ORDER_ID_HEADER } from "../service/order-routes.ts";

/** Call it for a POST that places an order. The gateway has removed any such header of the client. */
export function assignOrderId({ headers }: FastifyRequest): void {
  if (!headers["idempotency-key"]) headers[ORDER_ID_HEADER] = timeOrderedId();
}

/** Adds the order's ID to the problem document of an unknown outcome, unless it has one. */
export function withOrderId(document: string, { method, headers, params }: FastifyRequest): string {
  const orderId =
    method === "POST" ? headers[ORDER_ID_HEADER] : (params as { readonly id?: string }).id;
  const known = JSON.parse(document) as { readonly detail: string };
  if (typeof orderId !== "string" || "orderId" in known) return document;
  return JSON.stringify({
    ...known,
    detail: `${known.detail}. Check with GET /orders/${orderId}`,
    orderId,
  });
}
