/**
 * A ballot number. Ballots are unique (B1 of "The Part-Time Parliament"): they differ in `node`
 * between nodes, in `incarnation` across restarts, and in `round` within one incarnation.
 */
export interface Ballot {
  /** Starts at 1. */
  readonly round: number;
  /** The node that started the ballot. */
  readonly node: string;
  /** The incarnation of that node; see `Identity`. */
  readonly incarnation: number;
}

/** Lower than every real ballot: −∞ in "The Part-Time Parliament". */
export const NO_BALLOT: Ballot = { round: 0, node: "", incarnation: 0 };

/** Returns a negative number if `a` is lower, 0 if both are equal, and a positive one otherwise. */
export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.round !== b.round) return a.round - b.round;
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  return a.incarnation - b.incarnation;
}

export function isSameBallot(a: Ballot, b: Ballot): boolean {
  return a.round === b.round && a.node === b.node && a.incarnation === b.incarnation;
}

export function higherBallot(a: Ballot, b: Ballot): Ballot {
  return compareBallots(a, b) >= 0 ? a : b;
}

/** Formats a ballot for display, such as `7.ada`. The incarnation is omitted. */
export function formatBallot({ round, node }: Ballot): string {
  return round === 0 ? "none" : `${round}.${node}`;
}
