import { DiskReads, eraOf, Outbox, outlived, Succession } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import { type Ballot, higherBallot, NO_BALLOT } from "../../core/ballot.ts";
import { BallotSource } from "../../core/ballot-source.ts";
import type { Identity } from "../../core/identity.ts";
import { Persistence } from "../../core/persistence.ts";
import { LogAcceptor, type RecoveredLog } from "./acceptor.ts";
import type { Configuration, StorageIdentity } from "./configuration.ts";
import { LargeReplies } from "./large-replies.ts";
import type { LogCoreOptions } from "./log-core-options.ts";
import type { LogRecord } from "./log-record.ts";
import type { FreeMessage, Message, Promised, PromisingMessage, Withheld } from "./message.ts";
import type { Phase1 } from "./phase1.ts";
import type { SlotLog } from "./slot-log.ts";

/** A node's current role, which handles the messages for that role and the passing of time. */
export interface Role {
  readonly name: "follower" | "canvasser" | "candidate" | "leader";
  receive(from: string, message: Message): void;
  arriving?(from: string, forMs: number): void;
  tick(elapsedMs: number): void;
}

/** The role changes that a role can trigger. */
export interface Transitions {
  follow(leader: string | undefined): void;
  preVote(): void;
  campaign(): void;
  lead(phase1: Phase1): void;
}

/** The state that all roles share: the acceptor, the outbox and the pending writes. */
export class Member {
  readonly options: LogCoreOptions;
  readonly random: Random;
  readonly become: Transitions;
  readonly acceptor: LogAcceptor;
  readonly ballots: BallotSource;
  readonly largeReplies: LargeReplies;
  readonly outbox: Outbox<FreeMessage, PromisingMessage> = new Outbox();
  readonly persistence: Persistence<LogRecord, Withheld> = new Persistence();
  readonly diskReads: DiskReads = new DiskReads();
  readonly succession: Succession = new Succession(this, () => this.configuration.nodes);
  /** Identifies this node's data. Responses carry it, so that a wiped node's votes do not count. */
  storageIdentity: StorageIdentity;
  leader: string | undefined;
  /** True while the state machine restores a snapshot. */
  isRestoring = false;
  /** The highest ballot that this node has seen. */
  highestBallot: Ballot = NO_BALLOT;

  constructor(
    options: LogCoreOptions,
    identity: Identity,
    recovered: RecoveredLog,
    random: Random,
    become: Transitions,
  ) {
    this.options = options;
    this.random = random;
    this.become = become;
    const { storageId, votes } = identity;
    this.storageIdentity = { storageId, votes };
    this.acceptor = new LogAcceptor(options, recovered, this.persistence);
    this.ballots = new BallotSource(identity);
    this.largeReplies = new LargeReplies(options.electionTimeoutMs);
    this.observe(recovered.promised);
    // A crash may have lost the promise that an unused node makes after it receives a snapshot.
    if (this.isUnused) this.skipToRound(recovered.snapshot.term);
  }

  get id(): string {
    return this.options.id;
  }

  get log(): SlotLog {
    return this.acceptor.log;
  }

  /** The round of this node's next ballot. */
  get nextRound(): number {
    return this.highestBallot.round + 1;
  }

  /** The round of the promised ballot. */
  get term(): number {
    return this.acceptor.promised.round;
  }

  /** The last position that this node's newest snapshot covers. */
  get snapshot(): LogPosition {
    return this.acceptor.snapshot;
  }

  /** The configuration of the first slot that this node does not know to be decided. */
  get configuration(): Configuration {
    const { configurations, decided } = this.acceptor;
    return configurations.at(decided + 1);
  }

  /** Whether this node's votes count in that slot. */
  get isVoter(): boolean {
    return this.configuration.admits(this.id, this.storageIdentity);
  }

  /** Whether this node is not an initial voter, and has promised nothing. */
  get isUnused(): boolean {
    return !this.storageIdentity.votes && this.term === 0;
  }

  /** Whether this node may campaign: it votes, and it could serve requests if it won. */
  get canLead(): boolean {
    return this.isVoter && !this.diskHangs && !this.isRestoring;
  }

  /** Whether a write has been pending for so long that the disk is considered dead. */
  get diskHangs(): boolean {
    return this.persistence.pendingMs >= this.options.electionTimeoutMs;
  }

  /** Records a ballot, so that this node's next ballot is higher. */
  observe(ballot: Ballot): void {
    this.ballots.observe(ballot);
    this.highestBallot = higherBallot(this.highestBallot, ballot);
  }

  /**
   * Handles a message whose `round` shows that the cluster was recovered. An empty node joins the
   * new era. A node with data from before the recovery must stop.
   */
  enterEra(from: string, round: number): void {
    const { promised, log } = this.acceptor;
    if (promised.round > 0 || log.lastIndex > 0) throw outlived(this.id, from);
    this.skipToRound(eraOf(round));
  }

  /** Promises to take part in no round before `round`. */
  skipToRound(round: number): void {
    const ballot = { ...NO_BALLOT, round };
    this.acceptor.follow(ballot);
    this.observe(ballot);
  }

  /**
   * Notifies a node of an earlier era that the cluster was recovered, without sending it any
   * entries.
   */
  rejectEarlierEra(to: string, message: Message): void {
    const { promised } = this.acceptor;
    if (message.type === "canvass") {
      const { round } = message;
      const { storageIdentity } = this;
      this.outbox.send(to, {
        type: "canvass-reply",
        round,
        granted: false,
        promised,
        storageIdentity,
      });
    } else if ("ballot" in message) {
      this.outbox.send(to, { type: "nack", ballot: message.ballot, promised });
    }
  }

  /** Builds one chunk of a promise, with at most `maxBytes` of the slots that start at `from`. */
  promiseFrom(ballot: Ballot, from: number, maxBytes: number): Promised {
    const { log } = this.acceptor;
    const end = log.reach(from, log.lastIndex, maxBytes);
    const next = end < log.lastIndex ? end + 1 : 0;
    const accepted = log.accepted(from, end);
    return { type: "promise", ballot, storageIdentity: this.storageIdentity, from, next, accepted };
  }

  /**
   * Sends phase 2b: every slot up to `match` is decided or accepted in the promised ballot. The
   * message is withheld until those slots are on disk.
   */
  sendAccepted(to: string): void {
    const { promised: ballot, match } = this.acceptor;
    this.persistence.promise(to, {
      type: "accepted",
      ballot,
      storageIdentity: this.storageIdentity,
      match,
    });
  }

  sendHeartbeatReply(to: string, round: number): void {
    // A reply to the heartbeat round lets the leader make this node a voter, so a non-voter replies
    // with 0 until its promise is on disk. Otherwise a crash could leave it without a node to
    // request the log from.
    const readRound = this.acceptor.hasStoredRound(this.term) || this.isVoter ? round : 0;
    const { promised: ballot, reportedDecided: decided } = this.acceptor;
    this.outbox.send(to, {
      type: "heartbeat-reply",
      ballot,
      storageIdentity: this.storageIdentity,
      decided,
      readRound,
    });
  }

  /** Sends this node its own promise, which like any other counts only once it is on disk. */
  promiseItself(ballot: Ballot, from: number): void {
    this.persistence.promise(this.id, this.promiseFrom(ballot, from, Number.POSITIVE_INFINITY));
  }

  /**
   * Returns one to two election timeouts. The randomness stops candidates from competing forever.
   */
  randomElectionTimeoutMs(): number {
    return this.options.electionTimeoutMs * (1 + this.random.next());
  }
}
