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
} from "./demo/check.ts";
/** @internal */
export { generateOrders } from "./demo/order-generator.ts";
/** @internal */
export { liveReport } from "./live-report.ts";
/** @internal */
export { type ConnectedOrders, connectOrders, foundRing, foundSettings } from "./settings.ts";
