import { kafkaSink } from "../../src/kafka.ts";
import type { Broker } from "../../test/connectors/kafka/broker.ts";
import type { Event } from "../../test/peers/join-orders.ts";
import type { Backlog } from "./views.ts";

const ORDER_INTERVAL_MS = 5;
const PAYMENT_DELAY_MS = 20_000;
const BATCH_MESSAGES = 5_000;

/** Creates the topics `orders` and `payments`. Each has one JSON message per ID, keyed by it. */
export async function writeOrders(
  broker: Broker,
  count: number,
  partitions: number,
): Promise<Backlog> {
  // Recent times, because brokers delete messages by their timestamps.
  const firstMs = Date.now() - count * ORDER_INTERVAL_MS - PAYMENT_DELAY_MS;
  const orders = Array.from({ length: count }, (_, at): Event => {
    const atMs = firstMs + at * ORDER_INTERVAL_MS;
    return { id: `order-${at}`, user: `user-${at % 99_991}`, cents: at % 9_973, atMs };
  });
  for (const [topic, delayMs] of [
    ["orders", 0],
    ["payments", PAYMENT_DELAY_MS],
  ] as const) {
    await broker.createTopic(topic, partitions);
    const writer = await kafkaSink<Event>({
      brokers: [broker.address],
      topic,
      encode: (order) => ({
        key: order.id,
        value: JSON.stringify({ ...order, atMs: order.atMs + delayMs }),
      }),
    }).open({ id: topic, subtask: 0, subtasks: 1 });
    for (let at = 0; at < count; at += BATCH_MESSAGES) {
      await writer.write(orders.slice(at, at + BATCH_MESSAGES));
    }
    await writer.close?.();
  }
  const counts = new Set(orders.map(({ id, user, cents }) => `${id} ${user} ${cents}`));
  return { messages: 2 * count, partitions, counts };
}
