/**
 * The options, status and methods that Raft, Paxos and Zab nodes share. The internal exports are the
 * driver, which connects an algorithm's pure core to the disk, the network and the state machine.
 *
 * @packageDocumentation
 */
export { BoundedLog } from "../core/bounded-log.ts";
export { DiskReads, inRuns } from "../core/disk-reads.ts";
export {
  Durability,
  DurableWrite,
  Outbox,
  type Outgoing,
  type Persisted,
} from "../core/durability.ts";
export { EarlyElection } from "../core/early-election.ts";
export {
  bytesOnDisk,
  copiedEntry,
  createEntry,
  type Entry,
  type EntryKind,
  entryOf,
  LOG_START,
  type LogPosition,
  payloadOf,
  storedEntry,
} from "../core/entry.ts";
export { aheadOfRecovery, eraOf, isOfLaterEra, nextEra, outlived } from "../core/era.ts";
export { Handover, type Heir, type Successor } from "../core/handover.ts";
export {
  Configuration,
  decodeMembers,
  encodeMembers,
  type Members,
} from "../core/joint/configuration.ts";
export { ConfiguredLog, readEntries } from "../core/joint/configured-log.ts";
export { Reconfiguration } from "../core/joint/reconfiguration.ts";
export { baseBehind, type CatchUpBytes, type FlowLimits, Progress } from "../core/progress.ts";
export { ReadRounds } from "../core/read-rounds.ts";
export type { ChangeEnd } from "../core/ready.ts";
export { Succession } from "../core/succession.ts";
export { isAtLeastAsUpToDate } from "../core/up-to-date.ts";
export type { FirstStart } from "../identity/admission.ts";
export { type Births, CLUSTER_ID_KEY } from "../identity/identity-record.ts";
export type { Algorithm, DriverDependencies } from "./algorithm.ts";
export type {
  ConfirmedRead,
  ConsensusCore,
  EntriesToRead,
  MessageCodec,
  Ready,
  Standing,
} from "./consensus-core.ts";
export { ByteReader } from "../core/byte-reader.ts";
export { ByteWriter } from "../core/byte-writer.ts";
export { type CommandVersions, newerVersionError } from "./command-versions.ts";
export { DrivenLog } from "./driven-log.ts";
export type { ConsensusNode, NodeMetrics } from "./consensus-node.ts";
export { ElectionTimer } from "./election-timer.ts";
export { EncodeOnceCodec } from "./encode-once-codec.ts";
export { explainMember } from "./explain-member.ts";
export { type DrivenCore, Engine, type EngineParts } from "./engine.ts";
export { bytesInMemory, type LogStorage, type StoredLog } from "./log-storage.ts";
export {
  type FollowerStatus,
  type MemberStatus,
  ownTrouble,
  stoppedStatus,
} from "./member-status.ts";
export { namesIn } from "./names-in.ts";
export { STATE_MACHINE_RULE } from "../state-machine.ts";
export {
  NODE_OPTION_RULES,
  type NodeOptions,
  requireAtMost,
  requireThat,
  requireVoters,
  requireWhole,
  type ValidatedNodeOptions,
  validatedNodeOptions,
} from "./node-options.ts";
export {
  type MembershipChange,
  learnersAfter,
  MAX_LEARNERS,
  namesAfter,
  type ReconfigurableCore,
  ReconfigurableLog,
  type ReconfigurableNode,
  type ReconfigureOptions,
  validatedChange,
} from "./reconfigurable-log.ts";
export {
  type RecoverDependencies,
  type RecoverOptions,
  type Recovery,
  checkSnapshot,
  withStoppedNode,
  withSurvivor,
} from "./recovery.ts";
export { FailureDetector } from "./failure-detector.ts";
export { SharedTicker } from "./shared-ticker.ts";
export { SnapshotStore } from "./snapshot/snapshot-store.ts";
export { startTicking } from "./start-ticking.ts";
export { requireOwnSnapshot } from "./state-origin.ts";
export { BIRTHS_RULE, parseStoredRecord } from "./stored-record.ts";
export { trySend } from "./try-send.ts";
export { VersionGate } from "./version-gate.ts";
export { invariant, validate } from "../replication-error.ts";
export type { Change, DrivenNode } from "./deprecated.ts";
export type { Stalls } from "./stalls.ts";
export { warnOfFailure } from "./failure.ts";
