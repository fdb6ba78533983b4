/**
 * The implementation of `replicate()`, for any consensus algorithm. Applications import `replicate`
 * from `@quorate/raft` or `@quorate/paxos`, and may import these types from here.
 *
 * @packageDocumentation
 */
export type { ActionEvent } from "./history/action-history.ts";
export { openBackup, type StateBackup } from "./backups/backup-file.ts";
export type { BackupMetrics, BackupOptions } from "./backups/backup-schedule.ts";
export type { ClientLimits } from "./server/client-server.ts";
export {
  connect,
  type ConnectDependencies,
  type ConnectOptions,
  withSignal,
} from "./client/connect.ts";
export type { ListenerOptions, ReplicatedClient } from "./client/replicated-client.ts";
export {
  type ActionCalls,
  type ActionContext,
  type Actions,
  type Definition,
  defineState,
  type TimerContext,
} from "./definition/definition.ts";
export type { CallMetrics } from "./protocol/pending-calls.ts";
export type { ReplicateOptions } from "./node/replicate.ts";
export type {
  Replicated,
  ReplicatedMetrics,
  ReplicatedStatus,
  StateChange,
} from "./api/replicated.ts";
export type { FollowerLag } from "./api/replicated.ts";
export type { TimerControl, TimerInfo, TimerSetup } from "./timers/timer-control.ts";
export { subscribe } from "./topics/subscribe.ts";
export type { EventContext, TopicSubscribeOptions, TopicUpdate } from "./topics/topics.ts";
export { deepCopy } from "./state/value-copier.ts";
export type { TestCluster, TestClusterOptions } from "./testing/test-cluster.ts";
