import type { Tracked } from "./follower-set.ts";
import { Handover, type Heir, type Successor } from "./handover.ts";

/** Returns how much of the log a follower has, or undefined if it may not lead. */
type Reached<F> = (node: string, follower: F) => number | undefined;

/** Chooses a leader's successor among its followers, and decides when to notify it. */
export class Transfer<F extends Tracked = Tracked> {
  readonly #followers: ReadonlyMap<string, F>;
  readonly #reached: Reached<F>;
  readonly #handover = new Handover();
  /** Whether the caller left the choice of the successor open. */
  #mayChooseAgain = false;
  #notified: Successor | undefined;

  constructor(followers: ReadonlyMap<string, F>, reached: Reached<F>) {
    this.#followers = followers;
    this.#reached = reached;
  }

  /** Set during a transfer, when the leader accepts no proposals. */
  get successor(): Successor | undefined {
    return this.#handover.successor;
  }

  /** Same as `Handover.begin`. */
  begin(to: string | undefined, isUrgent: boolean, timeoutMs: number): boolean {
    if (!this.#handover.begin(this.#heirs, to, isUrgent, timeoutMs)) return false;
    this.#mayChooseAgain = to === undefined;
    return true;
  }

  tick(elapsedMs: number): void {
    this.#handover.tick(elapsedMs);
    if (this.successor && this.#mayChooseAgain) this.#handover.replaceInactive(this.#heirs);
  }

  /**
   * Returns the successor, once, when it should campaign. Unless the transfer is urgent, it must
   * have the whole log, and that must be committed, so that every proposal has a definite outcome.
   */
  takeDue(commitIndex: number, lastIndex: number): string | undefined {
    const { successor } = this;
    if (!successor || successor === this.#notified) return undefined;
    const reached = this.#heirs.find(({ id }) => id === successor.id)?.reached ?? -1;
    if (!successor.isUrgent && Math.min(commitIndex, reached) < lastIndex) return undefined;
    this.#notified = successor;
    return successor.id;
  }

  /**
   * The possible successors, ordered by their last response, latest first. A crashed voter stays responsive for an
   * election timeout, so one that has missed more heartbeats than its peers is inactive too.
   * A difference of one means nothing, because that reply may be in flight.
   */
  get #heirs(): Heir[] {
    const voters = [...this.#followers].flatMap(([id, follower]) => {
      const reached = this.#reached(id, follower);
      const { isResponsive, silentHeartbeats } = follower.progress;
      return reached === undefined ? [] : [{ id, reached, isResponsive, silentHeartbeats }];
    });
    voters.sort((a, b) => a.silentHeartbeats - b.silentHeartbeats);
    const fewest = voters.find(({ isResponsive }) => isResponsive)?.silentHeartbeats ?? 0;
    return voters.map(({ id, reached, isResponsive, silentHeartbeats }) => {
      const active = isResponsive && silentHeartbeats <= fewest + 1;
      return { id, reached, active };
    });
  }
}
