/** Applies the changes that users request to a set in memory. */
import { systemClock } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { type StoredSet, updateSet } from "./core/stored-set.ts";
import { LeaderlessError, validate } from "./leaderless-error.ts";

/** The elements of a set by their unique IDs, in the order in which they were added. */
export type Elements<T> = ReadonlyMap<string, T>;

/** The elements to add to a set and to remove from it. */
export interface SetChange<T> {
  readonly add?: readonly T[];
  /**
   * IDs of the elements to remove.
   *
   * They are the keys of the set's elements. An ID that is no longer in the set is ignored.
   */
  readonly remove?: readonly string[];
}

/** A validated change, in which every added element has an ID. */
export interface Edit<T> {
  readonly added: StoredSet<T>["elements"];
  readonly removed: readonly string[];
}

const IDS = is.arrayOf({ ...is.string, expected: "the ID of an element" });
const ITERABLE = is.iterable("an array");
const CHANGE_RULES: OptionRules<SetChange<unknown>> = {
  add: is.arrayOf(is.anything),
  remove: ITERABLE,
};

/**
 * Validates a change of `elements`.
 *
 * @param ids IDs of the added elements, which this function extends as needed. All attempts of one
 * update share the array, so nothing is added twice.
 */
export function editOf<T>(requested: SetChange<T>, elements: Elements<T>, ids: string[]): Edit<T> {
  validate.argument("the result of change", requested, is.options(CHANGE_RULES));
  const { add = [], remove = [] } = requested;
  // An earlier attempt may have stored more elements than this one adds, so the surplus IDs are
  // removed. `undefined`, from a caller's lookup that found no ID, is ignored.
  const removed = [...remove, ...ids.slice(add.length)].filter((id) => id !== undefined);
  validate.argument("remove", removed, IDS);
  // An absent ID is no mistake, because another client may have removed its element.
  const absent = new Set<unknown>(removed.filter((id) => !elements.has(id)));
  for (const element of absent.size > 0 ? elements.values() : []) {
    if (!absent.has(element)) continue;
    throw new LeaderlessError(
      "invalid-option",
      `remove takes IDs, but ${describeValue(element)} is an element; pass its key in the map of elements`,
    );
  }
  // An element that cannot be serialized must fail its own update, and not the whole batch.
  JSON.stringify(add);
  return { added: add.map((element, at) => [(ids[at] ??= timeOrderedId()), element]), removed };
}

/** Applies several edits as one update. */
export function applyEdits<T>(set: StoredSet<T>, edits: readonly Edit<T>[]): StoredSet<T> {
  const added = edits.flatMap((edit) => edit.added);
  const removed = edits.flatMap((edit) => edit.removed);
  return updateSet(set, added, removed, systemClock.wallTime());
}
