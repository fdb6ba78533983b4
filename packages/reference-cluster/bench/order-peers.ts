import { timeOrderedId } from "@quorate/runtime";
import { Etcd3 } from "etcd3";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { Pool } from "pg";
import { newOrder, type Order, type OrderRequest } from "@quorate/food-ordering";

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
async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  const asked = JSON.parse(Buffer.concat(chunks).toString()) as OrderRequest;
  const order = newOrder(timeOrderedId(), Date.now(), asked);
  await keep(order);
  const body = JSON.stringify(order);
  const length = Buffer.byteLength(body);
  response.writeHead(201, { "content-type": "application/json", "content-length": length });
  response.end(body);
}

const server = createServer((request, response) => void answer(request, response));
server.listen(0, "127.0.0.1", () => process.send!((server.address() as AddressInfo).port));
process.once("disconnect", () => process.exit());
