import { type FlowLimits, Progress } from "@quorate/replication/internal";
import type { StorageIdentity } from "./configuration.ts";

/** A leader's view of one other node. */
export class Peer {
  progress: Progress;
  /** The identity of the node's data. Undefined until the node responds in this ballot. */
  storageIdentity: StorageIdentity | undefined;
  /** The highest decided slot that the node has reported, unless it has reported a gap since. */
  decided = 0;
  readonly #limits: FlowLimits;

  constructor(nextIndex: number, limits: FlowLimits) {
    this.#limits = limits;
    this.progress = new Progress(nextIndex, limits);
  }

  /**
   * Records a response. A new storage ID means that the node was wiped, so its progress is reset.
   */
  responded(identity: StorageIdentity): void {
    if (this.storageIdentity && this.storageIdentity.storageId !== identity.storageId) {
      this.progress = new Progress(1, this.#limits);
      this.decided = 0;
    }
    this.storageIdentity = identity;
    this.progress.responded();
  }

  /**
   * Whether the node has replied to this heartbeat round, or a later one, with its current data.
   */
  hasResponded(round: number): boolean {
    return this.progress.readRound >= round;
  }

  /** Whether the node is known to have every slot up to `slot`. */
  isUpTo(slot: number): boolean {
    return this.decided >= slot || this.progress.matchIndex >= slot;
  }

  /** Records the node's last decided slot, and continues replication from there if that helps. */
  updateDecided(decided: number): void {
    this.decided = Math.max(this.decided, decided);
    const { progress } = this;
    const isUnknown = progress.state === "probe" && progress.matchIndex === 0;
    const isAhead = progress.nextIndex <= decided; // This also cancels a pending snapshot.
    const isBehind = isUnknown && decided + 1 < progress.nextIndex;
    if (isAhead || isBehind) progress.probeFrom(decided + 1);
  }
}
