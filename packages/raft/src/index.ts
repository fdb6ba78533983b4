/**
 * Raft consensus. `replicate` keeps a typed state on several machines, and `createRaftNode` runs a
 * replicated log for your own state machine.
 *
 * @packageDocumentation
 */
export { replicate, replicateInMemory } from "./replicate.ts";
export {
  ReplicationError,
  type ReplicationErrorCode,
  type Outcome as ProposalOutcome,
  type ReadResult as LogReadResult,
  type StateMachine,
} from "@quorate/replication";
export type { Consensus, MemberHealth } from "@quorate/replication/member";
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
export { raftConsensus } from "./consensus.ts";
export { createRaftNode } from "./driver/create-raft-node.ts";
export type { RaftDependencies, RaftNode, RaftStatus } from "./driver/raft-node.ts";
export {
  type HostedNodeOptions,
  RaftHost,
  type RaftHostDependencies,
  type RaftHostMetrics,
  type RaftHostOptions,
} from "./host/raft-host.ts";
export { recoverRaftHost } from "./host/recover-raft-host.ts";
export type { RaftOptions } from "./options.ts";
export { recoverRaft } from "./storage/recover-raft.ts";
export type { RaftStorage } from "./storage/raft-storage.ts";
export { WalStorage, type WalStorageOptions } from "./storage/wal-storage.ts";
export type {
  FollowerStatus,
  LogPosition,
  NodeMetrics,
  RecoverDependencies,
  RecoverOptions,
  Recovery,
} from "@quorate/replication/driver";
