/**
 * The food-ordering application that `@quorate/reference-cluster` runs. This entry point has the
 * data model and the dispatcher. Each other kind of process has its own entry point, so that it
 * loads only the code it needs.
 *
 * @packageDocumentation
 */
export {
  Deliveries,
  type Delivery,
  type DeliveryKv,
  type DispatchOutcome,
  highestToken,
} from "./deliveries.ts";
export { DISPATCH_LOCK, Dispatcher } from "./deliveries.ts";
export { FEATURES } from "./features.ts";
export { LIVE_PREFIX } from "./live/prefix.ts";
export {
  mergePages,
  newOrder,
  type Order,
  type OrderItem,
  type OrderKv,
  type OrderPage,
  type OrderRequest,
  ORDERS,
  OrderStore,
  type OrderSummary,
  type Placement,
  type StoredOrder,
} from "./orders.ts";
export { type Review, type ReviewRequest, REVIEWS, Reviews } from "./reviews.ts";
export {
  type Ranking,
  type RunningCluster,
  type StartOptions,
  LIVE_PROCESS_ID,
} from "./running-cluster.ts";
export type { ShardLocator } from "./shard-locator.ts";
export {
  type ClusterStatus,
  type NodeReport,
  type NodeStatus,
  type ShardReport,
  type ShardStatus,
  shardStatuses,
  type StateReport,
} from "./status.ts";
export { countStoredOrders, createOrderStores, type OrderStores } from "./stores.ts";
