import {
  Configuration,
  type ConfiguredLog,
  type FlowLimits,
  isAtLeastAsUpToDate,
  isOfLaterEra,
  Outbox,
} from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";
import { History, type StoredHistory } from "./history.ts";
import type { FreeMessage, PromisingMessage, Zxid } from "./message.ts";

/** Options of a `ZabCore`, which the caller has validated. See `NodeOptions`. */
export interface CoreOptions extends FlowLimits {
  readonly id: string;
  /** The initial voters. They apply until the history contains a configuration. */
  readonly voters: readonly string[];
  /** The zxid that a node must reach before it votes. Before it, its name may be another node's. */
  readonly joinedAt?: () => Zxid;
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly maxAppendBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxLogBytesInMemory: number;
}

const NOBODY = new Configuration({ voters: [] });

/** The state of a node that lasts through all phases. */
export class Peer {
  readonly id: string;
  readonly options: CoreOptions;
  readonly random: Random;
  readonly history: History;
  readonly log: ConfiguredLog;
  readonly outbox: Outbox<FreeMessage, PromisingMessage> = new Outbox();
  /** The node that has completed phase 1 of the accepted epoch. */
  leader: string | undefined;
  /**
   * The node whose NEWEPOCH raised the accepted epoch. It is not stored, which is safe: after a
   * restart, no report in this epoch counts as a promise.
   */
  promisedTo: string | undefined;
  commitIndex: number;
  snapshot: Zxid;
  /** Whether the state machine is being restored from a snapshot. */
  isRestoring = false;
  readonly #initialVoters: Configuration;

  constructor(options: CoreOptions, stored: StoredHistory, random: Random) {
    this.id = options.id;
    this.options = options;
    this.random = random;
    this.history = new History(stored);
    this.log = stored.log;
    this.snapshot = stored.snapshot;
    this.commitIndex = stored.snapshot.index;
    this.#initialVoters = new Configuration({ voters: options.voters });
  }

  /** The accepted epoch, under the driver's name for it. */
  get term(): number {
    return this.history.acceptedEpoch;
  }

  /**
   * The latest configuration, committed or not. `recoverZab` starts a new era, which is a range of
   * epochs. A log that ends in an earlier era than the accepted epoch has no voters.
   */
  get voters(): Configuration {
    if (isOfLaterEra(this.term, this.log.termAt(this.log.lastIndex)!)) return NOBODY;
    return this.log.configured?.configuration ?? this.#initialVoters;
  }

  /** False for a node that could be taken for a removed voter of the same name. */
  get mayVote(): boolean {
    const { voters, joinedAt } = this.options;
    if (joinedAt && !isAtLeastAsUpToDate(this.log.last, joinedAt())) return false;
    return this.log.lastIndex > 0 || voters.includes(this.id);
  }

  /** A voter that is being removed may have the most recent history, and must then lead. */
  get isElectable(): boolean {
    const { id, log, commitIndex } = this;
    return this.mayVote && (this.voters.has(id) || log.isRemoving(id, commitIndex));
  }

  get diskHangs(): boolean {
    return this.history.pendingMs >= this.options.electionTimeoutMs;
  }

  get mayLead(): boolean {
    return this.isElectable && !this.diskHangs && !this.isRestoring;
  }

  accept(epoch: number, promisedTo?: string): void {
    this.history.accept(epoch);
    this.promisedTo = promisedTo;
    this.leader = undefined;
  }

  zxidAt(index: number): Zxid {
    return { index, term: this.log.termAt(index)! };
  }

  commitTo(index: number): void {
    this.commitIndex = Math.max(this.commitIndex, index);
  }

  /** Sends ACK-E once everything that it reports is durable. */
  reportHistory(to: string, inquiry: number = 0): void {
    if (this.diskHangs) return; // Repeated requests would pile up.
    const { acceptedEpoch: epoch, currentEpoch, last } = this.history;
    const isPromise = this.promisedTo === to && this.mayVote;
    this.history.promise(to, { type: "ack-epoch", epoch, currentEpoch, last, isPromise, inquiry });
  }

  /** Acknowledges the leader's history up to `index`, once that is durable. */
  acknowledge(to: string, index: number): void {
    const { acceptedEpoch: epoch, isSynchronized } = this.history;
    this.history.promise(to, { type: "ack", epoch, index, isSynchronized });
  }
}
