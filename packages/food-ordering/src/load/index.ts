/** The load generator and the checks of the acceptance run, for benchmarks and fault tests. */
export {
  type BookEntry,
  checkCounts,
  collected,
  count,
  type KilledStreamer,
} from "../acceptance/check.ts";
export { firstOrders, generateOrders } from "./order-generator.ts";
export { HttpCaller } from "./workload.ts";
