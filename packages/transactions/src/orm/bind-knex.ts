import type { PostgresHandle, PostgresPool } from "../postgres/postgres-client.ts";
import { type BeforeSend, bindingOf, postgresHandle } from "../postgres/postgres-handle.ts";
import { ROLLBACK_TO } from "../sql/failed-query.ts";
import { TransactionsError } from "../transactions-error.ts";

/**
 * The members of a Knex instance that `bindKnex` uses.
 *
 * @internal
 */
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

/** By handle, the search paths of the copies that have used the branch's one connection. */
const searchPaths = new WeakMap<object, Set<string>>();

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
  const paths = searchPaths.get(handle) ?? new Set();
  searchPaths.set(handle, paths);
  // Knex sets `searchPath` on each connection that it opens. Here it must end with the branch.
  const setSearchPath = (connection: Connection): Promise<unknown> =>
    knex.client.setSchemaSearchPath({
      query: (sql: string, done: (error?: unknown) => void) =>
        connection.query(sql.replace(/^set /i, "set local ")).then(() => done(), done),
    });
  // Among several paths, another copy or a rollback may have replaced this one since the last
  // statement. A failed transaction accepts nothing but its rollback.
  const restoreSearchPath: BeforeSend = (branch, sql) =>
    paths.size > 1 && !ROLLBACK_TO.test(sql) ? setSearchPath(branch) : undefined;
  const branchPool = postgresHandle(pool as PostgresPool & BranchPool, use, restoreSearchPath);
  const bound = knex.withUserParams({ ...knex.userParams }) as Knex;
  let searchPathSet: Promise<unknown> | undefined;
  Object.assign(bound.client, {
    pool: undefined,
    acquireConnection: async () => {
      const connection = await branchPool.connect();
      if (knex.client.searchPath) paths.add(String(knex.client.searchPath));
      await (searchPathSet ??= setSearchPath(connection));
      return connection;
    },
    releaseConnection: async () => {},
  });
  return bound;
}
