/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { ChunkSource } from "./chunk-source.ts";
export { BoundedLog } from "./core/bounded-log.ts";
export { ByteReader } from "./core/byte-reader.ts";
export { ByteWriter } from "./core/byte-writer.ts";
export { Delivery } from "./core/delivery.ts";
export { DiskReads, inRuns } from "./core/disk-reads.ts";
export {
  Durability,
  DurableWrite,
  Outbox,
  type Outgoing,
  type Persisted,
} from "./core/durability.ts";
export { EarlyElection } from "./core/early-election.ts";
export { Entries, EntriesBuilder, LENGTH_BYTES, type Run, runOf } from "./core/entries.ts";
export {
  copiedEntry,
  createEntry,
  type Entry,
  type EntryKind,
  entryOf,
  LOG_START,
  payloadOf,
  recordBytesOf,
  storedEntry,
} from "./core/entry.ts";
export { EntrySlab } from "./core/entry-slab.ts";
export { aheadOfRecovery, eraOf, isOfLaterEra, nextEra, outlived } from "./core/era.ts";
export { FollowerSet, type Tracked } from "./core/follower-set.ts";
export {
  Configuration,
  decodeMembers,
  encodeMembers,
  type Members,
} from "./core/joint/configuration.ts";
export { ConfiguredLog, readEntries } from "./core/joint/configured-log.ts";
export { Reconfiguration } from "./core/joint/reconfiguration.ts";
export {
  baseBehind,
  type CatchUpBytes,
  type FlowLimits,
  MAX_REPEATED_BYTES,
  Progress,
} from "./core/progress.ts";
export { formatClusterId } from "./core/random-id.ts";
export { ReadRounds } from "./core/read-rounds.ts";
export type { ChangeEnd } from "./core/ready.ts";
export { Silence } from "./core/silence.ts";
export { Succession } from "./core/succession.ts";
export { Transfer } from "./core/transfer.ts";
export { isAtLeastAsUpToDate } from "./core/up-to-date.ts";
export type { Algorithm, DriverDependencies } from "./driver/algorithm.ts";
export { type CommandVersions, newerVersionError } from "./driver/command-versions.ts";
export type {
  ConfirmedRead,
  ConsensusCore,
  EntriesToRead,
  MessageCodec,
  Ready,
} from "./driver/consensus-core.ts";
export { ElectionTimer } from "./driver/election-timer.ts";
export { EncodeOnceCodec } from "./driver/encode-once-codec.ts";
export { Engine } from "./driver/engine.ts";
export { explainMember } from "./driver/explain-member.ts";
export { FailureDetector } from "./driver/failure-detector.ts";
export { warnOfFailure } from "./driver/failure.ts";
export { transferLeadership } from "./driver/leadership-transfer.ts";
export { algorithmMismatch, diagnoseLog } from "./driver/log-algorithm.ts";
export { bytesInMemory, type LogStorage } from "./driver/log-storage.ts";
export { explainLosses } from "./driver/lost-entries.ts";
export { followerStatuses, ownTrouble, stoppedStatus } from "./driver/member-status.ts";
export { namesIn } from "./driver/names-in.ts";
export {
  NODE_OPTION_RULES,
  requireThat,
  requireVoters,
  validatedNodeOptions,
  type ValidatedNodeOptions,
} from "./driver/node-options.ts";
export { ReadIndexService } from "./driver/read/read-index-service.ts";
export { ReadLease } from "./driver/read/read-lease.ts";
export {
  learnersAfter,
  MAX_LEARNERS,
  namesAfter,
  type ReconfigurableCore,
  ReconfigurableLog,
} from "./driver/reconfigurable-log.ts";
export { checkSnapshot, withStoppedNode, withSurvivor } from "./driver/recovery.ts";
export { SharedTicker } from "./driver/shared-ticker.ts";
export { SnapshotStore } from "./driver/snapshot/snapshot-store.ts";
export type { Stalls } from "./driver/stalls.ts";
export { startTicking } from "./driver/start-ticking.ts";
export { requireOwnSnapshot } from "./driver/state-origin.ts";
export { parseStoredRecord, STORAGE_IDS_RULE } from "./driver/stored-record.ts";
export { trySend } from "./driver/try-send.ts";
export { VersionGate } from "./driver/version-gate.ts";
export { CLUSTER_ID_KEY, type StorageIds } from "./identity/identity-record.ts";
export { encodeLogCommand } from "./log-command.ts";
export { invariant, validate } from "./replication-error.ts";
export { type Applied, SessionedStateMachine } from "./sessioned-state-machine.ts";
export { STATE_MACHINE_RULE } from "./state-machine.ts";
