import type { Verdict } from "./core/coordinator.ts";
import type { Branch, Use } from "./participant.ts";
import { TransactionsError } from "./transactions-error.ts";

/** What a participant does by `try`, confirm and cancel, by its name. */
export type Actions = Readonly<Record<string, { try(db: never, input: never): Promise<unknown> }>>;

/** `try` begins one of the actions. */
export interface ActionHandle<Offered extends Actions> {
  readonly try: <Name extends keyof Offered>(
    name: Name,
    input: Parameters<Offered[Name]["try"]>[1],
  ) => ReturnType<Offered[Name]["try"]>;
}

/** A branch that is one action. It has promised as soon as its `try` has succeeded. */
export class CallBranch implements Branch {
  readonly #try: (action: string, input: unknown) => Promise<unknown>;
  readonly #cancel: () => Promise<void>;
  #failure: { readonly error: unknown } | undefined;

  constructor(
    begin: (action: string, input: unknown) => Promise<unknown>,
    cancel: () => Promise<void>,
  ) {
    this.#try = begin;
    this.#cancel = cancel;
  }

  async try(action: string, input: unknown): Promise<unknown> {
    try {
      return await this.#try(action, input);
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  /** Refuses when the work has passed over a failure, since that may have had its effect. */
  async prepare(): Promise<void> {
    if (this.#failure) throw this.#failure.error;
  }

  async rollback(): Promise<void> {
    // What fails is in doubt, and overdue after a while.
    await this.#cancel().catch(() => {});
  }
}

/** Each action in a branch of its own. */
export function actionsIn<Offered extends Actions>(use: Use): ActionHandle<Offered> {
  const begin = (action: string, input: unknown) =>
    use((branch) => (branch as CallBranch).try(action, input), true);
  return { try: begin } as unknown as ActionHandle<Offered>;
}

/**
 * Work in three parts (try, confirm, cancel), each a transaction of its own, so that nothing is locked in between.
 * `confirm` and `cancel` must succeed in the end: they are repeated until they do, and each takes effect once.
 */
export interface Action<Db, Input, Result> {
  /** Reserves what `confirm` will need. What it throws rejects the whole transaction. */
  try(db: Db, input: Input): Promise<Result>;
  /** Takes what was reserved. */
  confirm(db: Db, input: Input): Promise<unknown>;
  /** Gives it back. Called only for a `try` that has committed. */
  cancel(db: Db, input: Input): Promise<unknown>;
}

/** What a database keeps of a `try` until it is confirmed or cancelled. */
export interface Tried {
  readonly action: string;
  readonly input: unknown;
}

/** How a kind of database keeps what was tried, by the names of branches. */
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
  /** @throws when there is a record of this name, also one that a cancel has left */
  insert(db: Db, name: string, action: string, input: string): Promise<unknown>;
  /** The record of a branch that has promised, if there is one. An abort leaves one that refuses a later promise. */
  lock(db: Db, name: string, as: Verdict): Promise<Tried | undefined>;
  remove(db: Db, name: string): Promise<unknown>;
}

/** The calls of a database's actions, each of which takes effect once, however often it comes. */
export class DatabaseCalls<Db> {
  readonly #actions: Readonly<Record<string, Action<Db, unknown, unknown>>>;
  readonly #store: TriedStore<Db>;

  constructor(
    actions: Readonly<Record<string, Action<Db, unknown, unknown>>>,
    store: TriedStore<Db>,
  ) {
    this.#actions = actions;
    this.#store = store;
  }

  begin(name: string, signal?: AbortSignal): CallBranch {
    return new CallBranch(
      (action, input) => this.#try(name, action, input, signal),
      () => this.finish(name, "abort"),
    );
  }

  /** Confirms or cancels, in the transaction in which the record goes. */
  async finish(name: string, as: Verdict): Promise<void> {
    await this.#store.inTransaction(async (db) => {
      const tried = await this.#store.lock(db, name, as);
      if (!tried) return;
      const action = this.#find(tried.action);
      if (!action)
        throw new Error(`${name} needs the action ${tried.action}, which this process has not`);
      await action[as === "commit" ? "confirm" : "cancel"](db, tried.input);
      await this.#store.remove(db, name);
    }, "completion");
  }

  /** Its record comes first: a cancel that was here before has left one, too. */
  async #try(name: string, kind: string, input: unknown, signal?: AbortSignal): Promise<unknown> {
    const action = this.#find(kind);
    if (!action) throw new TransactionsError("invalid-option", `there is no action ${kind}`);
    return this.#store.inTransaction(
      async (db) => {
        await this.#store.insert(db, name, kind, JSON.stringify(input ?? null));
        return action.try(db, input);
      },
      "work",
      signal,
    );
  }

  #find(action: string): Action<Db, unknown, unknown> | undefined {
    return Object.hasOwn(this.#actions, action) ? this.#actions[action] : undefined;
  }
}
