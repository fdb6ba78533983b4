/** The order service: orders, carts, purchases, reviews and merchants as one API. */
export { Merchants } from "./merchants.ts";
export { orderApi } from "./order-routes.ts";
export { startOrderService } from "./order-service.ts";
