import { ReplicationError } from "../../replication-error.ts";
import { QueryScope } from "./query-scope.ts";
import type { Size } from "./state-size.ts";
import type { Transaction } from "./transaction.ts";
import { isObject } from "./value-kind.ts";
import type { WriteOutput } from "./write-encoder.ts";

/** How an action ended. One that threw has changed nothing. */
export interface ActionResult {
  readonly threw: boolean;
  /** The thrown value, or the result of `keepResult`. */
  readonly value: unknown;
  readonly hasWrites: boolean;
}

let isActionRunning = false;

/** Throws inside an action, which would make the call again each time that it runs. */
export function requireOutsideAction(name: string): void {
  if (!isActionRunning) return;
  throw new ReplicationError(
    "invalid-option",
    `an action cannot call actions.${name}(), because it may run more than once; ` +
      "move the shared code to a plain function that takes the state",
  );
}

/** Call it after an interruption, which skips `finally` blocks. Returns whether one was running. */
export function forgetRunningAction(): boolean {
  const wasRunning = isActionRunning;
  isActionRunning = false;
  return wasRunning;
}

/**
 * Runs an action, and commits its changes unless it throws.
 *
 * @param keepResult Receives a copy of the result, and can throw to roll the action back. Without
 * it, the result is not copied.
 * @param admit Same as in `Transaction.commit`.
 */
export function runAction(
  transaction: Transaction,
  action: (view: object) => unknown,
  output: WriteOutput,
  keepResult?: (copy: unknown) => unknown,
  admit?: (growth: Size) => void,
): ActionResult {
  const { length } = output.writer;
  isActionRunning = true;
  try {
    const returned = requireSynchronous(action(transaction.root), "an action");
    const value = keepResult?.(transaction.detach(returned));
    return { threw: false, value, hasWrites: transaction.commit(output, admit) };
  } catch (error) {
    const value = detachThrown(transaction, error);
    transaction.rollback();
    output.writer.cutTo(length);
    return { threw: true, value, hasWrites: false };
  } finally {
    isActionRunning = false;
  }
}

/** Runs a query, returns a copy of its result, and discards any change that it made. */
export function runQuery<Result>(state: object, query: (view: object) => Result): Result {
  const scope = new QueryScope();
  try {
    return scope.detach(requireSynchronous(query(scope.wrap(state) as object), "a query"));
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
    if (!Error.isError(thrown)) return scope.detach(thrown);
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
