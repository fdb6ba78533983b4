import type { Procedure } from "./effects.ts";
import { isOwner, type Ownership } from "./ownership.ts";
import { readRecords } from "./ranges.ts";
import { abortMove, activate, discard, supersedes } from "./recovery.ts";

/**
 * Completes the decided moves and deletes the leftovers that are proven obsolete. A leftover is a
 * `moved`, `importing` or `dropped` record with its keys, and a witness is a record that may prove
 * it obsolete. A group that fails is skipped, and its error is thrown at the end.
 *
 * @param abortMoves Whether to abort undecided moves.
 * @returns The leftovers that were kept.
 */
export function* tidy(groups: readonly string[], abortMoves: boolean): Procedure<Ownership[]> {
  const failures = new Map<string, unknown>();
  function* unlessFailed(group: string, step: Procedure<unknown>): Procedure<void> {
    try {
      if (!failures.has(group)) yield* step;
    } catch (error) {
      failures.set(group, error);
    }
  }
  function* collect(into: Ownership[], source: Procedure<readonly Ownership[]>): Procedure<void> {
    into.push(...(yield* source));
  }

  const records: Ownership[] = [];
  for (const group of groups) yield* unlessFailed(group, collect(records, readRecords([group])));
  for (const record of records) {
    const { state, group, to = "" } = record;
    if (state === "moved" && groups.includes(to)) yield* unlessFailed(to, activate(record));
    if (state === "frozen" && abortMoves) yield* unlessFailed(group, abortMove(record));
  }
  const leftovers = records.filter((record) => !isOwner(record));
  // A witness counts only if it was read after the leftover, so the groups are read again.
  const witnesses: Ownership[] = [];
  for (const group of leftovers.length > 0 ? groups : []) {
    yield* unlessFailed(group, collect(witnesses, readRecords([group])));
  }
  const kept: Ownership[] = [];
  for (const leftover of leftovers) {
    yield* unlessFailed(leftover.group, collect(kept, settle(leftover, witnesses, abortMoves)));
  }
  for (const error of failures.values()) throw error;
  return kept;
}

/** Removes one leftover if that is safe. Returns it in an array if it is kept. */
export function* settle(
  leftover: Ownership,
  witnesses: readonly Ownership[],
  abortMoves: boolean,
): Procedure<Ownership[]> {
  // Evidence: another group owns the range. A missing source or target proves nothing, because
  // this process may not know every group.
  let evidence =
    leftover.state === "dropped" ? leftover : witnesses.find((each) => supersedes(each, leftover));
  if (!evidence && leftover.state === "importing") {
    const source = witnesses.find(
      ({ id, group }) => id === leftover.id && group !== leftover.group,
    );
    if (source?.state === "moved") return (yield* activate(source)) ? [] : [leftover];
    if (source && isOwner(source) && abortMoves) evidence = yield* abortMove(source);
  }
  if (!evidence) return [leftover];
  yield* discard(leftover, evidence);
  return [];
}
