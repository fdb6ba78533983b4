import { ShardingError } from "../sharding-error.ts";
import { MAX_CONFLICTS, perform, type Procedure } from "./effects.ts";
import { moveRange } from "./move.ts";
import { describeKey, isOwner, type Ownership } from "./ownership.ts";
import { readRecords } from "./ranges.ts";
import { activate } from "./recovery.ts";
import { settle, tidy } from "./tidy.ts";

/**
 * Moves every range of `group` to the other groups, and completes or aborts every move from or to
 * it. Returns only after one atomic read shows that the group has no record in any state.
 *
 * A group has one record per range. A record that does not own its range (`moved`, `importing` or
 * `dropped`) is a leftover of a move. Each round removes the leftovers or, if there are none, moves
 * one range.
 */
export function* drain(groups: readonly string[], group: string): Procedure<void> {
  const targets = new Set(groups.filter((name) => name !== group));
  const sizes = new Map<string, number>();
  let { records } = yield* perform("read", group);
  // Other processes may keep adding ranges, for example by draining in the opposite direction.
  const maxRounds = 2 * records.length + MAX_CONFLICTS;
  for (let round = 0, conflicts = 0; records.length > 0; round++) {
    if (round === maxRounds || conflicts > MAX_CONFLICTS) throw notDrained(group, records);
    const isProgress = records.every(isOwner)
      ? yield* moveLargest(groups, group, targets, sizes)
      : yield* settleLeftovers(groups, records);
    conflicts = isProgress ? 0 : conflicts + 1;
    if (!isProgress) yield* perform("backOff", conflicts);
    ({ records } = yield* perform("read", group));
  }
}

/** Completes or aborts the moves of the leftovers among `records`. Returns whether all are gone. */
function* settleLeftovers(
  groups: readonly string[],
  records: readonly Ownership[],
): Procedure<boolean> {
  const leftovers = records.filter((record) => !isOwner(record));
  for (const leftover of leftovers) {
    // The move is decided, but its target may not be serving the range yet.
    if (leftover.state === "moved" && groups.includes(leftover.to ?? "")) yield* activate(leftover);
  }
  // A leftover may be deleted once a record that was read after it, a witness, shows that another
  // group owns the range. `settle` returns the leftover if it must be kept.
  const witnesses = yield* readRecords(groups);
  let kept = 0;
  for (const leftover of leftovers) kept += (yield* settle(leftover, witnesses, true)).length;
  // The new owner may have decided another move that was then interrupted. No group owns the range,
  // and so there is no witness, until `tidy` completes that move.
  if (kept > 0) yield* tidy(groups, false);
  return kept === 0;
}

/**
 * Moves the largest range of `group` to the target with the fewest keys. A full target is removed
 * from `targets`. Returns false on a conflict.
 *
 * @param sizes Cache of the number of keys per extent, so that each range is counted once.
 */
function* moveLargest(
  groups: readonly string[],
  group: string,
  targets: Set<string>,
  sizes: Map<string, number>,
): Procedure<boolean> {
  const totals = new Map<string, number>();
  let largest: { range: Ownership; keys: number } | undefined;
  for (const range of (yield* readRecords(groups)).filter(isOwner)) {
    const extent = JSON.stringify([range.start, range.end]);
    const keys = sizes.get(extent) ?? (yield* perform("count", range.group, range));
    sizes.set(extent, keys);
    totals.set(range.group, (totals.get(range.group) ?? 0) + keys);
    if (range.group === group && keys > (largest?.keys ?? -1)) largest = { range, keys };
  }
  const [to] = [...targets].toSorted((a, b) => (totals.get(a) ?? 0) - (totals.get(b) ?? 0));
  if (!largest || to === undefined) return false;
  try {
    return (yield* moveRange(groups, largest.range, to)).kind === "moved";
  } catch (error) {
    const isFull = error instanceof ShardingError && error.code === "no-space";
    if (!isFull || targets.size === 1) throw error;
    targets.delete(to);
    return false;
  }
}

function notDrained(group: string, records: readonly Ownership[]): ShardingError {
  const examples = records
    .slice(0, 3)
    .map(({ state, start }) => `${state} at ${describeKey(start)}`);
  return new ShardingError(
    "unavailable",
    `${group} is not drained and must keep running: it still has ranges (${examples.join(", ")}); check that every group is configured and that no other process moves ranges`,
  );
}
