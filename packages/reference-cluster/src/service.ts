/** An order service: the application's routes on top of the sharded stores. It holds no data. */
import type { StartedService } from "@quorate/cluster/app";
import { startOrderService } from "@quorate/food-ordering/service/internal";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { shardsOf } from "./routing.ts";
import { CARTS } from "./settings.ts";
import type { OrderContext } from "./topology.ts";

/** A cart operation waits this long for a majority, and then continues with the nodes that replied. */
const CART_TIMEOUT_MS = 500;

/** Returns the routes. `@quorate/cluster` serves them, and registers the service for the gateway. */
export async function startService(context: OrderContext): Promise<StartedService> {
  const { transport, ids: nodes } = context.nodes;
  const service = await startOrderService({
    ...shardsOf(context),
    coordination: context.coordination,
    carts: createLeaderlessClient(
      { nodes, name: CARTS, timeoutMs: CART_TIMEOUT_MS },
      { transport },
    ),
  });
  return { routes: service.api, stop: () => service.stop() };
}
