/** An order service: the clients through which its routes reach the stores. It holds no data. */
import { type OrderService, startOrderService } from "@quorate/food-ordering/service/internal";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { shardsOf } from "./routing.ts";
import { CARTS } from "./settings.ts";
import type { OrderContext } from "./topology.ts";

/** A cart operation waits this long for a majority, and then continues with the nodes that replied. */
const CART_TIMEOUT_MS = 500;

export function startService(context: OrderContext): Promise<OrderService> {
  const { transport, ids: nodes } = context.nodes;
  return startOrderService({
    ...shardsOf(context),
    coordination: context.coordination,
    carts: createLeaderlessClient(
      { nodes, name: CARTS, timeoutMs: CART_TIMEOUT_MS },
      { transport },
    ),
  });
}
