import { createRing, type Locator } from "@quorate/consistent-hashing";
import { type Clock, systemClock } from "@quorate/runtime";
import { MemoryKv, type Trouble } from "./memory-kv.ts";
import { Deliveries } from "../src/deliveries.ts";
import { Reviews } from "../src/reviews.ts";
import { OrderStore } from "../src/orders.ts";

/** The order stores, on in-memory shards. */
export class MemoryShards {
  readonly ring: Locator;
  readonly stores: ReadonlyMap<string, MemoryKv>;
  readonly orders: OrderStore;
  readonly deliveries: Deliveries;
  readonly reviews: Reviews;

  constructor(shards: number, clock: Clock = systemClock) {
    const names = Array.from({ length: shards }, (_, index) => `shard-${index + 1}`);
    this.ring = createRing({ nodes: names, pointsPerWeight: 1_024 });
    this.stores = new Map(names.map((name) => [name, new MemoryKv()]));
    this.orders = new OrderStore(this.ring, this.stores, clock);
    this.deliveries = new Deliveries(this.ring, this.stores, clock);
    this.reviews = new Reviews(this.ring, this.stores);
  }

  /** Makes all shards fail. */
  set trouble(trouble: Trouble | undefined) {
    for (const store of this.stores.values()) store.trouble = trouble;
  }
}
