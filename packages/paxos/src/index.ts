/**
 * Paxos in three forms that share one synchronous core: the single-decree Synod in this entry
 * point, a leaderless register in `./register`, and a replicated log in `./log`.
 *
 * @packageDocumentation
 */
export { replicate, replicateInMemory } from "./log/replicate.ts";
export { ReplicationError, type ReplicationErrorCode } from "@quorate/replication";
export type { MemberHealth } from "@quorate/replication/member";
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
export { PaxosError, type PaxosErrorCode } from "./paxos-error.ts";
export { AcceptCount } from "./core/accept-count.ts";
export { accept, type AcceptorState, promise, UNTOUCHED } from "./core/acceptor-state.ts";
export {
  type Ballot,
  compareBallots,
  higherBallot,
  isSameBallot,
  NO_BALLOT,
  formatBallot,
} from "./core/ballot.ts";
export { BallotSource } from "./core/ballot-source.ts";
export { born, type Identity, reborn } from "./core/identity.ts";
export { Outbox, type Outgoing, type Persisted } from "@quorate/replication/driver";
export { Persistence, Write } from "./core/persistence.ts";
export { PromiseCount } from "./core/promise-count.ts";
export { higherProposal, type Proposal } from "./core/proposal.ts";
export {
  flexibleQuorums,
  majorityQuorums,
  type QuorumSizes,
} from "./core/quorum/flexible-quorums.ts";
export { gridQuorums } from "./core/quorum/grid-quorums.ts";
export {
  hasNode,
  MAX_NODES,
  NOBODY,
  type NodeSet,
  sizeOf,
  withNode,
} from "./core/quorum/node-set.ts";
export { type QuorumSystem, requireIntersection } from "./core/quorum/quorum-system.ts";
export { weightedQuorums } from "./core/quorum/weighted-quorums.ts";
export { Acceptor, type AcceptorEffects } from "./core/synod/acceptor.ts";
export { Learner, type LearnerParts } from "./core/synod/learner.ts";
export { Proposer, type ProposerParts } from "./core/synod/proposer.ts";
export type { FreeMessage, Message, PromisingMessage } from "./core/synod/message.ts";
export { decodeMessage, encodeMessage } from "./core/synod/message-codec.ts";
export { SynodCore, type SynodCoreOptions, type SynodReady } from "./core/synod/synod-core.ts";
export { createSynodNode } from "./driver/create-synod-node.ts";
export type {
  SynodDependencies,
  SynodMetrics,
  SynodNode,
  SynodStatus,
} from "./driver/synod-node.ts";
export type { SynodOptions } from "./options.ts";
export type { SynodRecord } from "./storage/synod-record.ts";
export type { SynodStorage } from "./storage/synod-storage.ts";
export { WalSynodStorage, type WalSynodStorageOptions } from "./storage/wal-synod-storage.ts";
export { Backoff, type BackoffOptions, showBallot } from "./deprecated.ts";
