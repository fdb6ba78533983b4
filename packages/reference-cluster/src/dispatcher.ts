/**
 * A dispatcher: all of them wait for one distributed lock, and its holder assigns couriers.
 *
 * The lock alone is not enough, because a paused holder can wake up after it has expired. Each
 * write therefore carries the lock's fencing token, and the shards reject older tokens.
 */
import type { SupervisedProgram } from "@quorate/cluster/app";
import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createOrderStores } from "@quorate/food-ordering";
import { DISPATCH_LOCK, Dispatcher } from "@quorate/food-ordering/internal";
import { systemClock, systemRandom } from "@quorate/runtime";
import { connectEvents } from "./events.ts";
import { shardsOf } from "./routing.ts";
import type { OrderContext } from "./topology.ts";

/** Another dispatcher takes over this long after the holder has crashed. */
const LOCK_TTL_MS = 3_000;

export async function startDispatcher(context: OrderContext): Promise<SupervisedProgram> {
  const { ring, stores } = shardsOf(context);
  const { deliveries } = createOrderStores(ring, stores);
  const events = await connectEvents(context, stores);
  // Locks use the coordination store, so a heavy order load cannot delay their renewal.
  const locks = createLocks(createQuorateStore(context.coordination), { ttlMs: LOCK_TTL_MS });
  const dispatcher = new Dispatcher(context.id, locks.mutex(DISPATCH_LOCK), deliveries, {
    clock: systemClock,
    random: systemRandom,
    events,
  });
  return {
    // The acceptance run uses this to show that a stale token is rejected.
    onRequest: (orderId) => dispatcher.dispatchBlindly(orderId as string),
    stop: async () => {
      await dispatcher.stop();
      await locks.stop();
    },
  };
}
