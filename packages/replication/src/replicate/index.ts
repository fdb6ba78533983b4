/**
 * The implementation of `replicate()`, for any consensus algorithm. Applications import `replicate`
 * from `@quorate/raft` or `@quorate/paxos`, and may import these types from here.
 *
 * @packageDocumentation
 */
export type {
  ActionContext,
  EventContext,
  TimerContext,
  TimerInfo,
  TimerSetup,
} from "./definition/contexts.ts";
export type { ActionEvent, StateChange } from "./history/action-history.ts";
export type { CallChange, Change, ChangeNotice } from "./history/change.ts";
export type { Changes, ChangesOptions } from "./protocol/follow-changes.ts";
export type { HistoryOptions } from "./archive/history-options.ts";
export type { HistoryStatus } from "./archive/stored-history.ts";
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
  type Actions,
  defineState,
  type Definition,
} from "./definition/definition.ts";
export { withIdempotencyKey } from "./protocol/idempotency-key.ts";
export type { CallMetrics } from "./protocol/pending-calls.ts";
export type { ReplicateOptions } from "./node/replicate.ts";
export type {
  FollowerLag,
  Replicated,
  ReplicatedMetrics,
  ReplicatedStatus,
} from "./api/replicated.ts";
export type { TimerControl } from "./timers/timer-control.ts";
export { subscribe } from "./topics/subscribe.ts";
export type { TopicSubscribeOptions, TopicUpdate } from "./topics/topics.ts";
export { deepCopy } from "./state/value-copier.ts";
export type { TestCluster, TestClusterOptions } from "./testing/test-cluster.ts";
