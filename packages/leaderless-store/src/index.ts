/**
 * A replicated key-value store without a leader. Every node holds every key and accepts writes,
 * also during a partition, and the nodes converge afterwards.
 *
 * @packageDocumentation
 */
export {
  type CallOptions,
  createLeaderlessClient,
  type ReadResult,
  type LeaderlessClient,
  type LeaderlessClientOptions,
  type WriteOutcome,
} from "./leaderless-client.ts";
export { LeaderlessError, type LeaderlessErrorCode, UnavailableError } from "./leaderless-error.ts";
export type {
  LeaderlessNode,
  LeaderlessNodeDependencies,
  LeaderlessNodeOptions,
} from "./leaderless-node.ts";
export {
  type Elements,
  LeaderlessSets,
  type SetChange,
  type UpdatedSet,
} from "./leaderless-sets.ts";
export type { ListeningLeaderlessNode, ListeningLeaderlessNodeOptions } from "./listening-node.ts";
export type { LeaderlessClientMetrics, LeaderlessNodeMetrics } from "./metrics.ts";
export { startLeaderlessNode } from "./start-leaderless-node.ts";
