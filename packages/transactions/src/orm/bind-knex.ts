import type { PostgresHandle, PostgresPool } from "../postgres/postgres-client.ts";
import { type BeforeSend, bindingOf, postgresHandle } from "../postgres/postgres-handle.ts";
import { TransactionsError } from "../transactions-error.ts";

/** The members of a Knex instance that `bindKnex` uses. */
export interface BindableKnex {
  readonly client: any;
  readonly userParams?: object;
  readonly isTransaction?: boolean | undefined;
  withUserParams(params: object): unknown;
}

interface BranchPool {
  connect(): Promise<Connection>;
}

interface Connection {
  query(sql: string): Promise<unknown>;
}

/** The search paths of the copies that have used a branch's one connection. */
interface SearchPaths {
  readonly all: Set<string>;
  /** The path of the last statement, and the branch's `rollbacks` before it. */
  last?: { readonly path: string; readonly rollbacks: number };
}

const searchPaths = new WeakMap<object, SearchPaths>();

/**
 * Returns a copy of `knex` whose queries and transactions run in a participant's branch. The copy
 * has the settings and listeners of `knex`, and never uses its pool.
 *
 * @param knex The application's instance, with the client `pg`.
 * @param handle The participant's handle, such as `t.orders`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function bindKnex<Knex extends BindableKnex>(
  knex: Knex,
  handle: PostgresHandle<unknown>,
): Knex {
  const { pool, use } = bindingOf(handle, "bindKnex()");
  if (knex?.client?.driverName !== "pg" || knex.isTransaction) {
    const message = 'bindKnex() needs a Knex instance with the client "pg", not a transaction';
    throw new TransactionsError("invalid-option", message);
  }
  const path = String(knex.client.searchPath ?? "");
  const paths = searchPaths.getOrInsertComputed(handle, () => ({ all: new Set() }));
  // Knex sets `searchPath` on each connection that it opens. Here it must end with the branch.
  const setSearchPath = (connection: Connection): Promise<unknown> =>
    knex.client.setSchemaSearchPath({
      query: (sql: string, done: (error?: unknown) => void) =>
        connection.query(sql.replace(/^set /i, "set local ")).then(() => done(), done),
    });
  // Among several paths, another copy or a rollback may have replaced this one.
  const restoreSearchPath: BeforeSend = (branch, sql) => {
    // A rollback would undo the setting, and a failed transaction accepts nothing before it.
    if (!path || /^\s*rollback\b/i.test(sql)) return undefined;
    const { all, last } = paths;
    const { rollbacks } = branch;
    paths.last = { path, rollbacks };
    const isSet = all.size === 1 || (last?.path === path && last.rollbacks === rollbacks);
    return isSet ? undefined : setSearchPath(branch);
  };
  const branchPool = postgresHandle(pool as PostgresPool & BranchPool, use, restoreSearchPath);
  const bound = knex.withUserParams({ ...knex.userParams }) as Knex;
  let searchPathSet: Promise<unknown> | undefined;
  Object.assign(bound.client, {
    pool: undefined,
    acquireConnection: async () => {
      const connection = await branchPool.connect();
      if (path) paths.all.add(path);
      await (searchPathSet ??= setSearchPath(connection));
      return connection;
    },
    releaseConnection: async () => {},
  });
  return bound;
}
