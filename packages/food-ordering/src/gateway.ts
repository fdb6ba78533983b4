/** The application's part of a gateway: its routes, status, metrics and dashboard panels. */
export { DASHBOARD } from "./dashboard.ts";
export { OrderGateway } from "./gateway/order-gateway.ts";
