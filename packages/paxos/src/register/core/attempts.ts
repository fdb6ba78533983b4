import { type Cell, type Mark, MAX_MARKS } from "./cell.ts";

/** A write that was proposed and may have been chosen. */
interface Attempt<R> {
  /** The sequence number of the mark in the proposed cell. */
  readonly sequence: number;
  readonly results: R;
}

/**
 * The fate of earlier attempts, derived from the cell that the next ballot must build on:
 *
 * - `none`: the cell includes none of them. Once this ballot is chosen, none of them can be.
 * - `applied`: the cell derives from this attempt.
 * - `lost-track`: the fate is unknown, because too many other nodes have written since or the key
 *   was garbage-collected.
 */
export type Trace<R> =
  | { readonly kind: "none" }
  | { readonly kind: "applied"; readonly results: R }
  | { readonly kind: "lost-track" };

const NONE = { kind: "none" } as const;
const LOST_TRACK = { kind: "lost-track" } as const;

/**
 * Tracks one node's attempts to write one batch of operations to one key. A preempted proposal may
 * have been accepted by some acceptors and then completed by another proposer. Retrying blindly
 * could apply it twice, and aborting would leave its outcome unknown.
 */
export class Attempts<R> {
  readonly #incarnation: number;
  #base: readonly Mark[] = [];
  #firstRound = 0;
  readonly #made: Attempt<R>[] = [];

  constructor(incarnation: number) {
    this.#incarnation = incarnation;
  }

  get isEmpty(): boolean {
    return this.#made.length === 0;
  }

  /** Records a write with mark `sequence` that was derived from `base` and proposed in `round`. */
  add(base: Cell | undefined, round: number, sequence: number, results: R): void {
    if (this.isEmpty) {
      this.#base = base?.marks ?? [];
      this.#firstRound = round;
    }
    this.#made.push({ sequence, results });
  }

  /**
   * @param forgotten The highest round that any acceptor of the phase-1 quorum has
   *   garbage-collected.
   */
  trace(cell: Cell | undefined, forgotten: number): Trace<R> {
    if (this.isEmpty) return NONE;
    const own = cell?.marks.find(({ incarnation }) => incarnation === this.#incarnation);
    const applied = this.#made.find(({ sequence }) => sequence === own?.sequence);
    if (applied) return { kind: "applied", results: applied.results };
    // Garbage collection erases a key's marks, including those of earlier attempts.
    if ((cell?.forgotten ?? forgotten) >= this.#firstRound) return LOST_TRACK;
    return cell && this.#isFull(cell.marks) ? LOST_TRACK : NONE;
  }

  /** Whether enough nodes have written since the first attempt to evict its mark. */
  #isFull(marks: readonly Mark[]): boolean {
    if (marks.length < MAX_MARKS) return false;
    return !marks.some((mark) =>
      this.#base.some(
        ({ incarnation, sequence }) =>
          incarnation === mark.incarnation && sequence === mark.sequence,
      ),
    );
  }
}
