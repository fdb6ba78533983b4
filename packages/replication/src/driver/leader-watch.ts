import type { Clock } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";

type LeaderListener = (leader: string | undefined, term: number) => void;

/** Notifies listeners when this node learns of a new leader or loses its leader. */
export class LeaderWatch {
  readonly #listeners = new Listeners<Parameters<LeaderListener>>();
  #leader: string | undefined;
  #term = 0;

  onLeader(listener: LeaderListener): () => void {
    return this.#listeners.add(listener);
  }

  /** Resolves with undefined if no other node becomes leader within `timeoutMs`. */
  nextLeaderOtherThan(
    nodeId: string,
    clock: Clock,
    timeoutMs: number,
  ): Promise<string | undefined> {
    return new Promise((resolve) => {
      const unsubscribe = this.onLeader((leader) => {
        if (leader === undefined || leader === nodeId) return;
        unsubscribe();
        timer.cancel();
        resolve(leader);
      });
      const timer = clock.setTimer(timeoutMs, () => {
        unsubscribe();
        resolve(undefined);
      });
    });
  }

  /** Records the current leader and term. Returns whether that is a change of leader. */
  look(leader: string | undefined, term: number): boolean {
    // A new term is no change if there is still no leader.
    const hasChanged = leader !== this.#leader || (leader !== undefined && term !== this.#term);
    this.#leader = leader;
    this.#term = term;
    if (hasChanged) this.#listeners.emit(leader, term);
    return hasChanged;
  }
}
