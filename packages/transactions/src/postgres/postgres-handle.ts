/**
 * The object through which an application reaches its branch, such as `t.orders`. It stands in for
 * a `pg` Pool, so that an ORM can be built on it. Its `query` and each client from `connect` are
 * separate sessions (see `InnerTransactions`) on the branch's one connection.
 */
import { EventEmitter } from "node:events";
import { describeValue } from "@quorate/runtime/options/internal";
import type { WithBranch } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { PostgresBranch } from "./postgres-branch.ts";
import type { PostgresHandle, PostgresPool } from "./postgres-client.ts";

/** The application's pool that a handle replaces, and the route to its branch. */
export interface Binding {
  readonly pool: PostgresPool;
  readonly use: WithBranch;
}

/** Runs when it is a statement's turn. No other session's statement comes between the two. */
export type BeforeSend = (branch: PostgresBranch, sql: string) => Promise<unknown> | undefined;

type Callback = (error: unknown, ...results: unknown[]) => void;

/** The first argument of `pg`'s `query`, unless that is a string. */
interface QueryConfig {
  readonly text?: unknown;
  /** Holds the text of a `pg-query-stream`. */
  readonly cursor?: { readonly text?: unknown };
  readonly callback?: unknown;
  /** Marks a submittable, such as a cursor. */
  readonly submit?: unknown;
  readonly handleError?: (error: unknown) => void;
}

const BINDING = Symbol.for("quorate.transactions.binding");
const prototypes = new WeakMap<object, object>();

/** Creates a handle whose queries run in the branch that `use` provides. */
export function postgresHandle<Query, Pool = unknown>(
  pool: PostgresPool<Query> & Pool,
  use: WithBranch,
  beforeSend?: BeforeSend,
): PostgresHandle<Query> & Pool {
  return Object.assign(Object.create(prototypeFor(pool)), {
    [BINDING]: { pool, use },
    query: createSession(use, beforeSend),
    connect: (callback?: Callback) => {
      const query = createSession(use, beforeSend);
      const client = Object.assign(new EventEmitter(), { query, release });
      if (!callback) return Promise.resolve(client);
      return queueMicrotask(() => callback(undefined, client, release));
    },
    // An ORM that shuts down must not close the application's pool.
    end: (callback?: () => void) => (callback ? queueMicrotask(callback) : Promise.resolve()),
  });
}

export function isHandle(db: object): boolean {
  return BINDING in db;
}

/**
 * Returns the binding of a handle that was passed to the function `caller`.
 *
 * @throws {TransactionsError} `invalid-option` for anything else, such as the pool itself.
 */
export function bindingOf(handle: unknown, caller: string): Binding {
  const binding = (handle as { readonly [BINDING]?: Binding } | undefined)?.[BINDING];
  if (binding) return binding;
  const message =
    `${caller} needs the handle of a PostgreSQL participant, such as t.orders, ` +
    `but got ${describeValue(handle)}`;
  throw new TransactionsError("invalid-option", message);
}

/** The branch holds the connection until the transaction ends. */
function release(): void {}

/**
 * Prisma recognizes a pool by `instanceof`, and Drizzle also by "Pool" in the name of its class.
 * So a handle inherits from the class of the application's pool, without running its constructor.
 */
function prototypeFor(pool: PostgresPool): object {
  const Base = (pool instanceof EventEmitter ? pool.constructor : EventEmitter) as new () => object;
  const known = prototypes.get(Base);
  if (known) return known;
  const { prototype } = class BranchPool extends Base {};
  const state = { totalCount: 1, idleCount: 0, waitingCount: 0, expiredCount: 0 };
  for (const [name, value] of Object.entries({ ...state, ending: false, ended: false })) {
    Object.defineProperty(prototype, name, { value });
  }
  Object.defineProperty(prototype, "options", { value: Object.freeze({}) });
  // A library with another copy of `pg` would take the handle for the options of a new pool, and
  // run its queries outside the transaction. The constructor of `pg.Pool` reads this property.
  Object.defineProperty(prototype, "password", {
    get() {
      const message =
        "a transaction's handle was used as the options of a new pool; " +
        "make sure that the ORM and the application load the same copy of pg";
      throw new TransactionsError("invalid-option", message);
    },
  });
  prototypes.set(Base, prototype);
  return prototype;
}

/** Creates a `query` function with all call forms of `pg`. */
function createSession(use: WithBranch, beforeSend?: BeforeSend): (...args: unknown[]) => unknown {
  const session = {};
  const run = (sql: unknown, args: readonly unknown[], isSubmittable = false) =>
    use(async (begun) => {
      const branch = begun as PostgresBranch;
      if (typeof sql !== "string") {
        throw branch.inner.reject(`a query's text must be a string, but is ${describeValue(sql)}`);
      }
      return branch.inner.run<unknown>({
        session,
        sql,
        send: () =>
          beforeSend?.(branch, sql)?.then(() => branch.query(...args)) ?? branch.query(...args),
        acknowledge: (command) => {
          if (isSubmittable)
            throw branch.inner.reject(`${command} cannot be sent as a submittable`);
          return { command, rowCount: null, oid: null, rows: [], fields: [] };
        },
      });
    });

  return (...args) => {
    const [first, second, third] = args;
    const config: QueryConfig = typeof first === "string" ? { text: first } : (first ?? {});
    if (typeof config.submit === "function") {
      const submitted = run(config.text ?? config.cursor?.text, args, true);
      submitted.catch((error: unknown) => {
        // `pg` sets this when it accepts a submittable, and reports errors through it.
        const callback = config.callback ?? args.find((arg) => typeof arg === "function");
        if (callback) Object.assign(config, { callback });
        config.handleError?.(error);
      });
      return first;
    }
    const callback = [third, second, config.callback].find((arg) => typeof arg === "function");
    if (!callback) return run(config.text, args);
    const query: unknown = config.callback
      ? Object.create(config, { callback: { value: undefined, writable: true } })
      : first;
    // Outside the promise chain, so that the callback's own error is an uncaught exception.
    const report = (...outcome: Parameters<Callback>): void =>
      queueMicrotask(() => (callback as Callback)(...outcome));
    void run(config.text, [query, second === callback ? undefined : second]).then(
      (result) => report(null, result),
      report,
    );
    return undefined;
  };
}
