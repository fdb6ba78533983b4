import { timeOrderedId } from "@quorate/runtime/internal";
import { Etcd3 } from "etcd3";
import { Pool } from "pg";
import { newOrder } from "@quorate/food-ordering/internal";
import type { Order } from "@quorate/food-ordering";
import { serveOrders } from "./serve-orders.ts";

/**
 * `POST /orders` on conventional infrastructure: one Node.js process that stores each order under
 * its ID and in its merchant's list. `nothing` stores no order, and measures HTTP alone.
 */
const [kind = "nothing", port = "0"] = process.argv.slice(2);
const CONNECTIONS = 32;

async function store(): Promise<(order: Order) => Promise<unknown>> {
  if (kind === "postgres") {
    const pool = new Pool({
      host: "127.0.0.1",
      port: Number(port),
      user: "postgres",
      max: CONNECTIONS,
    });
    await pool.query(
      "CREATE TABLE IF NOT EXISTS orders (id uuid PRIMARY KEY, merchant text, body text)",
    );
    await pool.query("CREATE INDEX IF NOT EXISTS lists ON orders (merchant, id)");
    const text = "INSERT INTO orders VALUES ($1, $2, $3)";
    return (order) =>
      pool.query({
        name: "place",
        text,
        values: [order.id, order.merchantId, JSON.stringify(order)],
      });
  }
  if (kind === "etcd") {
    const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
    return ({ id, merchantId, placedAt, totalCents, ...request }) => {
      const order = JSON.stringify({ id, merchantId, placedAt, totalCents, ...request });
      const entry = JSON.stringify({ id, placedAt, totalCents });
      const key = `orders/${id}`;
      const isNew = client.if(key, "Create", "==", 0);
      const list = `merchants/${merchantId}/orders/${id}`;
      return isNew.then(client.put(key).value(order), client.put(list).value(entry)).commit();
    };
  }
  return async () => {};
}

const keep = await store();
serveOrders(async (request) => {
  const order = newOrder(timeOrderedId(), Date.now(), request);
  await keep(order);
  return order;
});
