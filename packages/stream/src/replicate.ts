/**
 * A source for the changes of a state that `replicate()` of `@quorate/raft` or `@quorate/paxos` keeps.
 *
 * @packageDocumentation
 */
export {
  type ChangeFeed,
  replicateSource,
  type ReplicateSourceOptions,
} from "./connectors/replicate/replicate-source.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
