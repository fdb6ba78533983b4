/**
 * Runs jobs on Hadoop Streaming and on anything that uses its protocol: Amazon EMR, Spark's `pipe`,
 * or `map | LC_ALL=C sort -t$'\t' -k1,1 | reduce`.
 *
 * @packageDocumentation
 */
export { streamingCombine } from "./streaming-combine.ts";
export { streamingMap } from "./streaming-map.ts";
export { streamingRanges } from "./streaming-ranges.ts";
export { streamingReduce } from "./streaming-reduce.ts";
