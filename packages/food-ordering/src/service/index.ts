/** The parts of the order service: orders, carts, purchases, reviews and merchants. */
export { Merchants } from "./merchants.ts";
export { type OrderService, startOrderService } from "./order-service.ts";
