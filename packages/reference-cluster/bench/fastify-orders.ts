import type { AddressInfo } from "node:net";
import type { Order, OrderRequest } from "@quorate/food-ordering";
import { newOrder, ORDER_REQUEST_SCHEMA } from "@quorate/food-ordering/internal";
import { timeOrderedId } from "@quorate/runtime/internal";
import fastify from "fastify";

/**
 * Serves `POST /orders` with the demo's schema until the parent process disconnects, and sends it
 * the port.
 *
 * @param store Resolves when the order is committed.
 */
export async function serveValidatedOrders(
  store: (order: Order) => Promise<unknown>,
): Promise<void> {
  const customOptions = { coerceTypes: false, removeAdditional: false };
  const server = fastify({ ajv: { customOptions } });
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
}
