import { types } from "node:util";
import { ReplicationError } from "../replication-error.ts";
import { NO_EFFECT } from "./state/effect.ts";
import { QueryScope } from "./state/query-scope.ts";
import { type Hashes, Transaction, UNCHANGED } from "./state/transaction.ts";
import { isObject } from "./state/value-kind.ts";
import type { EmittedEvent } from "./topics/emitted-events.ts";

/** How a call ended on this replica. `value` is the action's result, or whatever it threw. */
export interface CallResult extends Hashes {
  readonly threw: boolean;
  readonly value: unknown;
  /** Whether its changes were undone. A result that cannot be copied also counts as thrown. */
  readonly isRolledBack?: true;
  /**
   * Whether the action may have returned a whole Map or Set of the state by accident, as the result
   * of `set` or `add`. Copying it is expensive, so this can cause a warning.
   */
  readonly mayBeResultOfWrite?: true;
  /** The events that the action has emitted, unless it was rolled back. */
  readonly events?: readonly EmittedEvent[];
}

let isActionRunning = false;

/** Throws inside an action, where every replica would make the call, and again at each replay. */
export function requireOutsideAction(name: string): void {
  if (!isActionRunning) return;
  throw new ReplicationError(
    "invalid-option",
    `an action cannot call actions.${name}(), because every replica would make that call; ` +
      "move the shared code to a plain function that takes the state",
  );
}

/**
 * Runs an action, and commits its changes unless it throws. Without `wantsResult`,
 * the replica does not pay for copying the result.
 */
export function runAction(
  state: object,
  action: (view: object) => unknown,
  wantsResult: boolean,
  onTouch?: (object: object) => void,
): CallResult {
  const transaction = new Transaction(state, onTouch);
  let result: CallResult;
  isActionRunning = true;
  try {
    const returned = requireSynchronous(action(transaction.root), "an action");
    const { digest, effect } = transaction.commit();
    result = { threw: false, value: returned, digest, effect };
  } catch (error) {
    const value = wantsResult ? detachThrown(transaction, error) : undefined;
    transaction.rollback();
    return { threw: true, value, digest: UNCHANGED, effect: NO_EFFECT, isRolledBack: true };
  } finally {
    isActionRunning = false;
  }
  if (!wantsResult) return result;
  try {
    const { value, digest, effect } = result;
    const copied = { threw: false, value: transaction.detach(value), digest, effect };
    return transaction.mayBeResultOfWrite(value) ? { ...copied, mayBeResultOfWrite: true } : copied;
  } catch (cause) {
    const message = "the action was applied, but its result could not be copied";
    const error = new ReplicationError("outcome-unknown", message, { cause });
    return { ...result, threw: true, value: error };
  }
}

/** Runs a query, returns a copy of its result, and discards any change that it made. */
export function runQuery<Result>(state: object, query: (view: object) => Result): Result {
  const scope = new QueryScope();
  try {
    return scope.detach(requireSynchronous(query(scope.expose(state) as object), "a query"));
  } catch (error) {
    throw detachThrown(scope, error);
  } finally {
    scope.close();
  }
}

/**
 * An error keeps its identity, and the parts of the state that it carries are replaced by copies.
 */
function detachThrown(scope: Transaction | QueryScope, thrown: unknown): unknown {
  try {
    if (!types.isNativeError(thrown)) return scope.detach(thrown);
    for (const key of Object.getOwnPropertyNames(thrown)) {
      const value: unknown = Reflect.get(thrown, key);
      if (isObject(value)) Reflect.set(thrown, key, scope.detach(value));
    }
  } catch {
    // A getter threw. The caller still receives the original error.
  }
  return thrown;
}

export function requireSynchronous<Result>(result: Result, subject: string): Result {
  if (!isObject(result) || typeof Reflect.get(result, "then") !== "function") return result;
  // The async function will reject when it resumes and touches the state. Ignore that, because the
  // error below reports the cause.
  const ignore = (): void => {};
  Promise.resolve(result).then(ignore, ignore);
  throw new ReplicationError("invalid-option", `${subject} must not be async or return a promise`);
}
