import { invariant } from "@quorate/replication/internal";
import { Silence } from "@quorate/replication/internal";
import type { LeaderMessage, NewLeader, Proposal, TakeOver, Truncate, Zxid } from "./message.ts";
import type { Peer } from "./peer.ts";

/** Timers advance in ticks of a fifth of a heartbeat, so they can be that much early. */
const GRACE_HEARTBEATS = 0.2;

/** The follower's side of phases 1 to 3, and the state of a node that waits for a leader. */
export class Follower {
  readonly #peer: Peer;
  readonly #silence: Silence;
  /**
   * The log's last index when a gap was last reported. Every proposal in flight would reveal the
   * same gap, so it is reported only once.
   */
  #gapAfter: number | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
    this.#silence = new Silence(this.#timeoutMs);
  }

  get hasLiveLeader(): boolean {
    const { leader, options } = this.#peer;
    return leader !== undefined && this.#remainingMs > GRACE_HEARTBEATS * options.heartbeatMs;
  }

  get hasTimedOut(): boolean {
    return this.#remainingMs <= 0;
  }

  /** The time until this node starts an election. */
  get #remainingMs(): number {
    return this.#timeoutMs - this.#silence.ms;
  }

  get #timeoutMs(): number {
    const { electionTimeoutMs, heartbeatMs } = this.#peer.options;
    return electionTimeoutMs + GRACE_HEARTBEATS * heartbeatMs;
  }

  timeOutIn(ms: number): void {
    this.#silence.ms = this.#timeoutMs - ms;
  }

  tick(elapsedMs: number): boolean {
    this.#silence.ms += elapsedMs;
    return this.hasTimedOut;
  }

  /** The leader's pings wait behind its frame, so this node sends a reply that confirms no read. */
  arriving(from: string, forMs: number): void {
    const { leader, promisedTo, outbox, term: epoch } = this.#peer;
    // A leader's first message after NEWEPOCH can be a large proposal.
    if (from !== (leader ?? promisedTo) || this.hasTimedOut) return;
    if (!this.#silence.excuse(forMs)) return;
    outbox.send(from, { type: "pong", epoch, round: 0 });
  }

  receive(from: string, message: Exclude<LeaderMessage, TakeOver>): void {
    const peer = this.#peer;
    invariant((peer.leader ?? from) === from, `${from} and ${peer.leader} lead the same epoch`);
    peer.leader = from;
    this.#silence.end();
    switch (message.type) {
      case "truncate":
        return this.#truncate(from, message);
      case "proposal":
        return this.#append(from, message);
      case "new-leader":
        return this.#synchronize(from, message);
      case "commit":
        return void this.#commit(message.upTo);
      case "ping":
        peer.outbox.send(from, { type: "pong", epoch: message.epoch, round: message.round });
        // This node has acknowledged `committed`, but a non-voter may have been wiped since. The
        // leader can also ask for the history, with `inquiry`.
        if (!this.#commit(message.committed) || message.inquiry > 0)
          peer.reportHistory(from, message.inquiry);
    }
  }

  /** One round removes at least one epoch's tail. The leader repeats it until a prefix is left. */
  #truncate(leader: string, { reported, to }: Truncate): void {
    const { log, history, commitIndex } = this.#peer;
    if (reported.index !== log.lastIndex || !log.has(reported)) return;
    const { index } = log.lastPossibleMatch(to);
    invariant(index >= commitIndex, `the committed transaction ${index + 1} would be truncated`);
    history.truncateAfter(index);
    this.#peer.reportHistory(leader);
  }

  /** A proposal only extends a history that is a prefix of the leader's. It never replaces one. */
  #append(leader: string, { previous, entries, commitIndex }: Proposal): void {
    const peer = this.#peer;
    const { log } = peer;
    const end = previous.index + entries.length;
    // The last index that both the log and the proposal reach. If their zxids match there, so do
    // all earlier ones.
    const shared = Math.min(log.lastIndex, end);
    const epochAtShared = entries.termAt(shared - previous.index - 1) ?? previous.term;
    if (shared < previous.index || !this.#contains({ index: shared, term: epochAtShared })) {
      if (this.#gapAfter !== log.lastIndex) peer.reportHistory(leader);
      this.#gapAfter = log.lastIndex;
      return;
    }
    log.appendAll(entries.slice(shared - previous.index));
    peer.commitTo(Math.min(commitIndex, end));
    // Before NEWLEADER, the entries after `end` are not known to be this leader's.
    peer.acknowledge(leader, peer.history.isSynchronized ? log.lastIndex : end);
  }

  /**
   * NEWLEADER. The log must contain the leader's initial history: it either ends at `last`, or ends
   * in a transaction of the leader's epoch, which can only follow `last`.
   */
  #synchronize(leader: string, { epoch, last }: NewLeader): void {
    const { log, history } = this.#peer;
    const isInitial = log.lastIndex === last.index && log.has(last);
    if (!isInitial && log.last.term !== epoch) return;
    history.markSynchronized();
    this.#peer.acknowledge(leader, log.lastIndex);
  }

  /** Returns false if the history does not reach `upTo`. */
  #commit(upTo: Zxid): boolean {
    if (!this.#contains(upTo)) return false;
    this.#peer.commitTo(upTo.index);
    return true;
  }

  /** Compacted transactions are committed, so the leader has the same ones. */
  #contains(zxid: Zxid): boolean {
    const { log } = this.#peer;
    return zxid.index < log.base.index || log.has(zxid);
  }
}
