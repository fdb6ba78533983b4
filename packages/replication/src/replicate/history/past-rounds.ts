import type { Round } from "../entries/entry.ts";
import { type AppliedAction, AppliedRound, type TimerArguments } from "./action-history.ts";

/** A round from the stored history. */
export interface PastRound {
  readonly index: number;
  readonly round: Round;
  readonly fired: readonly TimerArguments[] | undefined;
}

/**
 * Reads some of the rounds after a log index, for a listener that has fallen behind. Resolves to
 * undefined if they are not stored, or if the state was replaced next. Never rejects.
 */
export type PastRounds = (
  index: number,
) => Promise<{ readonly rounds: readonly PastRound[]; readonly upTo: number } | undefined>;

export function actionsIn(rounds: readonly PastRound[]): AppliedAction[] {
  return rounds.flatMap(({ index, round, fired }) => {
    const applied = new AppliedRound(index);
    for (const [at, batch] of round.batches.entries()) applied.add(batch, fired?.[at] ?? new Map());
    return applied.items;
  });
}
