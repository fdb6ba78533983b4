import type { ApiRoutes } from "@quorate/cluster/http/internal";
import type { KvClient } from "@quorate/kv";
import type { LeaderlessClient } from "@quorate/leaderless-store";
import type { ShardLocator } from "../shard-locator.ts";
import { createOrderStores } from "../stores.ts";
import { type CART_ORDER, type CART_ROUTES, cartApi, Carts } from "./carts.ts";
import { MerchantCache } from "./merchant-cache.ts";
import { type MERCHANT_ROUTES, merchantApi } from "./merchant-routes.ts";
import { Merchants } from "./merchants.ts";
import { type ORDER_ROUTES, orderApi } from "./order-routes.ts";
import { type PURCHASE_ROUTES, purchaseApi, Purchases } from "./purchases.ts";

/** The clients that an order service uses. The caller owns them and stops them after the service. */
export interface OrderServiceDependencies {
  readonly ring: ShardLocator;
  /**
   * A client for each shard, by shard name, in the same order in every process. Merchants are cached
   * if the clients have a `cache` method, as those from `createKvClient` do.
   */
  readonly stores: ReadonlyMap<string, KvClient>;
  /** The store that records the commit decisions of purchases. */
  readonly coordination: KvClient;
  /** The leaderless store that holds the carts. */
  readonly carts: Pick<LeaderlessClient, "get" | "put">;
}

type Route =
  | (
      | typeof ORDER_ROUTES
      | typeof PURCHASE_ROUTES
      | typeof CART_ROUTES
      | typeof MERCHANT_ROUTES
    )[number]
  | typeof CART_ORDER;

/** A running order service. */
export interface OrderService extends AsyncDisposable {
  /** The route handlers. The caller serves them. */
  readonly api: ApiRoutes<Route>;
  /** Stops the background work. Stop serving `api` first. */
  stop(): Promise<void>;
}

/** Creates the route handlers, and starts to resolve purchases that crashed services left behind. */
export async function startOrderService({
  ring,
  stores,
  coordination,
  carts,
}: OrderServiceDependencies): Promise<OrderService> {
  const orderStores = createOrderStores(ring, stores);
  const { orders } = orderStores;
  const purchases = new Purchases({ orders, stores }, coordination);
  await purchases.start();
  const merchants = new Merchants(stores);
  const cache = new MerchantCache(merchants, stores);
  const api = {
    ...orderApi(orderStores),
    ...purchaseApi(purchases),
    ...cartApi(new Carts(carts, orders)),
    ...merchantApi(merchants, cache),
  };
  const stop = async (): Promise<void> => {
    await Promise.all([purchases.stop(), cache.stop()]);
  };
  return { api, stop, [Symbol.asyncDispose]: stop };
}
