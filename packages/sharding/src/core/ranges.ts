import { ShardingError } from "../sharding-error.ts";
import { type GroupState, perform, type Procedure } from "./effects.ts";
import {
  byStart,
  describeKey,
  gapsIn,
  isOwner,
  type Key,
  KEY_SPACE,
  type Ownership,
} from "./ownership.ts";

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
 *
 * @throws {ShardingError} `unavailable` if some keys have no owner, or several.
 */
export function* listRanges(groups: readonly string[]): Procedure<Ownership[]> {
  for (let attempt = 1; ; attempt++) {
    const states: GroupState[] = [];
    for (const group of groups) states.push(yield* perform("read", group));
    if (states.every(isBlank)) return [];
    const records = states.flatMap((state) => state.records);
    const decided = new Set(records.filter(({ state }) => state === "moved").map(({ id }) => id));
    const ranges = records
      .filter((each) => isOwner(each) || (each.state === "importing" && decided.has(each.id)))
      .toSorted(byStart);
    // A range that moves between two of the reads is missed or listed twice.
    const isContiguous = ranges.every(({ start }, at) => start === (ranges[at - 1]?.end ?? ""));
    if (isContiguous && ranges.at(-1)?.end === "") return ranges;
    if (attempt === MAX_LISTINGS) throw notCovered(ranges);
    yield* perform("backOff", attempt);
  }
}

/** Whether a group shows no sign of the key space. It is new, or it has lost its data. */
function isBlank({ records, lastAdmission, vote }: GroupState): boolean {
  return records.length === 0 && lastAdmission === undefined && vote === undefined;
}

function notCovered(ranges: readonly Ownership[]): ShardingError {
  const [gap] = gapsIn(KEY_SPACE, ranges);
  const message = gap
    ? `no group owns the keys from ${describeKey(gap.start)} to ${gap.end === "" ? "the end" : describeKey(gap.end)}; check that every group is configured and that no store has lost its data`
    : "several groups own the same keys; check that each group name refers to a different store";
  return new ShardingError("unavailable", message);
}

/** Throws if `group` is blank while some keys have no owner, because it may have lost them. */
export function* requireNotLost(groups: readonly string[], group: string): Procedure<void> {
  if (isBlank(yield* perform("read", group))) yield* listRanges(groups);
}

/** Assigns the whole key space to `group`, unless the key space exists. */
export function* initialize(groups: readonly string[], group: string): Procedure<void> {
  if ((yield* perform("read", group)).lastAdmission !== undefined) return;
  for (const other of groups.filter((name) => name !== group)) {
    const { lastAdmission, vote } = yield* perform("read", other);
    if (lastAdmission === undefined && vote !== group) continue;
    // Another process may have nominated or initialized `group` since the first read.
    const own = yield* perform("read", group);
    if (own.lastAdmission !== undefined) return;
    // A group is nominated before it gets a vote, so only a loss of data explains a vote alone.
    if (lastAdmission === undefined && (own.isCandidate || own.vote === group)) continue;
    const reason =
      vote === group
        ? `${other} shows that it was initialized before, so it has lost its data; restore it from a backup`
        : `the key space already exists in ${other}`;
    throw new ShardingError("invalid-option", `cannot initialize ${group}: ${reason}`);
  }
  yield* perform("nominate", group);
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
