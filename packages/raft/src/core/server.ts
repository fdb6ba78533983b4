import {
  Configuration,
  invariant,
  isAtLeastAsUpToDate,
  isOfLaterEra,
  Outbox,
  Succession,
} from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import type { CoreOptions } from "./core-options.ts";
import type { FreeMessage, PromisingMessage, Received } from "./message.ts";
import { type HardState, Persistence } from "./persistence.ts";
import type { RaftLog } from "./raft-log.ts";

/** A server state of figure 4. It handles messages of the current term and the passing of time. */
export interface Role {
  readonly name: "follower" | "pre-candidate" | "candidate" | "leader";
  receive(from: string, message: Received): void;
  /** Returns whether anything happened. */
  tick(elapsedMs: number): boolean;
}

/** The transitions from one role to another. */
export interface Transitions {
  follow(term: number, leader: string | undefined): void;
  preCampaign(): void;
  /** @param byTransfer Whether the leader requested the campaign. */
  campaign(byTransfer?: boolean): void;
  lead(electedBy: Iterable<string>): void;
}

/** The state read from disk when a node starts. */
export interface RecoveredState {
  readonly hardState: HardState;
  /** Last position covered by the newest snapshot. Everything up to it counts as applied. */
  readonly snapshot: LogPosition;
  readonly log: RaftLog;
}

const NO_VOTERS = new Configuration({ voters: [] });

/** Figure 2, "State", and the other state that all roles share. */
export class Server {
  readonly options: CoreOptions;
  readonly random: Random;
  readonly become: Transitions;
  readonly outbox: Outbox<FreeMessage, PromisingMessage> = new Outbox();
  readonly persistence: Persistence;
  readonly log: RaftLog;
  readonly succession: Succession = new Succession(this, () => this.voters.ids);
  term: number;
  votedFor: string | undefined;
  leader: string | undefined;
  commitIndex: number;
  /** Last position covered by the newest snapshot on this node's disk. */
  snapshot: LogPosition;
  /**
   * With `readLeases`, the remaining time in which this node votes for no new leader in any term.
   */
  leasedMs = 0;
  /** Whether the previous leader requested this node's latest campaign. */
  campaignedByTransfer = false;
  /** Whether the state machine is restoring a snapshot. */
  isRestoring = false;
  /** Whether timers are stopped because the group is idle. */
  isQuiescent = false;
  readonly #initialVoters: Configuration;
  readonly #startedWithoutTerm: boolean;

  constructor(
    options: CoreOptions,
    recovered: RecoveredState,
    random: Random,
    become: Transitions,
  ) {
    this.options = options;
    this.#initialVoters = new Configuration({ voters: options.voters });
    this.random = random;
    this.become = become;
    this.log = recovered.log;
    this.persistence = new Persistence(recovered.log);
    this.term = recovered.hardState.term;
    this.votedFor = recovered.hardState.votedFor;
    this.snapshot = recovered.snapshot;
    this.commitIndex = recovered.snapshot.index;
    this.#startedWithoutTerm = this.term === 0;
    // The node may have granted a lease just before it stopped.
    if (this.term > 0) this.lease();
  }

  get id(): string {
    return this.options.id;
  }

  /**
   * §6: "a server always uses the latest configuration in its log". A recovery from a lost majority
   * starts a new era (a range of terms) with a configuration entry. A node that knows a term of
   * that era but not the entry has no voters, because its older configuration is void.
   */
  get voters(): Configuration {
    if (isOfLaterEra(this.term, this.log.termAt(this.log.lastIndex)!)) return NO_VOTERS;
    return this.log.configured?.configuration ?? this.#initialVoters;
  }

  get isVoter(): boolean {
    return this.voters.has(this.id);
  }

  /**
   * Whether the log still ends before the point at which this node joined the cluster. If so, it
   * must not vote or campaign: earlier configurations may list a removed node with the same name.
   */
  get isBeforeJoin(): boolean {
    const position = this.options.joinedAt?.();
    return position !== undefined && !isAtLeastAsUpToDate(this.log.last, position);
  }

  get isLearner(): boolean {
    return this.voters.learners.includes(this.id);
  }

  /** The other voters. */
  get others(): readonly string[] {
    return this.voters.ids.filter((id) => id !== this.id);
  }

  /** Whether a write has been pending for so long that the disk counts as failed. */
  get diskHangs(): boolean {
    return this.persistence.pendingMs >= this.options.electionTimeoutMs;
  }

  /**
   * A node with a hung disk could not persist its own vote, and a node that is restoring a snapshot
   * could not serve requests. A voter that is being removed may be the only node with that entry,
   * and is then needed "until the C_new entry is committed" (dissertation, §4.2.2).
   */
  get mayCampaign(): boolean {
    if (this.isBeforeJoin) return false;
    const isNeeded = this.isVoter || this.log.isRemoving(this.id, this.commitIndex);
    return isNeeded && !this.diskHangs && !this.isRestoring;
  }

  /**
   * A restarted node resumes its lease only if it finds a term on disk. Until the first term is
   * durable, a crash would end the lease early, so the node must not grant one.
   */
  get wouldForgetLease(): boolean {
    const isBlank = this.#startedWithoutTerm && this.persistence.proof.sequence === 0;
    return isBlank && this.options.readLeases === true;
  }

  lease(): void {
    if (this.options.readLeases) this.leasedMs = this.options.electionTimeoutMs;
  }

  /** Sets the term and the vote in it (figure 2, "persistent state"). */
  setHardState(term: number, votedFor: string | undefined): void {
    invariant(term >= this.term, `the term would go back from ${this.term} to ${term}`);
    const mayVote = term > this.term || this.votedFor === undefined;
    invariant(mayVote, `${this.id} has already voted in term ${term}`);
    this.term = term;
    this.votedFor = votedFor;
    this.persistence.hardStateChanged();
  }

  /** Advances the commit index. A lower `index` has no effect. */
  commitTo(index: number): void {
    invariant(index <= this.log.lastIndex, "an entry beyond the end of the log would be committed");
    if (index > this.commitIndex) this.commitIndex = index;
  }

  /** Sends a message once all changes so far are durable. */
  promise(to: string, message: PromisingMessage): void {
    this.persistence.promise(to, message);
  }

  /** One to two election timeouts. The randomness makes repeated split votes rare (§5.2). */
  randomElectionTimeoutMs(): number {
    return this.options.electionTimeoutMs * (1 + this.random.next());
  }
}
