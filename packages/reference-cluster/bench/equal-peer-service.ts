import type { AddressInfo } from "node:net";
import type { Order, OrderRequest } from "@quorate/food-ordering";
import { newOrder, ORDER_REQUEST_SCHEMA } from "@quorate/food-ordering/internal";
import { timeOrderedId } from "@quorate/runtime/internal";
import fastify from "fastify";
import { Pool } from "pg";

/**
 * The order service of the equal peer. It validates orders with the demo's schema, and inserts
 * concurrent ones with one statement. It runs until its parent disconnects.
 */
const [port = "0"] = process.argv.slice(2);
/** Inserts in flight. With two, one runs while the other waits for its commit. */
const CONNECTIONS = 2;
const INSERT = `
  INSERT INTO orders (id, merchant, district, placed_at, total_cents, body)
  SELECT (o->>'id')::uuid, o->>'merchantId', o->>'district', (o->>'placedAt')::timestamptz,
    (o->>'totalCents')::bigint, o
  FROM jsonb_array_elements($1) AS o`;

const pool = new Pool({
  host: "127.0.0.1",
  port: Number(port),
  user: "postgres",
  max: CONNECTIONS,
});
/** The next insert. It has at most one order per caller. */
let batch: { orders: Order[]; stored: PromiseWithResolvers<unknown> } | undefined;
let inFlight = 0;

/** Resolves when the order is committed. It waits only for the end of this turn and a connection. */
function store(order: Order): Promise<unknown> {
  if (!batch) setImmediate(insert);
  batch ??= { orders: [], stored: Promise.withResolvers() };
  batch.orders.push(order);
  return batch.stored.promise;
}

function insert(): void {
  if (!batch || inFlight === CONNECTIONS) return;
  const { orders, stored } = batch;
  batch = undefined;
  inFlight++;
  const query = pool.query({ name: "place", text: INSERT, values: [JSON.stringify(orders)] });
  stored.resolve(
    query.finally(() => {
      inFlight--;
      insert();
    }),
  );
}

const server = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false } } });
server.post<{ Body: OrderRequest }>(
  "/orders",
  { schema: { body: ORDER_REQUEST_SCHEMA } },
  async ({ body }, reply) => {
    const order = newOrder(timeOrderedId(), Date.now(), body);
    await store(order);
    reply.code(201).header("location", `/orders/${order.id}`);
    return order;
  },
);
await server.listen({ host: "127.0.0.1", port: 0 });
process.once("disconnect", () => process.exit());
process.send!((server.server.address() as AddressInfo).port);
