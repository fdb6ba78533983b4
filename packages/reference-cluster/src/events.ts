/** The optional message queue between the orders and their consumers. */
import type { OrderEvents } from "@quorate/food-ordering/events/internal";
import type { Shards } from "./routing.ts";
import type { OrderContext } from "./topology.ts";

/** Connects to the cluster's queue. Without one, returns undefined and loads nothing. */
export async function connectEvents(
  { settings, nodes, coordination }: OrderContext,
  stores: Shards["stores"],
): Promise<OrderEvents | undefined> {
  if (!settings.queue) return undefined;
  const { OrderEvents } = await import("@quorate/food-ordering/events/internal");
  const { connectMessageQueue } = await import("@quorate/message-queue");
  const queue = connectMessageQueue({ nodes: nodes.ids }, { transport: nodes.transport });
  return new OrderEvents(queue, stores, coordination);
}
