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
  withSignal,
} from "@quorate/replication/replicate";
export type {
  ActionCalls,
  ActionContext,
  ActionEvent,
  Actions,
  CallMetrics,
  Definition,
  EventContext,
  Replicated,
  ReplicatedClient,
  ReplicatedMetrics,
  ReplicatedStatus,
  ReplicateOptions,
  StateBackup,
  TestCluster,
  TimerContext,
  TimerControl,
  TimerInfo,
  TimerSetup,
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
export type { CoreOptions } from "./core/core-options.ts";
export type { FreeMessage, Message, PromisingMessage } from "./core/message.ts";
export { decodeMessage, encodeMessage } from "./core/message-codec.ts";
export { type HardState, Write } from "./core/persistence.ts";
export { type Outgoing, RaftCore, type Ready } from "./core/raft-core.ts";
export { RaftLog } from "./core/raft-log.ts";
export type { RecoveredState } from "./core/server.ts";
export { recoverRaft } from "./storage/recover-raft.ts";
export type { RaftStorage } from "./storage/raft-storage.ts";
export { WalStorage, type WalStorageOptions } from "./storage/wal-storage.ts";
export {
  createEntry,
  type Entry,
  type EntryKind,
  type FollowerStatus,
  LOG_START,
  type LogPosition,
  type Members,
  type NodeMetrics,
  payloadOf,
  type Persisted,
  type RecoverDependencies,
  type RecoverOptions,
  type Recovery,
} from "@quorate/replication/driver";
