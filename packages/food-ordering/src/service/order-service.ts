import type { KvClient } from "@quorate/kv";
import type { LeaderlessClient } from "@quorate/leaderless-store";
import type { ShardLocator } from "../shard-locator.ts";
import { createOrderStores, type OrderStores } from "../stores.ts";
import { Carts } from "./carts.ts";
import { MerchantCache } from "./merchant-cache.ts";
import { Merchants } from "./merchants.ts";
import { Purchases } from "./purchases.ts";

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

/** The parts that the routes of a running order service use. */
export interface OrderService extends OrderStores, AsyncDisposable {
  readonly purchases: Purchases;
  readonly carts: Carts;
  readonly merchants: Merchants;
  readonly cache: MerchantCache;
  /** Stops the background work. Stop serving the routes first. */
  stop(): Promise<void>;
}

/** Creates the service, and starts to resolve purchases that crashed services left behind. */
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
  const stop = async (): Promise<void> => {
    await Promise.all([purchases.stop(), cache.stop()]);
  };
  return {
    ...orderStores,
    purchases,
    carts: new Carts(carts, orders),
    merchants,
    cache,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
