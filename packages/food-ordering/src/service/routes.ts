/**
 * The routes of the order service. Every process of the cluster evaluates them, so they import only
 * the types of the service's parts.
 */
import type { Route } from "@quorate/cluster/app";
import { CART_ROUTES } from "./cart-routes.ts";
import { MERCHANT_ROUTES } from "./merchant-routes.ts";
import { ORDER_ROUTES } from "./order-routes.ts";
import type { OrderService } from "./order-service.ts";
import { PURCHASE_ROUTES } from "./purchase-routes.ts";
import { bindRoutes } from "./route-table.ts";

/** @param service Returns the running service of this process. */
export function orderRoutes(service: () => OrderService): Record<string, Route> {
  const table = { ...ORDER_ROUTES, ...PURCHASE_ROUTES, ...CART_ROUTES, ...MERCHANT_ROUTES };
  return bindRoutes<OrderService>(table, service);
}
