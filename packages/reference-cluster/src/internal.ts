/**
 * Building blocks that the repository's chaos tests use to run the application's workload. They
 * are not part of the public API.
 *
 * @packageDocumentation
 * @internal
 */
/** @internal */
export {
  type BookEntry,
  checkCounts,
  collected,
  count,
  type KilledStreamer,
} from "@quorate/food-ordering/load";
/** @internal */
export { generateOrders } from "@quorate/food-ordering/load";
/** @internal */
export { liveReport } from "@quorate/food-ordering/live";
/** @internal */
export { type ConnectedOrders, connectOrders, createShardRing as foundRing } from "./routing.ts";
/** @internal */
export { initialSettings as foundSettings } from "./settings.ts";
