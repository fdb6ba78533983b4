import type { PostgresHandle, PostgresPool } from "../postgres/postgres-client.ts";
import { bindingOf, postgresHandle } from "../postgres/postgres-handle.ts";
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
  query(sql: string, ...rest: unknown[]): unknown;
}

/** By handle, the copy that last set its `searchPath`. All copies share the branch's connection. */
const searchPaths = new WeakMap<
  object,
  { readonly copy: object; readonly set: Promise<unknown> }
>();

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
  const branchPool = postgresHandle(pool as PostgresPool & BranchPool, use);
  const bound = knex.withUserParams({ ...knex.userParams }) as Knex;
  // Knex sets `searchPath` on each connection that it opens. Here it must end with the branch.
  const setSearchPath = (connection: Connection): Promise<unknown> =>
    knex.client.setSchemaSearchPath({
      query: (sql: string, ...rest: unknown[]) =>
        connection.query(sql.replace(/^set /i, "set local "), ...rest),
    });
  Object.assign(bound.client, {
    pool: undefined,
    acquireConnection: async () => {
      const connection = await branchPool.connect();
      if (searchPaths.get(handle)?.copy !== bound)
        searchPaths.set(handle, { copy: bound, set: setSearchPath(connection) });
      await searchPaths.get(handle)!.set;
      return connection;
    },
    releaseConnection: async () => {},
  });
  return bound;
}
