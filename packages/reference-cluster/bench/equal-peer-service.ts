import type { Order } from "@quorate/food-ordering";
import { Pool } from "pg";
import { serveValidatedOrders } from "./fastify-orders.ts";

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

await serveValidatedOrders(store);
