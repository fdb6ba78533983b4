import { type Clock, pause } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { TransportError } from "@quorate/transport";
import { FullCopy } from "./core/full-copy.ts";
import { Recovery } from "./core/recovery.ts";
import { isEmpty } from "./core/seen.ts";
import { type Change, type Context, find, NO_CONTEXT } from "./core/versions.ts";
import { LeaderlessError } from "./leaderless-error.ts";
import type { MissingResponse } from "./protocol.ts";
import { MAX_TRANSFER_MS, type Parts, type RemoteNodes } from "./remote-nodes.ts";
import type { StoredReplica } from "./stored-replica.ts";

/**
 * A sync fails if its peer is silent for this long. A round also waits this long for its sync,
 * which then continues in the background.
 */
export const SYNC_TIMEOUT_MS = 5_000;
/** Number of consecutive failed syncs with a peer that `explain` reports. */
const REPORTED_FAILURES = 3;
/** Longest pause between two rounds during recovery, and the poll interval of a waiting sync. */
const RECOVERY_INTERVAL_MS = 100;
/** A peer that requests no page for this long is assumed to have abandoned its full copy. */
const COPY_IDLE_MS = 60_000;

interface Dependencies {
  readonly stored: StoredReplica;
  readonly remote: RemoteNodes;
  readonly clock: Clock;
  /** Stops `run`. */
  readonly signal: AbortSignal;
}

/** The progress of a running sync. A part of a large value counts as a page, or as its share. */
interface Progress {
  readonly startMs: number;
  pages: number;
  /** When the sync began to fetch its current page. */
  pageStartMs: number;
  /** Whether it has all pages of a full copy, and is dropping values and adopting the clock. */
  isFinishingCopy: boolean;
}

interface Failure {
  readonly count: number;
  readonly reason: string;
  /** Whether the last sync took long enough for a transfer to time out. */
  readonly isOverdue: boolean;
}

/**
 * Periodically fetches the writes that this node is missing. Each round starts a sync with the next
 * peer, unless one with that peer is still running. A sync sends this node's clock, and receives
 * pages of missing writes. If the peer can no longer list them, the sync copies all of its keys.
 *
 * Syncs with different peers can overlap, and would then fetch the same data over this node's link.
 * So after each page, a sync waits while another is ahead and not much slower (`#isOutpaced`).
 */
export class AntiEntropy {
  readonly #stored: StoredReplica;
  readonly #remote: RemoteNodes;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #recovery = new Recovery();
  /**
   * The clock that each peer sent with its last request. A write that all of them cover is dropped
   * from the replica's recent writes.
   */
  readonly #peerClocks = new Map<string, Context>();
  /**
   * The peers that are copying this node, with the time of their last request. While there is one,
   * the replica retains its deleted keys.
   */
  readonly #copyingPeers = new Map<string, number>();
  /** The peers whose latest syncs failed. */
  readonly #failures = new Map<string, Failure>();
  /** By peer, the sync that is running or queued. None of them rejects. */
  readonly #syncs = new Map<string, Promise<unknown>>();
  /** One entry for each running sync. At most one has `isFinishingCopy`. */
  readonly #progress = new Set<Progress>();
  /** The tail of the queue of syncs with peers whose last failure `isOverdue`. */
  #overdueSyncs = Promise.resolve();
  /** An increase makes the copies in progress obsolete. */
  #finishedCopies = 0;
  #hasWarned = false;

  constructor({ stored, remote, clock, signal }: Dependencies) {
    this.#stored = stored;
    this.#remote = remote;
    this.#clock = clock;
    this.#signal = signal;
  }

  /** Runs until the signal aborts. Never rejects. */
  async run(intervalMs: number): Promise<void> {
    for (let round = 0; !this.#signal.aborted; round++) {
      await this.#runRound(round).catch((error) => this.#report(error));
      const maxMs = this.#stored.isRecovering ? RECOVERY_INTERVAL_MS : Infinity;
      await pause(this.#clock, Math.min(intervalMs, maxMs), [this.#signal]);
    }
    await Promise.all(this.#syncs.values());
  }

  explain(): string[] {
    return [...this.#failures]
      .filter(([, { count }]) => count >= REPORTED_FAILURES)
      .map(([peer, { count, reason }]) => `the last ${count} syncs with ${peer} failed: ${reason}`);
  }

  recordPeerClock(peer: string, clock: Context): void {
    if (this.#remote.peers.includes(peer)) this.#peerClocks.set(peer, clock);
  }

  /** Tracks a peer's full copy of this node. Backups request pages without a `start`. */
  recordCopyRequest(peer: string, stage: "start" | "page" | "end"): void {
    const isCopier =
      stage === "start" ? this.#remote.peers.includes(peer) : this.#copyingPeers.has(peer);
    if (!isCopier) return;
    if (stage === "end") this.#copyingPeers.delete(peer);
    else this.#copyingPeers.set(peer, this.#clock.now());
    this.#updateCopyingPeers();
  }

  #updateCopyingPeers(): void {
    for (const [peer, lastMs] of this.#copyingPeers) {
      if (this.#clock.now() - lastMs > COPY_IDLE_MS) this.#copyingPeers.delete(peer);
    }
    this.#stored.replica.isBeingCopied = this.#copyingPeers.size > 0;
  }

  /** A peer that has seen no write needs no sync, so a new store forms as its last node starts. */
  recordEmptyPeer(peer: string, recovering: boolean): void {
    if (!this.#stored.isRecovering || !this.#remote.peers.includes(peer)) return;
    this.#recovery.recordSync(peer, recovering);
    this.#finishRecoveryIfComplete();
  }

  /** Exchanges cluster IDs with the peers, and finds out which of them are empty. */
  probe(peers: readonly string[]): void {
    for (const peer of peers) {
      this.#remote
        .status(peer, isEmpty(this.#stored.replica.seen))
        .then(({ seen, recovering }) => isEmpty(seen) && this.recordEmptyPeer(peer, recovering))
        .catch((error) => this.#report(error));
    }
  }

  async #runRound(round: number): Promise<void> {
    const { replica } = this.#stored;
    const { peers } = this.#remote;
    const idle = peers.filter((each) => !this.#syncs.has(each));
    this.#remote.identity?.createIfDue();
    if (round === 0 || this.#stored.isRecovering) this.probe(idle);
    const peer = peers[round % peers.length];
    if (peer && idle.includes(peer)) {
      const sync = this.#startSync(peer).finally(() => this.#syncs.delete(peer));
      this.#syncs.set(peer, sync);
      await pause(this.#clock, SYNC_TIMEOUT_MS, [], sync);
    }
    for (const each of this.#failures.keys())
      if (!peers.includes(each)) this.#failures.delete(each);
    this.#finishRecoveryIfComplete();
    replica.forget(peers.map((each) => this.#peerClocks.get(each) ?? NO_CONTEXT));
    this.#updateCopyingPeers();
    for (const _ of replica.prune()) await this.#nextTurn();
  }

  #finishRecoveryIfComplete(): void {
    if (!this.#stored.isRecovering || !this.#recovery.isComplete(this.#remote.peers)) return;
    // A disk failure is reported through `onFailure`.
    this.#stored.finishRecovery().catch(() => {});
  }

  /** Overdue peers take turns, because their transfers may have timed out by sharing a link. */
  #startSync(peer: string): Promise<void> {
    if (!this.#failures.get(peer)?.isOverdue) return this.#trySync(peer);
    this.#overdueSyncs = this.#overdueSyncs.then(() => this.#trySync(peer));
    return this.#overdueSyncs;
  }

  async #trySync(peer: string): Promise<void> {
    const startMs = this.#clock.now();
    const progress = { startMs, pages: 0, pageStartMs: startMs, isFinishingCopy: false };
    this.#progress.add(progress);
    try {
      await this.#syncWith(peer, progress);
      this.#failures.delete(peer);
    } catch (error) {
      const count = (this.#failures.get(peer)?.count ?? 0) + 1;
      const isOverdue = this.#clock.now() - startMs >= MAX_TRANSFER_MS;
      this.#failures.set(peer, { count, reason: messageOf(error), isOverdue });
      this.#report(error);
    } finally {
      this.#progress.delete(progress);
    }
  }

  async #syncWith(peer: string, progress: Progress): Promise<void> {
    for (;;) {
      const finishedCopies = this.#finishedCopies;
      const isObsolete = (): boolean => this.#finishedCopies > finishedCopies;
      const response = await this.#remote.missing(
        peer,
        this.#stored.replica.seen,
        this.#partsOf(progress),
      );
      const { changes, isLast, recovering } = response;
      if (changes) await this.#apply(changes);
      else await this.#copyFrom(peer, response, progress, isObsolete);
      if (isLast || changes?.length === 0) return this.#recovery.recordSync(peer, recovering);
      // After a full copy, a later sync fetches the writes that were made during it.
      if (!changes) return;
      await this.#finishPage(progress);
    }
  }

  /** Copies from several peers race, and the first that finishes makes the others obsolete. */
  async #copyFrom(
    peer: string,
    start: MissingResponse,
    progress: Progress,
    isObsolete: () => boolean,
  ): Promise<void> {
    const stored = this.#stored;
    const copy = new FullCopy(start.seen.upTo, start);
    for (let after: string | undefined; !copy.isComplete && !isObsolete();) {
      const page = await this.#remote.copy(peer, after, this.#partsOf(progress));
      if (!copy.add(page, page)) throw interrupted(peer);
      await this.#apply(page.changes);
      after = page.changes.at(-1)?.key ?? after;
      await this.#finishPage(progress);
    }
    // A replica can finish only one copy at a time.
    while ([...this.#progress].some(({ isFinishingCopy }) => isFinishingCopy))
      await this.#nextTurn(RECOVERY_INTERVAL_MS);
    if (isObsolete()) return;
    progress.isFinishingCopy = true;
    for (const keys of stored.replica.finishCopy(copy)) {
      await stored.save(keys.map((key) => stored.replica.toLogged(key)));
      await this.#nextTurn();
    }
    this.#finishedCopies++;
    await stored.saveClock();
  }

  #partsOf(progress: Progress): Parts {
    return {
      find: (key, dot) => find(this.#stored.replica.get(key), dot)?.value,
      isFirstPage: () => progress.pages === 0,
      onPart: (share) => this.#finishPage(progress, share),
    };
  }

  /** Counts a page, or a share of one, and waits while another sync outpaces this one. */
  async #finishPage(progress: Progress, share = 1): Promise<void> {
    await this.#nextTurn();
    const pageMs = (this.#clock.now() - progress.pageStartMs) / share;
    progress.pages += share;
    while (this.#isOutpaced(progress, pageMs)) await this.#nextTurn(RECOVERY_INTERVAL_MS);
    progress.pageStartMs = this.#clock.now();
  }

  /**
   * Whether a sync should wait, given that its last page took `pageMs`. It waits for a sync that is
   * finishing a copy. It also waits for one that is ahead, unless that one takes over twice as long
   * for a page, on average or for its current one. So a much faster peer overtakes, and a stalled
   * one blocks no other. With equal pages the older sync is ahead, so two never wait for each
   * other.
   */
  #isOutpaced({ pages, startMs }: Progress, pageMs: number): boolean {
    const nowMs = this.#clock.now();
    return [...this.#progress].some((other) => {
      if (other.isFinishingCopy) return true;
      const isAhead = other.pages === pages ? other.startMs < startMs : other.pages > pages;
      const averageMs = (other.pageStartMs - other.startMs) / other.pages;
      const currentMs = nowMs - other.pageStartMs;
      return isAhead && Math.max(averageMs, currentMs) <= 2 * pageMs;
    });
  }

  #apply(changes: readonly Change[]): Promise<void> {
    return this.#stored.whenWritable(() => this.#stored.apply(changes));
  }

  /** Lets the event loop run between two steps. Throws if the node is stopping. */
  async #nextTurn(delayMs = 0): Promise<void> {
    await pause(this.#clock, delayMs, [this.#signal]);
    this.#signal.throwIfAborted();
  }

  /** Unreachable and restarting peers are normal. Any other error causes one warning. */
  #report(error: unknown): void {
    const isInterrupted = error instanceof LeaderlessError && error.code === "interrupted";
    const isNetwork = error instanceof TransportError && error.code !== "too-large";
    if (isInterrupted || isNetwork || this.#signal.aborted || this.#hasWarned) return;
    this.#hasWarned = true;
    const message = `a leaderless node failed to sync and will retry: ${messageOf(error)}`;
    emitWarning("QUORATE_LEADERLESS_SYNC", message, { err: error });
  }
}

function interrupted(peer: string): LeaderlessError {
  return new LeaderlessError(
    "interrupted",
    `node ${peer} restarted or evicted keys during a full copy`,
  );
}
