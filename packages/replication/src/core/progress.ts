/** A message with more bytes of entries is not repeated merely because its reply is overdue. */
export const MAX_REPEATED_BYTES: number = 4 * 1_024;

interface InFlight {
  readonly lastIndex: number;
  readonly bytes: number;
}

/** Limits on the data in flight to one follower. */
export interface FlowLimits {
  /** Maximum unacknowledged append messages. */
  readonly maxInflightMessages: number;
  /** Maximum unacknowledged bytes of entries. */
  readonly maxInflightBytes: number;
}

/** Limits on the bytes of entries that a log retains although a snapshot covers them. */
export interface CatchUpBytes {
  /** Limit on the entries that are always retained. */
  readonly idle: number;
  /** Limit while a responsive follower needs more entries. */
  readonly lagging: number;
}

/**
 * Returns the index up to which a log may be compacted when a snapshot covers `snapshotIndex`. It
 * retains `keepEntries` entries, fewer if they exceed `bytes.idle`, or more if a follower needs the
 * entries after `neededAfter`. `bytesAt` returns undefined for an index that is not in the log.
 */
export function baseBehind(
  snapshotIndex: number,
  keepEntries: number,
  bytes: CatchUpBytes | undefined,
  neededAfter: number,
  bytesAt: (index: number) => number | undefined,
): number {
  if (!bytes) return snapshotIndex - keepEntries;
  let base = snapshotIndex;
  for (let sum = 0; ; base--) {
    const next = bytesAt(base);
    if (next === undefined) return base;
    sum += next;
    const isKept = base > snapshotIndex - keepEntries && sum <= bytes.idle;
    if (!isKept && !(base > neededAfter && sum <= bytes.lagging)) return base;
  }
}

/**
 * A leader's record of one follower (nextIndex and matchIndex in figure 2 of the Raft paper), with
 * flow control. The states are:
 *
 * - `probe`: the last matching index is unknown, so one append is sent at a time.
 * - `replicate`: the logs match, and appends are pipelined up to the limits.
 * - `snapshot`: the needed entries were compacted. Nothing is sent until the transfer finishes.
 *
 * Invariants:
 *
 * - `matchIndex < nextIndex`. The entries between them are in flight, or not known to match.
 * - `matchIndex` decreases only in `forgetMatch` and `resumeAfter`, never on a rejection.
 * - Appends count against the limits only in `replicate`. Each change of state clears them.
 * - Contact affects only liveness. No entry is committed and no read is confirmed because of it.
 */
export class Progress {
  /** The follower's log is known to match the leader's up to this index. 0 if nothing is known. */
  matchIndex = 0;
  /**
   * The first index of the next append. In `probe` it is a guess, which rejections lower. In
   * `replicate` it advances as entries are sent, without waiting for their acknowledgement.
   */
  nextIndex: number;
  state: "probe" | "replicate" | "snapshot" = "probe";
  /** Whether the follower has responded since the last quorum check. */
  active = true;
  /** The value of `active` at that check. */
  #wasActive = false;
  /** Whether it has responded within an election timeout. A quorum check does not clear this. */
  isResponsive = true;
  /** Heartbeats since its last response. Infinity before the first, and while it is suspected. */
  silentHeartbeats: number = Number.POSITIVE_INFINITY;
  /** The unanswered check of the follower's log, and the match index when it was first sent. */
  inquiry: { readonly id: number; readonly matchIndex: number } | undefined;
  /** Whether an inquiry was sent in this heartbeat interval. */
  hasInquired = false;
  /** The highest index that the follower has acknowledged and then lost, or 0. */
  lostUpTo = 0;
  /** The last commit index sent to the follower, capped at the entries it was sent. */
  commitTold = 0;
  /** The last read round to which the follower has replied. */
  readRound = 0;
  /** The lease that it granted with that reply. */
  leaseMs = 0;
  /** In the state `snapshot`, the last index covered by the snapshot being sent. */
  snapshotIndex = 0;
  /** Whether the next probe has to wait, for a reply or for a heartbeat. */
  #probing = false;
  /** Whether the unanswered probe is too large to repeat. */
  #isProbeLarge = false;
  /** `matchIndex` at the last call of `seemsLost`. */
  #matchAtHeartbeat = 0;
  /** `nextIndex` at the last call of `takeExchanged`. */
  #nextAtHeartbeat = 0;
  /** The unacknowledged appends that carry entries, oldest first. */
  #inflight: InFlight[] = [];
  #inflightBytes = 0;
  readonly #limits: FlowLimits;

  constructor(nextIndex: number, limits: FlowLimits) {
    this.nextIndex = nextIndex;
    this.#limits = limits;
  }

  get canSend(): boolean {
    switch (this.state) {
      case "probe":
        return !this.#probing;
      case "replicate":
        return !this.#full;
      case "snapshot":
        return false;
    }
  }

  responded(): void {
    this.active = true;
    this.isResponsive = true;
    this.silentHeartbeats = 0;
  }

  /** The follower needs the entries after this index. Infinity if it has not responded recently. */
  get neededAfter(): number {
    if (!this.active && !this.#wasActive) return Number.POSITIVE_INFINITY;
    if (this.state === "snapshot") return this.snapshotIndex;
    return this.state === "probe" ? this.nextIndex - 1 : this.matchIndex;
  }

  /** Called after a quorum check. The follower is inactive until it responds again. */
  checked(): void {
    this.#wasActive = this.active;
    this.active = false;
  }

  get #full(): boolean {
    const { maxInflightMessages, maxInflightBytes } = this.#limits;
    return this.#inflight.length >= maxInflightMessages || this.#inflightBytes >= maxInflightBytes;
  }

  /** Records that an append ending at `lastIndex` was sent. */
  sent(lastIndex: number, bytes: number): void {
    if (this.state === "probe") {
      this.#probing = true;
      this.#isProbeLarge ||= bytes > MAX_REPEATED_BYTES;
      return;
    }
    this.nextIndex = lastIndex + 1;
    if (bytes === 0) return;
    this.#inflight.push({ lastIndex, bytes });
    this.#inflightBytes += bytes;
  }

  /** Records an acknowledgement up to `index`. Returns false if it is a late or duplicate one. */
  accepted(index: number): boolean {
    this.#probing = false;
    this.#isProbeLarge = false;
    this.#release(index);
    this.nextIndex = Math.max(this.nextIndex, index + 1);
    const grew = index > this.matchIndex;
    if (grew) this.matchIndex = index;
    if (this.state === "probe" && grew) this.#enter("replicate");
    if (this.state === "snapshot" && index >= this.snapshotIndex) this.#enter("replicate");
    return grew;
  }

  /**
   * Records that the follower has no matching entry at `previousIndex`. `possibleMatch` is the last
   * index where the logs may match. Returns false if the rejection is of an earlier append, or
   * contradicts an acknowledgement.
   */
  rejected(previousIndex: number, possibleMatch: number): boolean {
    if (this.state === "snapshot" || previousIndex <= this.matchIndex) return false;
    if (this.state === "replicate") {
      this.probeFrom(this.matchIndex + 1);
      return true;
    }
    if (previousIndex !== this.nextIndex - 1) return false;
    this.probeFrom(Math.min(previousIndex, possibleMatch + 1));
    return true;
  }

  /**
   * Discards what the follower has acknowledged, because it may have lost data since. This is
   * always safe. If the follower still has its log, one probe restores the match index.
   */
  forgetMatch(): void {
    if (this.matchIndex === 0) return;
    if (this.state !== "snapshot") this.probeFrom(this.matchIndex + 1);
    this.matchIndex = 0;
  }

  probeFrom(nextIndex: number): void {
    this.#enter("probe");
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1);
  }

  /** Continues after `index`, for an algorithm whose followers report where their logs end. */
  resumeAfter(index: number): void {
    this.matchIndex = index;
    this.#enter("replicate");
  }

  needSnapshot(lastIndex: number): void {
    this.#enter("snapshot");
    this.snapshotIndex = lastIndex;
  }

  /** Records the result of a snapshot transfer. Probing resumes with the next heartbeat. */
  snapshotEnded(index: number, arrived: boolean): void {
    this.probeFrom(arrived ? index + 1 : this.matchIndex + 1);
    this.#probing = true;
  }

  /**
   * Called at each heartbeat, before `seemsLost`. Returns whether entries were both sent and
   * acknowledged since the last one, which does the work of a heartbeat.
   */
  takeExchanged(): boolean {
    const hasSent = this.nextIndex > this.#nextAtHeartbeat;
    this.#nextAtHeartbeat = this.nextIndex;
    return hasSent && this.matchIndex > this.#matchAtHeartbeat && this.state === "replicate";
  }

  /**
   * Returns whether appends or their replies seem lost, because nothing was acknowledged for a
   * whole heartbeat interval. Call it once per heartbeat, since it also changes state:
   *
   * - It starts the next interval.
   * - After an interval without progress, it allows a small probe to be sent again. A large one may
   *   still be in transit, so it waits for the reply to an empty append instead.
   */
  seemsLost(): boolean {
    const isStalled = this.matchIndex === this.#matchAtHeartbeat;
    this.#matchAtHeartbeat = this.matchIndex;
    if (this.#isProbeLarge) return isStalled;
    if (isStalled) this.#probing = false;
    return isStalled && this.state === "replicate" && this.matchIndex < this.nextIndex - 1;
  }

  #release(upTo: number): void {
    let released = 0;
    while (released < this.#inflight.length && this.#inflight[released]!.lastIndex <= upTo) {
      this.#inflightBytes -= this.#inflight[released]!.bytes;
      released++;
    }
    if (released > 0) this.#inflight.splice(0, released);
  }

  #enter(state: "probe" | "replicate" | "snapshot"): void {
    this.state = state;
    this.#probing = false;
    this.#isProbeLarge = false;
    this.#inflight = [];
    this.#inflightBytes = 0;
    if (state === "replicate") this.nextIndex = this.matchIndex + 1;
  }
}
