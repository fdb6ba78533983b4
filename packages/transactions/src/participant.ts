import type { Verdict } from "./core/coordinator.ts";
import { TransactionsError } from "./transactions-error.ts";

/**
 * One participant's part of a transaction. Its work ends with `prepare`, `rollback` or
 * `Decisions.commitWith`.
 */
export interface Branch {
  /**
   * Durably prepares the branch: from now on it survives its connection, this process and a crash
   * of its server, and it can be committed.
   *
   * @throws If it cannot be prepared. The coordinator then rolls it back.
   */
  prepare(): Promise<void>;
  /**
   * Rolls back a branch that is not prepared. Never rejects, because a lost connection has the
   * same effect.
   *
   * @param isBusy A call is still in flight in this branch. Do not wait for it.
   */
  rollback(isBusy?: boolean): Promise<void>;
}

/**
 * Runs `work` in the participant's branch, which is begun on first use.
 *
 * @param isCall Run it in a new branch of its own, as each action does.
 * @throws {TransactionsError} `over`.
 */
export type WithBranch = (<T>(
  work: (branch: Branch) => Promise<T>,
  isCall?: boolean,
) => Promise<T>) & {
  /** Whether the transaction's callback has yet to settle. It can outlast a timeout. */
  readonly isCallbackRunning?: () => boolean;
};

/** A branch that is prepared, and neither committed nor rolled back yet. */
export interface PreparedBranch {
  readonly name: string;
  /** Time since it was prepared, by the clock of its server. */
  readonly ageMs: number;
}

/** A database, service or other resource that takes part in two-phase commit. */
export interface Participant<Handle = unknown> {
  /**
   * Verifies the server's settings and creates missing tables. Called by `start`.
   *
   * @param name The name under which the participant is configured.
   * @throws {TransactionsError} `unsuitable`.
   */
  check(name?: string): Promise<void>;
  /**
   * Begins a branch.
   *
   * @param name Unique, with up to 150 characters. The name of an action's branch ends in a dot
   * and a number.
   * @param isLast Returns whether the branch will commit together with the decision, and so will
   * never be prepared. The result for a branch does not change.
   * @param signal Shared by all branches of the transaction. Aborts when the coordinator has
   * finished or has stopped waiting. Release any connection that the branch still holds then.
   */
  begin(name: string, isLast?: (branch: Branch) => boolean, signal?: AbortSignal): Promise<Branch>;
  /** Creates the object that a transaction's callback uses, such as `t.orders`. */
  handle(use: WithBranch): Handle;
  /**
   * Commits or rolls back a prepared branch. Succeeds if the branch does not exist, because it
   * has then been finished before.
   *
   * @param isOnRecord The verdict can be read again if a crash brings the branch back. False when
   * an operator forces a verdict.
   * @throws If the call must be retried.
   */
  finish(name: string, as: Verdict, isOnRecord?: boolean): Promise<void>;
  /** Lists the prepared branches whose names start with `prefix`. */
  inDoubt(prefix: string): Promise<readonly PreparedBranch[]>;
  /**
   * Returns whether `error` is this participant's report of a serialization failure, a deadlock or
   * a locked row, so that the `retries` option applies. The coordinator also passes each `cause`
   * of an error.
   */
  isConflict?(error: unknown): boolean;
}

/** Participants by name. */
export type Participants = Readonly<Record<string, Participant>>;

/** Causes that are examined. ORMs wrap a driver's error once or twice. */
const MAX_CAUSES = 8;

/** Returns whether `thrown`, or one of its causes, is a conflict that a retry may avoid. */
export function isConflict(thrown: unknown, participants: Participants): boolean {
  let error = thrown;
  for (let depth = 0; depth < MAX_CAUSES && typeof error === "object" && error; depth++) {
    if (error instanceof TransactionsError && error.code === "conflict") return true;
    for (const each of Object.values(participants)) if (each.isConflict?.(error)) return true;
    error = (error as { readonly cause?: unknown }).cause;
  }
  return false;
}

/** Returns whether the branch belongs to an action. */
export function isCall(branch: string): boolean {
  return /\.\d+$/.test(branch);
}
