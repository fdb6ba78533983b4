/**
 * The benchmark harness. Our implementation ("ours") and its peers (other libraries or servers)
 * take turns doing the same work, and the median of each is reported.
 *
 * A benchmark is the default export of a `*.bench.ts` file in `packages/<package>/bench`, or in
 * `e2e/benchmarks/src/<package>` if it needs several packages. `pnpm bench <package>` runs both.
 * `pnpm bench --smoke` runs every file with `options.quick` and fails if one throws, hangs, returns
 * no row or reports a figure that is not finite.
 *
 * @example
 * ```ts
 * import { defineBench, measured, percentile } from "@quorate/bench";
 *
 * export default defineBench(async (options) => [
 *   await measured(options, {
 *     case: "sort 10,000 numbers",
 *     unit: "ms",
 *     ours: async () => ({ value: timeOf(ourSort) }),
 *     peers: { "Array.prototype.sort": async () => ({ value: timeOf(builtInSort) }) },
 *     goal: ({ ours, peers }) => {
 *       const goal = 1.5 * peers["Array.prototype.sort"];
 *       return { goal, met: ours <= goal };
 *     },
 *   }),
 * ]);
 * ```
 *
 * @packageDocumentation
 */
export type { StartWork } from "./against/cases.ts";
export { alternating, closedLoop, type Work } from "./alternating.ts";
export { barCharts } from "./bar-charts.ts";
export { defineBench, type Bench, type BenchOptions } from "./define-bench.ts";
export {
  isSelected,
  measured,
  type Case,
  type Goal,
  type Medians,
  type Row,
  type Run,
  type Sample,
} from "./measured.ts";
export { reportMissingPeer } from "./missing-peer.ts";
export { median, percentile } from "./percentile.ts";
export { randomKeys } from "./random-keys.ts";
