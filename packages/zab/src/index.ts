/**
 * Zab consensus. `replicate` keeps a typed state on several machines, and `zabConsensus` runs the
 * key-value store, the keeper or your own state machine on Zab.
 *
 * @packageDocumentation
 */
export { zabConsensus } from "./consensus.ts";
export { replicate, replicateInMemory } from "./replicate.ts";
export { ReplicationError, type ReplicationErrorCode } from "@quorate/replication";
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
export type { LogPosition, Recovery } from "@quorate/replication/driver";
export { recoverZab } from "./storage/recover-zab.ts";
