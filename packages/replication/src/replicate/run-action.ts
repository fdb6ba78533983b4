import { types } from "node:util";
import { type Random, seededRandom } from "@quorate/runtime";
import { ReplicationError } from "../replication-error.ts";
import type { ActionContext } from "./definition.ts";
import { Transaction, UNCHANGED } from "./state/transaction.ts";
import { isObject } from "./state/value-kind.ts";

/** How a call ended on this replica. `value` is the action's result, or whatever it threw. */
export interface CallResult {
  readonly threw: boolean;
  readonly value: unknown;
  /** Hash of the changes to the state. */
  readonly digest: number;
}

/**
 * Runs an action, and commits its changes unless it throws. Only the caller's node passes
 * `wantsResult`, so the other replicas do not pay for copying the result.
 */
export function runAction(
  state: object,
  action: (view: object) => unknown,
  wantsResult: boolean,
): CallResult {
  const transaction = new Transaction(state);
  let result: CallResult;
  try {
    const returned = requireSynchronous(action(transaction.root), "an action");
    result = { threw: false, value: returned, digest: transaction.commit() };
  } catch (error) {
    const value = wantsResult ? detachThrown(transaction, error) : undefined;
    transaction.rollback();
    return { threw: true, value, digest: UNCHANGED };
  }
  if (!wantsResult) return result;
  try {
    return { ...result, value: transaction.detach(result.value) };
  } catch (cause) {
    const message = "the action was applied, but its result could not be copied";
    const error = new ReplicationError("outcome-unknown", message, { cause });
    return { threw: true, value: error, digest: result.digest };
  }
}

/** Runs a query, returns a copy of its result, and discards any change that it made. */
export function runQuery<Result>(state: object, query: (view: object) => Result): Result {
  const transaction = new Transaction(state);
  try {
    return transaction.detach(requireSynchronous(query(transaction.root), "a query"));
  } catch (error) {
    throw detachThrown(transaction, error);
  } finally {
    transaction.rollback();
  }
}

/**
 * An error keeps its identity, and the parts of the state that it carries are replaced by copies.
 */
function detachThrown(transaction: Transaction, thrown: unknown): unknown {
  try {
    if (!types.isNativeError(thrown)) return transaction.detach(thrown);
    for (const key of Object.getOwnPropertyNames(thrown)) {
      const value: unknown = Reflect.get(thrown, key);
      if (isObject(value)) Reflect.set(thrown, key, transaction.detach(value));
    }
  } catch {
    // A getter threw. The caller still receives the original error.
  }
  return thrown;
}

export function requireSynchronous<Result>(result: Result, subject: string): Result {
  if (!isObject(result) || typeof Reflect.get(result, "then") !== "function") return result;
  // The rest of the function fails when it touches the state. The error below reports the cause.
  const ignore = (): void => {};
  Promise.resolve(result).then(ignore, ignore);
  throw new ReplicationError("invalid-option", `${subject} must not be async or return a promise`);
}

/** The context of call number `position` in the batch that `seed` identifies. */
export function createContext(now: number, seed: string, position: number): ActionContext {
  let stream: Random | undefined;
  const random = (): number => (stream ??= seededRandom(`${seed}/${position}`)).next();
  const digit = (placeholder: string): string => {
    const value = placeholder === "x" ? 16 * random() : 8 + 4 * random();
    return Math.floor(value).toString(16);
  };
  const randomUUID = (): string => "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx".replace(/[xy]/g, digit);
  return { now, random, randomUUID };
}
