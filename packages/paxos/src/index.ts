/**
 * Paxos in three forms that share one synchronous core: the single-decree Synod in this entry
 * point, a leaderless register in `./register`, and a replicated log in `./log`.
 *
 * @packageDocumentation
 */
export { replicate, replicateInMemory } from "./log/replicate.ts";
export { ReplicationError, type ReplicationErrorCode } from "@quorate/replication";
export type { MemberHealth } from "@quorate/replication/member";
export {
  connect,
  deepCopy,
  defineState,
  openBackup,
  subscribe,
  withIdempotencyKey,
  withSignal,
} from "@quorate/replication/replicate";
export type {
  ActionCalls,
  ActionContext,
  ActionEvent,
  Actions,
  BackupOptions,
  CallMetrics,
  Change,
  Changes,
  ChangesOptions,
  ConnectOptions,
  Definition,
  EventContext,
  HistoryOptions,
  ListenerOptions,
  Replicated,
  ReplicatedClient,
  ReplicatedMetrics,
  ReplicatedStatus,
  ReplicateOptions,
  StateBackup,
  StateChange,
  TestCluster,
  TimerContext,
  TimerControl,
  TimerInfo,
  TimerSetup,
  TopicSubscribeOptions,
  TopicUpdate,
} from "@quorate/replication/replicate";
export { PaxosError, type PaxosErrorCode } from "./paxos-error.ts";
export { type Ballot, formatBallot } from "./core/ballot.ts";
export type { Proposal } from "./core/proposal.ts";
export {
  flexibleQuorums,
  majorityQuorums,
  type QuorumSizes,
} from "./core/quorum/flexible-quorums.ts";
export { gridQuorums } from "./core/quorum/grid-quorums.ts";
export type { NodeSet } from "./core/quorum/node-set.ts";
export type { QuorumSystem } from "./core/quorum/quorum-system.ts";
export { weightedQuorums } from "./core/quorum/weighted-quorums.ts";
export type { Message } from "./core/synod/message.ts";
export { createSynodNode } from "./driver/create-synod-node.ts";
export type {
  SynodDependencies,
  SynodMetrics,
  SynodNode,
  SynodStatus,
} from "./driver/synod-node.ts";
export type { SynodOptions } from "./options.ts";
export type { SynodStorage } from "./storage/synod-storage.ts";
export { WalSynodStorage, type WalSynodStorageOptions } from "./storage/wal-synod-storage.ts";
