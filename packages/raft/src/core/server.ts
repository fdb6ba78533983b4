import { isOfLaterEra, type LogPosition, Outbox } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import { Configuration } from "./configuration.ts";
import type { CoreOptions } from "./core-options.ts";
import type { FreeMessage, PromisingMessage, Received } from "./message.ts";
import { type HardState, Persistence } from "./persistence.ts";
import type { RaftLog } from "./raft-log.ts";

/** What a role is (figure 4): it answers messages of the current term, and lets time pass. */
export interface Role {
  readonly name: "follower" | "pre-candidate" | "candidate" | "leader";
  receive(from: string, message: Received): void;
  /** Returns whether anything came of it. */
  tick(elapsedMs: number): boolean;
}

/** How a role ends: by taking another. */
export interface Transitions {
  follow(term: number, leader: string | undefined): void;
  preCampaign(): void;
  /** `byTransfer`: the leader asked for it. */
  campaign(byTransfer?: boolean): void;
  lead(): void;
}

/** What a disk had when the node started. */
export interface RecoveredState {
  readonly hardState: HardState;
  /** What the newest snapshot covers; all of it is applied. */
  readonly snapshot: LogPosition;
  readonly log: RaftLog;
}

const NOBODY = new Configuration({ voters: [] });

/** Figure 2, "State", and what every role needs besides. */
export class Server {
  readonly options: CoreOptions;
  readonly random: Random;
  readonly become: Transitions;
  readonly outbox: Outbox<FreeMessage, PromisingMessage> = new Outbox();
  readonly persistence: Persistence;
  readonly log: RaftLog;
  term: number;
  votedFor: string | undefined;
  leader: string | undefined;
  commitIndex: number;
  /** What the newest snapshot on this node's disk covers. */
  snapshot: LogPosition;
  /** For so long it helps no other than the leader that it has heard of, whatever the term, with `readLeases`. */
  leasedMs = 0;
  /** The state machine takes over a snapshot. */
  isRestoring = false;
  /** Nothing is to be done, so no time passes until something happens. */
  isQuiescent = false;
  readonly #founders: Configuration;

  constructor(
    options: CoreOptions,
    recovered: RecoveredState,
    random: Random,
    become: Transitions,
  ) {
    this.options = options;
    this.#founders = new Configuration({ voters: options.voters });
    this.random = random;
    this.become = become;
    this.log = recovered.log;
    this.persistence = new Persistence(recovered.log);
    this.term = recovered.hardState.term;
    this.votedFor = recovered.hardState.votedFor;
    this.snapshot = recovered.snapshot;
    this.commitIndex = recovered.snapshot.index;
    // It may have heard of a leader just before it ended.
    if (this.term > 0) this.lease();
  }

  get id(): string {
    return this.options.id;
  }

  /**
   * §6: "a server always uses the latest configuration in its log". An era begins with one: a node that does
   * not have it yet must not go by what was true before.
   */
  get voters(): Configuration {
    if (isOfLaterEra(this.term, this.log.termAt(this.log.lastIndex)!)) return NOBODY;
    return this.log.configured?.configuration ?? this.#founders;
  }

  get isVoter(): boolean {
    return this.voters.has(this.id);
  }

  get isLearner(): boolean {
    return this.voters.learners.includes(this.id);
  }

  /** The other voters. */
  get others(): readonly string[] {
    return this.voters.ids.filter((id) => id !== this.id);
  }

  /** A write has taken so long that the disk must be taken for dead. */
  get diskHangs(): boolean {
    return this.persistence.pendingMs >= this.options.electionTimeoutMs;
  }

  lease(): void {
    if (this.options.readLeases) this.leasedMs = this.options.electionTimeoutMs;
  }

  /** A vote and the term it is for: figure 2, "persistent state". */
  setHardState(term: number, votedFor: string | undefined): void {
    this.term = term;
    this.votedFor = votedFor;
    this.persistence.hardStateChanged();
  }

  /** To be sent once all that changed so far is durable. */
  promise(to: string, message: PromisingMessage): void {
    this.persistence.promise(to, message);
  }

  /** From `electionTimeoutMs` to twice that, so that two rarely campaign at once (§5.2). */
  randomElectionTimeoutMs(): number {
    return this.options.electionTimeoutMs * (1 + this.random.next());
  }
}
