/**
 * Actions (try, confirm, cancel), independent of the kind of database.
 *
 * A `try` commits immediately, together with a record of its action and input. That record makes
 * it a prepared branch. A confirm or cancel deletes the record in its own local transaction, so it
 * takes effect exactly once.
 */
import { describeValue, is } from "@quorate/runtime/options/internal";
import type { Verdict } from "./core/coordinator.ts";
import type { Branch, WithBranch } from "./participant.ts";
import { decodeParsedValue, decodeValue, encodeValue } from "./stored-value.ts";
import { TransactionsError, validate } from "./transactions-error.ts";

/**
 * An operation in three parts: try, confirm and cancel. Each part is a local transaction, so no
 * rows stay locked in between. All three receive an equal copy of the input.
 *
 * `confirm` and `cancel` are retried until they succeed, and take effect exactly once.
 */
export interface Action<Db, Input, Result> {
  /** Reserves what `confirm` will need. If it throws, the whole transaction is rejected. */
  try(db: Db, input: Input): Promise<Result>;
  /** Uses the reservation, after the transaction has committed. */
  confirm(db: Db, input: Input): Promise<unknown>;
  /** Releases the reservation. Called only if `try` has committed. */
  cancel(db: Db, input: Input): Promise<unknown>;
}

/** A participant's actions, by name. */
export type Actions = Readonly<Record<string, { try(db: never, input: never): Promise<unknown> }>>;

/** The handle through which a transaction uses a participant's actions. */
export interface ActionHandle<Offered extends Actions> {
  /**
   * Runs the `try` of an action and returns its result. If it fails, the transaction is rejected,
   * even if the caller catches the error.
   *
   * @throws The action's error, or a `TransactionsError` with the code `invalid-option` if the
   * action is unknown or the input cannot be stored.
   */
  readonly try: <Name extends keyof Offered>(
    name: Name,
    input: Parameters<Offered[Name]["try"]>[1],
  ) => ReturnType<Offered[Name]["try"]>;
}

/** The record of a `try` that has been neither confirmed nor cancelled. */
export interface Tried {
  readonly action: string;
  /** The stored JSON, parsed but not yet decoded. */
  readonly input: unknown;
}

/** Stores the records of actions in one database, by branch name. */
export interface TriedStore<Db> {
  /**
   * Runs `work` in a local transaction of this database.
   *
   * @param purpose `work` for a `try`, and `completion` for a confirm or a cancel.
   * @param signal The transaction's signal. When it aborts, release the connection.
   */
  inTransaction<T>(
    work: (db: Db) => Promise<T>,
    purpose: "work" | "completion",
    signal?: AbortSignal,
  ): Promise<T>;
  /**
   * @param input JSON text.
   * @throws If the branch already has a record or a tombstone.
   */
  insert(db: Db, name: string, action: string, input: string): Promise<unknown>;
  /**
   * Locks and returns the branch's record. If there is none and the verdict is `abort`, it leaves
   * a tombstone, which makes a late `try` fail.
   */
  lock(db: Db, name: string, as: Verdict): Promise<Tried | undefined>;
  remove(db: Db, name: string): Promise<unknown>;
}

const ACTIONS = is.object("an object of actions by name");

/** The branch of one action. It is prepared as soon as its `try` has succeeded. */
export class CallBranch implements Branch {
  readonly #try: (action: string, input: unknown) => Promise<unknown>;
  readonly #cancel: () => Promise<void>;
  #failure: { readonly error: unknown } | undefined;

  constructor(
    tryAction: (action: string, input: unknown) => Promise<unknown>,
    cancel: () => Promise<void>,
  ) {
    this.#try = tryAction;
    this.#cancel = cancel;
  }

  async try(action: string, input: unknown): Promise<unknown> {
    try {
      validate.argument("the name of an action", action, is.string);
      return await this.#try(action, input);
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  /** Fails if the `try` failed: it may have committed, and only its response was lost. */
  async prepare(): Promise<void> {
    if (this.#failure) throw this.#failure.error;
  }

  async rollback(): Promise<void> {
    // If the cancel fails, the branch stays in doubt and recovery cancels it.
    await this.#cancel().catch(() => {});
  }
}

/** Creates a handle that runs each action in a branch of its own. */
export function actionsIn<Offered extends Actions>(use: WithBranch): ActionHandle<Offered> {
  const tryAction = (action: string, input: unknown) =>
    use((branch) => (branch as CallBranch).try(action, input), true);
  return { try: tryAction } as unknown as ActionHandle<Offered>;
}

/** Runs the actions of one database. Each part takes effect once, however often it is called. */
export class DatabaseCalls<Db> {
  readonly #actions: Readonly<Record<string, Action<Db, unknown, unknown>>>;
  readonly #store: TriedStore<Db>;

  /** @throws {TransactionsError} `invalid-option`, if an action is missing one of its parts. */
  constructor(
    actions: Readonly<Record<string, Action<Db, unknown, unknown>>>,
    store: TriedStore<Db>,
  ) {
    validate.argument("actions", actions, ACTIONS);
    for (const [name, action] of Object.entries(actions)) {
      const label = `the action ${describeValue(name)}`;
      validate.argument(label, action, is.object("an object with try, confirm and cancel"));
      for (const part of ["try", "confirm", "cancel"]) {
        validate.argument(`${part} of ${label}`, Reflect.get(action, part), is.function);
      }
    }
    this.#actions = actions;
    this.#store = store;
  }

  begin(name: string, signal?: AbortSignal): CallBranch {
    return new CallBranch(
      (action, input) => this.#try(name, action, input, signal),
      () => this.finish(name, "abort"),
    );
  }

  /** Confirms or cancels, and deletes the record in the same local transaction. */
  async finish(name: string, as: Verdict): Promise<void> {
    await this.#store.inTransaction(async (db) => {
      const tried = await this.#store.lock(db, name, as);
      if (!tried) return;
      const part = as === "commit" ? "confirm" : "cancel";
      const action = this.#find(tried.action);
      if (!action) {
        const message =
          `cannot ${part} ${name}: this process does not define the action ` +
          `${describeValue(tried.action)}; keep an action until none of its branches is in doubt`;
        throw new TransactionsError("invalid-option", message);
      }
      // The delete comes first, so that even a stored procedure that commits is not repeated.
      await this.#store.remove(db, name);
      await action[part](db, decodeParsedValue(tried.input));
    }, "completion");
  }

  async #try(
    name: string,
    actionName: string,
    input: unknown,
    signal: AbortSignal | undefined,
  ): Promise<unknown> {
    const label = `action ${describeValue(actionName)}`;
    const action = this.#find(actionName);
    if (!action) {
      const known = Object.keys(this.#actions).join(", ") || "none";
      throw new TransactionsError("invalid-option", `unknown ${label}; defined actions: ${known}`);
    }
    const stored = encodeValue(input, `the input of the ${label}`);
    const work = async (db: Db): Promise<unknown> => {
      // The insert comes first, so that the tombstone of an earlier cancel prevents the `try`.
      await this.#store.insert(db, name, actionName, stored);
      return action.try(db, decodeValue(stored));
    };
    return this.#store.inTransaction(work, "work", signal);
  }

  #find(action: string): Action<Db, unknown, unknown> | undefined {
    return Object.hasOwn(this.#actions, action) ? this.#actions[action] : undefined;
  }
}
