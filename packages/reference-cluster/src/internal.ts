/** For the repository's chaos tests. Any release can change it. */
export { type ConnectedOrders, connectOrders, createShardRing } from "./routing.ts";
export { initialSettings } from "./settings.ts";
