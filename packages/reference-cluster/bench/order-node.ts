import { OrderStore } from "@quorate/food-ordering";
import { createKvClient, startKvNode } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import { serveOrders } from "./serve-orders.ts";

/** A node of a key-value store that also serves `POST /orders`, with the same handler as the peers. */
const [directory = "", listen = "", ...peers] = process.argv.slice(2);
const SHARD = "orders";

const node = await startKvNode({ directory, listen, peers });
const kv = createKvClient({ nodes: peers }, { transport: node.transport });
// A read waits for the first leader.
await kv.get("ready");
const orders = new OrderStore({ locate: () => SHARD }, new Map([[SHARD, kv]]), systemClock);
serveOrders(async (request) => {
  const placement = await orders.place(request);
  if (placement.kind !== "placed") throw new Error(`an order was ${placement.kind}`);
  return placement.order;
});
