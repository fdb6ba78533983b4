/**
 * The interface between the core and the stores.
 *
 * Each administrative operation is a state machine, written as a generator: it yields an effect and
 * is resumed with the effect's result or error. It has no other input, so a run can be replayed
 * from its results. `../executor.ts` performs the effects on real stores, and the explorer in
 * `test/explorer` performs them on a model, in every possible order.
 */
import type { Extent, Key, Ownership } from "./ownership.ts";

/** The metadata of one group, read atomically. */
export interface GroupState {
  readonly records: readonly Ownership[];
  /**
   * The ID of the last record that `admit` added, which is the only way for a range to enter a
   * group. Undefined if the group has never had a range.
   */
  readonly lastAdmission: string | undefined;
  /** This group's vote for the initial group, to which `initialize` assigns all keys. */
  readonly vote: string | undefined;
  /** Whether this group has been nominated as the initial group. */
  readonly isCandidate: boolean;
}

/** A key that a store holds outside all of its ranges. */
export interface StrayKey {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly revision: number;
  readonly isLeased: boolean;
}

/** The result of one phase of copying a range. */
export type CopyResult =
  | { readonly kind: "copied"; readonly keys: number }
  | { readonly kind: "import-gone" }
  | { readonly kind: "target-full" }
  | { readonly kind: "leased"; readonly key: Key };

/**
 * The effects and their results. An effect that uses a store can throw, and its write may then
 * still be applied at any later time.
 */
export interface Effects {
  /** Returns a globally unique ID. */
  newId(): string;
  /** Returns the time in milliseconds. It is only reported, and decides nothing. */
  now(): number;
  /** Waits before a retry, longer for each attempt. */
  backOff(attempt: number): void;
  read(group: string): GroupState;
  /** Counts the user keys in an extent. */
  count(group: string, extent: Extent): number;
  /**
   * Atomically replaces records of one group, if all of `before` exist. Returns the revision, or
   * undefined on a conflict. A write whose response was lost and whose record another process has
   * since replaced also counts as a conflict, so undefined does not prove that nothing was written.
   */
  replace(before: readonly Ownership[], after: readonly Ownership[]): number | undefined;
  /**
   * Adds a record to a group, unless the group has admitted another one since `lastAdmission`. An
   * `importing` record also requires that the group has no keys in the range.
   */
  admit(record: Ownership, lastAdmission: string | undefined): boolean;
  /** Records in `group` that votes for it are about to be collected. */
  nominate(group: string): void;
  /** Stores the name of the initial group unless `group` has one. Returns the stored name. */
  vote(group: string, initial: string): string;
  /** Copies the range and its changes until the target is nearly current. */
  copy(claim: Ownership, claimRevision: number, importing: Ownership): CopyResult;
  /** Copies the remaining changes, up to the revision that froze the range. */
  finishCopy(frozenRevision: number): CopyResult;
  /** Stops watching the source. */
  stopCopy(): void;
  /** Deletes the user keys in an extent, as long as the record `dropped` exists. */
  purge(dropped: Ownership, extent: Extent): void;
  /** Compacts a store and clears its quota alarm. */
  reclaim(group: string): void;
  /** Reads the first page of an extent. Undefined if `lastAdmission` is outdated. */
  readStrays(
    group: string,
    extent: Extent,
    lastAdmission: string | undefined,
  ): readonly StrayKey[] | undefined;
  /** Creates keys at their owners. Returns those that the owners now hold with the same value. */
  insert(keys: readonly StrayKey[]): readonly StrayKey[];
  /** Deletes the keys that are unchanged, unless `lastAdmission` is outdated. Returns how many. */
  deleteStrays(group: string, keys: readonly StrayKey[], lastAdmission: string | undefined): number;
}

export type Effect = {
  readonly [Kind in keyof Effects]: {
    readonly kind: Kind;
    readonly args: Parameters<Effects[Kind]>;
  };
}[keyof Effects];

/** A state machine that yields effects and finally returns a `Result`. */
export type Procedure<Result> = Generator<Effect, Result, unknown>;

/** Yields one effect and returns its result. */
export function* perform<Kind extends keyof Effects>(
  kind: Kind,
  ...args: Parameters<Effects[Kind]>
): Procedure<ReturnType<Effects[Kind]>> {
  return (yield { kind, args } as Effect) as ReturnType<Effects[Kind]>;
}

/** Maximum number of retries after conflicts with other processes. Then `unavailable` is thrown. */
export const MAX_CONFLICTS = 20;
