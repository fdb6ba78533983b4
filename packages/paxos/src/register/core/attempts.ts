import { type Cell, type Mark, MAX_MARKS } from "./cell.ts";

/** A write that was proposed and may have been chosen. */
interface Attempt<R> {
  /** The sequence number of the mark in the proposed cell. */
  readonly sequence: number;
  readonly results: R;
}

/**
 * The outcome of the earlier attempts, according to the cell that phase 1 of a new ballot has
 * found:
 *
 * - `none`: the cell includes none of them, so the batch can be applied to it. Once the new
 *   ballot's proposal is chosen, no earlier attempt can be.
 * - `applied`: the cell is the one that an attempt proposed, or derives from it. The batch must not
 *   be applied again, and `results` are those of that attempt.
 * - `lost-track`: the outcome is unknown. An attempt's mark may have been evicted by other writers,
 *   or erased when the key was garbage-collected.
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
 *
 * So each attempt puts a unique mark in the cell that it proposes, and later writes carry that mark
 * along (see `Cell.marks`). Before a retry, `trace` looks for it. A mark that is present proves
 * that the cell includes the attempt. A missing mark proves the opposite only if nothing can have
 * removed it.
 */
export class Attempts<R> {
  readonly #incarnation: number;
  /** The marks of the cell on which the first attempt was built. */
  #baseMarks: readonly Mark[] = [];
  #firstRound = 0;
  readonly #attempts: Attempt<R>[] = [];

  constructor(incarnation: number) {
    this.#incarnation = incarnation;
  }

  get isEmpty(): boolean {
    return this.#attempts.length === 0;
  }

  /** Records a write with mark `sequence` that was derived from `base` and proposed in `round`. */
  add(base: Cell | undefined, round: number, sequence: number, results: R): void {
    if (this.isEmpty) {
      this.#baseMarks = base?.marks ?? [];
      this.#firstRound = round;
    }
    this.#attempts.push({ sequence, results });
  }

  /**
   * @param cell The cell with the highest ballot that the phase-1 quorum has accepted, if any.
   * @param forgotten The highest round that any acceptor of that quorum has garbage-collected.
   */
  trace(cell: Cell | undefined, forgotten: number): Trace<R> {
    if (this.isEmpty) return NONE;
    const own = cell?.marks.find(({ incarnation }) => incarnation === this.#incarnation);
    const applied = this.#attempts.find(({ sequence }) => sequence === own?.sequence);
    if (applied) return { kind: "applied", results: applied.results };
    // Garbage collection erases a key's marks. It can have erased an attempt's mark only if its
    // round was no earlier than that of the first attempt.
    if ((cell?.forgotten ?? forgotten) >= this.#firstRound) return LOST_TRACK;
    return cell && this.#mayHaveEvictedOwnMark(cell.marks) ? LOST_TRACK : NONE;
  }

  /**
   * Marks are evicted only from a full list, oldest first. Every attempt is newer than all of
   * `#baseMarks`, so while one of those remains, no attempt's mark can have been evicted.
   */
  #mayHaveEvictedOwnMark(marks: readonly Mark[]): boolean {
    if (marks.length < MAX_MARKS) return false;
    return !marks.some((mark) =>
      this.#baseMarks.some(
        ({ incarnation, sequence }) =>
          incarnation === mark.incarnation && sequence === mark.sequence,
      ),
    );
  }
}
