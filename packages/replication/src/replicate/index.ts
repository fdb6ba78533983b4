/**
 * The implementation of `replicate()`, for any consensus algorithm. Applications import `replicate`
 * from `@quorate/raft` or `@quorate/paxos`, and may import these types from here.
 *
 * @packageDocumentation
 */
export type { ActionEvent } from "./action-history.ts";
export { openBackup, type StateBackup } from "./backup-file.ts";
export type { BackupMetrics, BackupOptions } from "./backups/backup-schedule.ts";
export type { ClientLimits } from "./client/client-server.ts";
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
} from "./definition.ts";
export type { CallMetrics } from "./pending-calls.ts";
export type { ReplicateOptions } from "./replicate.ts";
export type { Replicated, ReplicatedMetrics, ReplicatedStatus, StateChange } from "./replicated.ts";
export type { FollowerLag } from "./replicated.ts";
export type { TimerControl, TimerInfo, TimerSetup } from "./timer-control.ts";
export { subscribe } from "./topics/subscribe.ts";
export type { EventContext, TopicSubscribeOptions, TopicUpdate } from "./topics/topics.ts";
export { deepCopy } from "./state/value-copier.ts";
export type { TestCluster, TestClusterOptions } from "./test-cluster.ts";
