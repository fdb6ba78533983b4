/**
 * A replicated log based on Multi-Paxos, with a stable leader, pipelining, snapshots, learners and
 * membership changes. It implements the same `ReplicatedLog` interface as `@quorate/raft`.
 *
 * @packageDocumentation
 */
export { replicate, replicateInMemory } from "./replicate.ts";
export { PaxosError, type PaxosErrorCode } from "../paxos-error.ts";
export { paxosConsensus } from "./consensus.ts";
export { createPaxosLog } from "./driver/create-paxos-log.ts";
export type { PaxosLogOptions } from "./driver/options.ts";
export type {
  PaxosLogDependencies,
  PaxosLogNode,
  PaxosLogStatus,
} from "./driver/paxos-log-node.ts";
export type {
  MembershipChange,
  FollowerStatus as PeerStatus,
  ReconfigureOptions,
  RecoverDependencies,
  RecoverOptions,
  Recovery,
} from "@quorate/replication/driver";
export { LogWalStorage, type LogWalStorageOptions } from "./storage/log-wal-storage.ts";
export { recoverPaxosLog } from "./storage/recover-paxos-log.ts";
export type { PaxosLogStorage } from "./storage/paxos-log-storage.ts";
export type {
  Outcome as ProposalOutcome,
  ReadResult as LogReadResult,
  StateMachine,
} from "@quorate/replication";
export type { LogPosition, NodeMetrics } from "@quorate/replication/driver";
export type { Consensus } from "@quorate/replication/member";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
