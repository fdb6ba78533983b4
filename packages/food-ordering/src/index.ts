/**
 * The data model and the stores of the food-ordering application that
 * `@quorate/reference-cluster` runs.
 *
 * @packageDocumentation
 */
export { Deliveries, type Delivery, type DeliveryKv, type DispatchOutcome } from "./deliveries.ts";
export {
  type Order,
  type OrderItem,
  type OrderKv,
  type OrderPage,
  type OrderRequest,
  OrderStore,
  type OrderSummary,
  type Placement,
  type StoredOrder,
} from "./orders.ts";
export { type Review, type ReviewRequest, Reviews } from "./reviews.ts";
export type { Ranking, RunningCluster, StartOptions } from "./running-cluster.ts";
export type { ShardLocator } from "./shard-locator.ts";
export type {
  ClusterStatus,
  NodeReport,
  NodeStatus,
  ShardReport,
  ShardStatus,
  StateReport,
} from "./status.ts";
export { createOrderStores, type OrderStores } from "./stores.ts";
