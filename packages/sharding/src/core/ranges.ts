import { ShardingError } from "../sharding-error.ts";
import { perform, type Procedure } from "./effects.ts";
import { byStart, describeKey, isOwner, type Key, KEY_SPACE, type Ownership } from "./ownership.ts";

/** Maximum number of times that `listRanges` reads the groups to get a consistent list. */
const MAX_LISTINGS = 5;

/** Reads the records of the groups, one after another. The result is not an atomic snapshot. */
export function* readRecords(groups: readonly string[]): Procedure<Ownership[]> {
  const records: Ownership[] = [];
  for (const group of groups) records.push(...(yield* perform("read", group)).records);
  return records;
}

/**
 * Lists the ranges in key order. A range in the middle of a move is listed under its source until
 * the move is decided, and under its target from then on.
 */
export function* listRanges(groups: readonly string[]): Procedure<Ownership[]> {
  for (let attempt = 1; ; attempt++) {
    const records = yield* readRecords(groups);
    const decided = new Set(records.filter(({ state }) => state === "moved").map(({ id }) => id));
    const ranges = records
      .filter((each) => isOwner(each) || (each.state === "importing" && decided.has(each.id)))
      .toSorted(byStart);
    // A range that moves between two of the reads is missed or listed twice.
    const isContiguous = ranges.every(({ start }, at) => start === (ranges[at - 1]?.end ?? ""));
    if ((isContiguous && ranges.at(-1)?.end === "") || attempt === MAX_LISTINGS) return ranges;
  }
}

/** Assigns the whole key space to `group`, unless the key space exists. */
export function* initialize(groups: readonly string[], group: string): Procedure<void> {
  if ((yield* perform("read", group)).lastAdmission !== undefined) return;
  for (const other of groups.filter((name) => name !== group)) {
    if ((yield* perform("read", other)).lastAdmission === undefined) continue;
    // Another process may have initialized `group` and moved a range since the first read.
    if ((yield* perform("read", group)).lastAdmission !== undefined) return;
    throw new ShardingError(
      "invalid-option",
      `cannot initialize ${group}: the key space already exists in ${other}`,
    );
  }
  // Every group must vote for `group`, and votes only once. All processes collect the votes in the
  // same order, so of two that compete, the first to reach a common group gets all the rest.
  for (const voter of groups.toSorted()) {
    const initial = yield* perform("vote", voter, group);
    if (initial === group) continue;
    throw new ShardingError(
      "invalid-option",
      `cannot initialize ${group}: another call has chosen ${initial}; initialize that group instead`,
    );
  }
  const id = yield* perform("newId");
  // A conflict means that another process has just initialized the same group.
  yield* perform("admit", { ...KEY_SPACE, group, state: "serving", id }, undefined);
}

/** Splits a range at a key inside it. Returns false on a conflict. */
export function* split(range: Ownership, at: Key): Procedure<boolean> {
  if (range.start === at) return true;
  const left = { ...range, end: at, id: yield* perform("newId") };
  const right = { ...range, start: at, id: yield* perform("newId") };
  return (yield* perform("replace", [range], [left, right])) !== undefined;
}

/** Joins a range to the one before it. Returns false on a conflict. */
export function* merge(right: Ownership): Procedure<boolean> {
  const { records } = yield* perform("read", right.group);
  if (!records.some(({ id, state }) => id === right.id && state === "serving")) return false;
  const left = records.find((record) => isOwner(record) && record.end === right.start);
  if (!left) {
    throw new ShardingError(
      "cross-shard",
      `cannot merge at ${describeKey(right.start)}: the preceding range is not in ${right.group}; move one of the two first`,
    );
  }
  if (left.state === "frozen") return false;
  const joined = { ...left, end: right.end, id: yield* perform("newId") };
  return (yield* perform("replace", [left, right], [joined])) !== undefined;
}
