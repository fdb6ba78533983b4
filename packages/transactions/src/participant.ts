import type { Verdict } from "./core/coordinator.ts";

/** A part of a transaction at one participant. It ends with `prepare`, `rollback` or `Decisions.commitWith`. */
export interface Branch {
  /**
   * Promises that it can be committed, durably: from now on it outlives its connection and this process.
   *
   * @throws whatever is in the way; then it is, or will be, rolled back
   */
  prepare(): Promise<void>;
  /**
   * Undoes what was not prepared. Never rejects: a connection that is gone has done the same.
   *
   * @param isBusy something is under way in it, and is not waited for
   */
  rollback(isBusy?: boolean): Promise<void>;
}

/**
 * Lets the branch of a participant do something, and begins it if this is the first.
 *
 * @param isCall in a branch of its own
 * @throws {TransactionsError} `over`.
 */
export type Use = <T>(work: (branch: Branch) => Promise<T>, isCall?: boolean) => Promise<T>;

/** A promise that was not resolved yet. */
export interface PreparedBranch {
  readonly name: string;
  /** Since it was prepared, by the clock of its server. */
  readonly ageMs: number;
}

/** A database, or anything else that can promise to commit. */
export interface Participant<Handle = unknown> {
  /** @throws {TransactionsError} `unsuitable`. */
  check(): Promise<void>;
  /**
   * @param name of up to 150 characters, which nobody has used; `isCall` tells what kind of branch it is
   * @param isLast whether a branch will end with `Decisions.commitWith`, and so has no promise to get ready for. Not
   *   asked, it does not. Its answer stays.
   */
  begin(name: string, isLast?: (branch: Branch) => boolean): Promise<Branch>;
  /** What the work of a transaction is given. @param use with branches that `begin` made */
  handle(use: Use): Handle;
  /**
   * Ends a prepared branch; one that is not there has ended before.
   *
   * @param isOnRecord the verdict can be read again, if a crash should bring the branch back: not so when it is forced
   * @throws when it is to be tried again.
   */
  finish(name: string, as: Verdict, isOnRecord?: boolean): Promise<void>;
  /** Those that are prepared, and whose names begin so. */
  inDoubt(prefix: string): Promise<readonly PreparedBranch[]>;
}

/**
 * Whether a branch of this name was begun by a call: then a number ends it, behind a dot.
 *
 * @internal
 */
export function isCall(branch: string): boolean {
  return /\.\d+$/.test(branch);
}
