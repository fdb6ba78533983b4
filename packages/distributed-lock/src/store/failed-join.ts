import { StoreError } from "./store-error.ts";

/** A transaction has at most 128 operations by default, and each place needs four. */
export const MAX_PLACES_PER_TRANSACTION = 32;

/** The state of one place, read by a transaction whose condition of an empty queue failed. */
export interface PlaceState {
  /** The place's own entry, if an earlier copy of the request created it. */
  readonly own: object | undefined;
  readonly isLeft: boolean;
  /** Whether the queue has a contender with a blocking role, and no undecided try. */
  readonly isTaken: boolean;
}

/** Concludes `joinIfFree` on a store whose transactions can only test that a range is empty. */
export function judgeFailedJoin(
  states: readonly PlaceState[],
  totalPermits: number,
): "joined" | "busy" | "undecided" | "refused" {
  if (states.some(({ isLeft }) => isLeft)) return "refused";
  if (states.every(({ own }) => own)) return "joined";
  if (states.some(({ own }) => own)) {
    throw new StoreError("unreachable", "a lock was revoked while its request was being resent");
  }
  return totalPermits === 1 && states.some(({ isTaken }) => isTaken) ? "busy" : "undecided";
}
