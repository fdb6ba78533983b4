import type { MembershipChange } from "@quorate/replication/driver";
import type { ChangeEnd } from "@quorate/replication/internal";
import { Configuration, encodeMembership, type Membership } from "./configuration.ts";
import { ConfigurationChange, pinnedMembership } from "./configuration-change.ts";
import type { Member } from "./member.ts";
import type { Peers } from "./peers.ts";
import { reachedByQuorum } from "./reached-by-quorum.ts";

interface LeaderActions {
  /** Assigns the next slot to a configuration entry and returns it. */
  appendConfiguration(payload: Uint8Array): number;
  /** Schedules a round of heartbeats and returns the number that the replies will carry. */
  requestRound(): number;
}

interface PendingChange {
  readonly id: number;
  readonly change: MembershipChange;
  readonly force: boolean;
  /** The heartbeat round that checks which nodes are reachable, once it was requested. */
  probe: { readonly round: number; remainingMs: number } | undefined;
  /** The slot of the configuration entry, once it was appended. */
  index: number | undefined;
}

/**
 * Runs a leader's membership changes, one at a time. A change has four steps:
 *
 * 1. The new voters catch up.
 * 2. A new round of heartbeats shows that they, and a quorum of all voters after the change, are
 *    reachable. Earlier responses do not count: their sender may have died or been wiped since.
 * 3. The configuration is decided as a log entry.
 * 4. It takes effect α slots later ("Paxos Made Simple", §3), and a quorum of its voters learns
 *    that.
 */
export class Reconfiguration {
  readonly #member: Member;
  readonly #peers: Peers;
  readonly #leader: LeaderActions;
  readonly #ended: ChangeEnd[] = [];
  /** The slot of the last configuration that this leader appended, decided or not. */
  #lastIndex = 0;
  #pending: PendingChange | undefined;

  constructor(member: Member, peers: Peers, leader: LeaderActions) {
    this.#member = member;
    this.#peers = peers;
    this.#leader = leader;
  }

  /** The members after the pending change. The leader already replicates to them. */
  get pendingMembers(): readonly string[] {
    return this.#pending ? this.#resolve(this.#pending).members : [];
  }

  /** Returns false if another change is in progress. The result appears in `takeEnded`. */
  start(id: number, change: MembershipChange, force: boolean): boolean {
    if (this.#pending) return false;
    this.#pending = { id, change, force, probe: undefined, index: undefined };
    return true;
  }

  /** Drops a change, unless its entry was already appended. */
  withdraw(id: number): void {
    if (this.#pending?.id === id && this.#pending.index === undefined) this.#pending = undefined;
  }

  takeEnded(): ChangeEnd[] {
    return this.#ended.splice(0);
  }

  /** Called when the leader steps down. The outcome of a pending change is then unknown. */
  abandon(): ChangeEnd[] {
    return this.#pending ? [{ id: this.#pending.id, index: undefined }] : [];
  }

  tick(elapsedMs: number): void {
    if (this.#pending?.probe) this.#pending.probe.remainingMs -= elapsedMs;
  }

  /** Advances the pending change, once every earlier configuration is in effect. */
  advance(): void {
    const pending = this.#pending;
    if (!pending || !this.#isSettled) return;
    if (pending.index === undefined) return this.#appendIfReady(pending);
    if (this.isInUse()) this.#finish({ id: pending.id, index: pending.index });
  }

  /**
   * Appends a configuration with each voter's current storage ID, if the latest one is missing any.
   * A voter that later loses its data then stops counting.
   */
  recordStorageIds(): void {
    if (this.#pending || !this.#isSettled) return;
    const { latest } = this.#member.acceptor.configurations;
    const membership = pinnedMembership(latest, (node) => this.#peers.identityOf(node));
    if (membership) this.#append(membership);
  }

  /** Whether a quorum of the voters of `slot` has persisted that all slots of earlier voters are decided. */
  isInUse(slot: number = this.#member.acceptor.configurations.latestFrom): boolean {
    const { configurations, reportedDecided, promised } = this.#member.acceptor;
    const known = this.#peers.reached(reportedDecided, (peer) => peer.decided);
    return (
      reachedByQuorum(configurations.at(slot), promised, known) >=
      configurations.firstSlotOf(slot) - 1
    );
  }

  /** Whether every appended configuration is decided, and the latest one is in effect. */
  get #isSettled(): boolean {
    const { decided, configurations } = this.#member.acceptor;
    return decided >= this.#lastIndex && decided >= configurations.latestFrom - 1;
  }

  /** Uses the latest configuration, because one may have been decided since the change started. */
  #resolve({ change }: PendingChange): ConfigurationChange {
    return new ConfigurationChange(change, this.#member.acceptor.configurations.latest);
  }

  #appendIfReady(pending: PendingChange): void {
    const { acceptor, options, id } = this.#member;
    const change = this.#resolve(pending);
    const membership = change.membership((node) => this.#peers.identityOf(node));
    const newPeers = change.newVoters
      .filter((node) => node !== id)
      .map((node) => this.#peers.get(node));
    // A node behind the start of the log still needs a snapshot, however few slots it misses.
    const neededSlot = Math.max(acceptor.decided - options.window, acceptor.log.base.index);
    const areCaughtUp = newPeers.every((peer) => peer?.isUpTo(neededSlot));
    // Under load a new voter can fall behind again, so only the start of the probe waits for it.
    if (!membership || (!pending.probe && !areCaughtUp)) return;
    pending.probe ??= {
      round: this.#leader.requestRound(),
      remainingMs: options.electionTimeoutMs,
    };
    const { round, remainingMs } = pending.probe;
    const hasQuorum = pending.force || this.#hasQuorumResponded(membership, round);
    const haveResponded = newPeers.every((peer) => peer?.hasResponded(round));
    // If the probe expires with a quorum, only a new voter is late, so the change returns to step
    // 1.
    if (hasQuorum && haveResponded && areCaughtUp) pending.index = this.#append(membership);
    else if (remainingMs > 0) return;
    else if (hasQuorum) pending.probe = undefined;
    else this.#finish({ id: pending.id, index: undefined, rejected: "no-quorum" });
  }

  #hasQuorumResponded(membership: Membership, round: number): boolean {
    const rounds = this.#peers.reached(round, ({ progress }) => progress.readRound);
    const { promised } = this.#member.acceptor;
    return reachedByQuorum(new Configuration(membership), promised, rounds) >= round;
  }

  #append(membership: Membership): number {
    this.#lastIndex = this.#leader.appendConfiguration(encodeMembership(membership));
    return this.#lastIndex;
  }

  #finish(end: ChangeEnd): void {
    this.#ended.push(end);
    this.#pending = undefined;
  }
}
