import { type Clock, Listeners } from "@quorate/runtime";

type LeaderListener = (leader: string | undefined, term: number) => void;

/** Notices when this node learns of another leader, or of none. */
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

  /** Returns whether the leader or its term is another than the last time. */
  look(leader: string | undefined, term: number): boolean {
    // A new term without a leader is no news to those who knew of none.
    const isNews = leader !== this.#leader || (leader !== undefined && term !== this.#term);
    this.#leader = leader;
    this.#term = term;
    if (isNews) this.#listeners.emit(leader, term);
    return isNews;
  }
}
