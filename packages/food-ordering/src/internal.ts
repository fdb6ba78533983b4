/**
 * For the reference cluster. Any release can change it. Each kind of process has a further entry
 * point, so that it loads only the code it needs.
 */
export { isHealthy } from "./cluster-checks.ts";
export { DISPATCH_LOCK, Dispatcher, highestToken } from "./deliveries.ts";
export { type FeatureConfig, featureRules, FEATURES } from "./features.ts";
export { LIVE_PREFIX } from "./live/prefix.ts";
export { mergePages, newOrder, ORDER_REQUEST_SCHEMA } from "./orders.ts";
export { REVIEWS } from "./reviews.ts";
export { LIVE_PROCESS_ID } from "./running-cluster.ts";
export { orderRoutes } from "./service/routes.ts";
export { shardStatuses } from "./status.ts";
export { countStoredOrders } from "./stores.ts";
