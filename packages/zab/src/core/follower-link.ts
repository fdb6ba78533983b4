import { LOG_START, Progress } from "@quorate/replication/internal";
import type { FollowerSet } from "@quorate/replication/internal";
import type { AckEpoch, Zxid } from "./message.ts";
import type { Peer } from "./peer.ts";

/** The state that all links of a leader share. */
export interface Leadership {
  readonly peer: Peer;
  /** The end of the epoch's initial history. */
  readonly initial: Zxid;
  readonly followerSet: FollowerSet;
}

/**
 * The leader's side of phase 2 for one follower, and the ordered stream of proposals that follows.
 * In the state `probe`, the link waits for the follower to report its history.
 *
 * An inquiry is a ping that requests such a report, with an ID that the report repeats. The ID
 * shows that the report is not a late one. There are two kinds: `progress.inquiry` checks whether
 * the follower has lost acknowledged data, and `#inquiry` whether proposals were lost in transit.
 */
export class FollowerLink {
  readonly progress: Progress;
  /** The last index that the follower has acknowledged since it synchronized, or -1. */
  acknowledged = -1;
  readonly #to: string;
  readonly #leadership: Leadership;
  #isNewLeaderDue = false;
  /** Whether the follower's last acknowledgement or report had this leader's epoch as current. */
  #isSynchronized = false;
  /** The index after which the stream of proposals last started. */
  #resumedAfter = 0;
  /**
   * The inquiry that heartbeats repeat until the follower makes progress or the stream restarts,
   * with the last indices that were acknowledged and sent when it was created.
   */
  #inquiry:
    | { readonly id: number; readonly matchIndex: number; readonly sentIndex: number }
    | undefined;

  constructor(to: string, leadership: Leadership) {
    this.#to = to;
    this.#leadership = leadership;
    const { log, options } = leadership.peer;
    this.progress = new Progress(log.lastIndex + 1, options);
  }

  /**
   * Handles a report of the follower's history. The link sends the missing transactions (DIFF), has
   * a divergent tail removed (TRUNC), or sends a snapshot (SNAP). A report of less than was
   * acknowledged may be late, so only the reply to `progress.inquiry` can undo an ack.
   */
  reported(report: AckEpoch): void {
    const { epoch, currentEpoch, last } = report;
    const { peer, followerSet } = this.#leadership;
    const { log, outbox } = peer;
    const { progress } = this;
    const to = log.lastPossibleMatch(last);
    if (report.inquiry === progress.inquiry?.id) {
      followerSet.inquiryAnswered(this.#to, progress, to.index);
      if (progress.matchIndex < this.acknowledged) this.acknowledged = -1;
    }
    if (to.index < progress.matchIndex) return followerSet.inquire(this.#to, progress);
    const isPrefix = log.has(last);
    if (progress.state === "replicate" && !isPrefix) {
      // The report may be late, so the next heartbeat requests a new one.
      progress.probeFrom(progress.matchIndex + 1);
    } else if (isPrefix) {
      const isResumed = progress.state !== "replicate" || this.#revealsLoss(report);
      this.acked(last.index, currentEpoch === epoch);
      if (!isResumed) return;
      progress.resumeAfter(last.index);
      this.#resumedAfter = last.index;
      this.#inquiry = undefined;
      this.#isNewLeaderDue = !this.#isSynchronized;
    } else if (progress.state === "probe") {
      if (to.index < log.base.index || to.term > last.term)
        return followerSet.sendSnapshot(this.#to, progress);
      outbox.send(this.#to, { type: "truncate", epoch, reported: last, to });
    }
  }

  acked(index: number, isSynchronized: boolean): void {
    this.progress.accepted(index);
    this.#isSynchronized = isSynchronized;
    if (isSynchronized) this.acknowledged = Math.max(this.acknowledged, index);
  }

  /** Sends what the follower is missing, as far as its window allows. */
  flush(): void {
    const { peer, initial, followerSet } = this.#leadership;
    const { log, outbox, term: epoch } = peer;
    const { progress } = this;
    followerSet.sendUpTo(this.#to, progress, log.lastIndex);
    if (progress.state !== "replicate") return;
    if (this.#isNewLeaderDue && progress.nextIndex > initial.index) {
      this.#isNewLeaderDue = false;
      outbox.send(this.#to, { type: "new-leader", epoch, last: initial });
    }
    // While more is uncommitted, the next proposal or ping carries the commit.
    const isIdle = progress.matchIndex === log.lastIndex && peer.commitIndex === log.lastIndex;
    if (isIdle && progress.commitTold < log.lastIndex) {
      progress.commitTold = log.lastIndex;
      outbox.send(this.#to, { type: "commit", epoch, upTo: log.last });
    }
  }

  /** Sends a heartbeat. If anything may have been lost, it asks where the history ends. */
  heartbeat(round: number): void {
    const { progress } = this;
    const { matchIndex, nextIndex, state } = progress;
    this.#isNewLeaderDue ||= !this.#isSynchronized;
    if (!progress.seemsLost() && state !== "probe") return this.ping(round);
    if (this.#inquiry?.matchIndex !== matchIndex) {
      const id = this.#leadership.followerSet.nextInquiryId();
      this.#inquiry = { id, matchIndex, sentIndex: nextIndex - 1 };
    }
    this.ping(round, this.#inquiry.id);
  }

  ping(round: number, ownInquiry: number = 0): void {
    // A follower sends only the last of several reports, so each ping repeats a check for lost data.
    const inquiry = this.progress.inquiry?.id ?? ownInquiry;
    const { peer } = this.#leadership;
    const index = Math.min(peer.commitIndex, this.progress.matchIndex);
    const committed = index < peer.log.base.index ? LOG_START : peer.zxidAt(index);
    this.progress.commitTold = committed.index;
    peer.outbox.send(this.#to, { type: "ping", epoch: peer.term, committed, round, inquiry });
  }

  /**
   * Whether a report shows that proposals were lost since the stream last started. A slow link
   * delivers many reports of one loss, and only the first may cause a retransmission.
   */
  #revealsLoss({ last, inquiry }: AckEpoch): boolean {
    if (inquiry === 0) return last.index > this.#resumedAfter;
    return inquiry === this.#inquiry?.id && last.index < this.#inquiry.sentIndex;
  }
}
