import { createOrderStores } from "@quorate/food-ordering";
import { startLocalKv } from "@quorate/kv/local";

const store = await startLocalKv();
const shards = new Map([["shard-1", await store.client()]]);
const { orders } = createOrderStores({ locate: () => "shard-1" }, shards);

const request = {
  merchantId: "ramen-ya",
  customerId: "ada",
  district: "Altona",
  items: [{ dish: "Ramen", quantity: 2, priceCents: 1320 }],
};
console.log((await orders.put("order-1", request)).kind); // placed
console.log((await orders.put("order-1", request)).kind); // repeated
await store.stop();
