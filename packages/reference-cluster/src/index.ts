/**
 * A small food-ordering platform that shows how Quorate's packages compose, on real processes. The
 * `quorate` command runs it from a terminal. Start reading at `topology.ts`.
 *
 * @example
 * ```ts
 * import { mkdtemp, rm } from "node:fs/promises";
 * import { startCluster } from "@quorate/reference-cluster";
 *
 * const directory = await mkdtemp("orders-");
 * const cluster = await startCluster({ directory, port: 0 });
 * const { leader } = await cluster.status();
 * console.log(`${leader} is the leader; POST orders to ${cluster.url}/orders`);
 * await cluster.stop();
 * await rm(directory, { recursive: true });
 * ```
 *
 * @packageDocumentation
 */
export { type Cluster, type ClusterOptions, startCluster } from "./cluster.ts";
export { ClusterError, type ClusterErrorCode } from "@quorate/cluster";
export type {
  PendingChange,
  ChangedMembers,
  MemberChange,
  NodeDamage,
  NodeRepair,
} from "@quorate/cluster/nodes";
export type { ServiceLatency, ServiceStatus } from "@quorate/cluster/app";
export type {
  DishCount,
  DistrictDelay,
  DistrictMinute,
  DistrictTotal,
  LiveProcess,
  LiveReport,
  LiveStatus,
  Sales,
  StreamerStatus,
} from "@quorate/food-ordering/live/internal";
export type {
  ClusterStatus,
  NodeReport,
  NodeStatus,
  ShardReport,
  ShardStatus,
  StateReport,
} from "@quorate/food-ordering";
export type {
  Order,
  OrderItem,
  OrderPage,
  OrderRequest,
  OrderStore,
  OrderSummary,
  Placement,
  StoredOrder,
} from "@quorate/food-ordering";
export type { TrafficSample } from "@quorate/cluster/administration";
