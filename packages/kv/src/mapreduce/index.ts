/**
 * Key-value stores as the input of `@quorate/mapreduce`.
 *
 * @packageDocumentation
 */
export { kvInput, type KvInputOptions, kvSplits } from "./kv-input.ts";
