/**
 * Zab consensus. `replicate` keeps a typed state on several machines, and `zabConsensus` runs the
 * key-value store, the keeper or your own state machine on Zab.
 *
 * @packageDocumentation
 */
export { zabConsensus } from "./consensus.ts";
export { replicate, replicateInMemory } from "./replicate.ts";
export { ReplicationError } from "@quorate/replication";
export {
  connect,
  deepCopy,
  defineState,
  openBackup,
  subscribe,
  withSignal,
} from "@quorate/replication/replicate";
export type {
  ActionContext,
  ActionEvent,
  Actions,
  EventContext,
  Replicated,
  ReplicatedClient,
  ReplicateOptions,
  StateBackup,
  TestCluster,
  TimerContext,
  TimerControl,
  TimerInfo,
  TimerSetup,
  TopicUpdate,
} from "@quorate/replication/replicate";
export type { Message as ZabMessage } from "./core/message.ts";
export { ZabCore } from "./core/zab-core.ts";
export { recoverZab } from "./storage/recover-zab.ts";
