/**
 * Identifies a write by the writer's incarnation and a counter of its attempts. Marks are unique
 * across nodes and restarts.
 */
export interface Mark {
  readonly incarnation: number;
  /** Starts at 1. */
  readonly sequence: number;
}

/** The state that acceptors store for a key: its value and its recent writers. */
export interface Cell {
  /** Undefined in a tombstone, which stays until the key is garbage-collected. */
  readonly value: Uint8Array | undefined;
  /**
   * The latest write of each of the last `MAX_MARKS` writers, newest first. A writer looks for its
   * own mark here to find out whether its proposal was chosen.
   */
  readonly marks: readonly Mark[];
  /** Ballots up to this round may have garbage-collected the key, and its marks with it. */
  readonly forgotten: number;
}

/**
 * Writers that a cell records. Up to this many nodes can contend for a key without `lost-track`.
 */
export const MAX_MARKS = 8;

/**
 * Returns the cell that results from a write to `before`.
 *
 * @param forgotten The highest round that any acceptor has garbage-collected. Used only if `before`
 *   is undefined.
 */
export function written(
  before: Cell | undefined,
  value: Uint8Array | undefined,
  mark: Mark,
  forgotten: number,
): Cell {
  const marks = [mark];
  for (const each of before?.marks ?? []) {
    if (each.incarnation !== mark.incarnation && marks.length < MAX_MARKS) marks.push(each);
  }
  return { value, marks, forgotten: before?.forgotten ?? forgotten };
}

/** Returns a tombstone for a key that was never written or was garbage-collected. */
export function emptied(forgotten: number): Cell {
  return { value: undefined, marks: [], forgotten };
}
