import {
  decodeResult,
  encodeCommand,
  type KvClient,
  type KvStateMachine,
  withPrefix,
} from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import { Deliveries } from "./deliveries.ts";
import { ORDERS, OrderStore } from "./orders.ts";
import { Reviews } from "./reviews.ts";
import type { ShardLocator } from "./shard-locator.ts";

/** The data that is sharded by order ID. */
export interface OrderStores {
  readonly orders: OrderStore;
  readonly deliveries: Deliveries;
  readonly reviews: Reviews;
}

/**
 * Creates the stores for orders, deliveries and reviews. They own no resources.
 *
 * @param stores A client for each shard that `ring` can return, by shard name.
 */
export function createOrderStores(
  ring: ShardLocator,
  stores: ReadonlyMap<string, KvClient>,
): OrderStores {
  return {
    orders: new OrderStore(ring, stores, systemClock),
    deliveries: new Deliveries(ring, stores, systemClock),
    reviews: new Reviews(ring, stores),
  };
}

const COUNT_ORDERS = encodeCommand({ kind: "range", ...withPrefix(ORDERS), countOnly: true });

/** Counts the orders in one replica of a shard, for the node's status report. */
export function countStoredOrders(store: KvStateMachine): { readonly orders: number } {
  const orders = decodeResult(store.query(COUNT_ORDERS));
  return { orders: orders.kind === "range" ? orders.count : 0 };
}
