import type { PostgresBranch } from "../postgres/postgres-branch.ts";
import type { PostgresHandle } from "../postgres/postgres-client.ts";
import { bindingOf, postgresHandle } from "../postgres/postgres-handle.ts";
import { TransactionsError } from "../transactions-error.ts";
import { enableRoutes, type EntityMetadata, setRoute } from "./typeorm-active-record.ts";

/** The members of a TypeORM `DataSource` that `bindTypeorm` uses. */
export interface BindableDataSource {
  readonly isInitialized: boolean;
  readonly options: { readonly type: string };
  readonly driver: object;
  readonly entityMetadatas: readonly EntityMetadata[];
  readonly relationLoader: object;
  readonly relationIdLoader: object;
  createEntityManager(queryRunner?: any): any;
  createQueryBuilder(...args: any[]): unknown;
  createQueryRunner(mode?: any): any;
}

/** By TypeORM's class of query builders, the prototype that `allowLocks` assigns. */
const lockingPrototypes = new WeakMap<object, object>();

/**
 * Returns a view of `dataSource` whose manager, repositories, query builders and transactions run
 * in a participant's branch. The view shares the entity metadata, subscribers and logger, and
 * never uses the pool, the replicas or the query cache. Entities that it loads, creates or saves
 * use the branch for their Active Record methods, until the transaction's callback has ended.
 *
 * @param dataSource The application's initialized data source, of the type `postgres`.
 * @param handle The participant's handle, such as `t.orders`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function bindTypeorm<DataSource extends BindableDataSource>(
  dataSource: DataSource,
  handle: PostgresHandle<unknown>,
): DataSource {
  const { pool, use } = bindingOf(handle, "bindTypeorm()");
  if (dataSource?.options?.type !== "postgres" || !dataSource.isInitialized) {
    const message = 'bindTypeorm() needs an initialized DataSource of the type "postgres"';
    throw new TransactionsError("invalid-option", message);
  }
  // Undefined until the first query through this view.
  let branch: PostgresBranch | undefined;
  const master = postgresHandle(pool, (work) =>
    use((begun) => work((branch = begun as PostgresBranch))),
  );
  const bound: DataSource = Object.create(dataSource);
  // TypeORM 0.3 calls the data source `connection`.
  const owner = { dataSource: bound, connection: bound };
  const pools = {
    master,
    slaves: [],
    isReplicated: false,
    connectedQueryRunners: [],
    disconnect: async () => {},
  };
  // An entity loads its lazy relations through the query runner that created it. Without one, or
  // after its release, it would use the application's pool. So every entity gets a runner, and
  // runners are never released; they hold no connection of their own.
  const unreleased = {
    release: async () => {},
    // A lazy load reads this first. TypeORM turns a later failure into an unhandled rejection.
    get isReleased(): boolean {
      if (!branch || branch.isOpen) return false;
      const message = "TypeORM was used after its transaction; load lazy relations inside it";
      throw new TransactionsError("over", message);
    },
  };
  enableRoutes(dataSource.entityMetadatas);
  override(bound, {
    driver: override(Object.create(dataSource.driver), { ...owner, ...pools }),
    relationLoader: override(Object.create(dataSource.relationLoader), owner),
    relationIdLoader: override(Object.create(dataSource.relationIdLoader), owner),
    queryResultCache: undefined,
    createEntityManager: (runner?: any) => {
      const created = dataSource.createEntityManager.call(bound, runner);
      const save = created.save.bind(created);
      // Returns the manager for an entity's Active Record methods, or undefined for the
      // application's own once the transaction's callback has ended.
      const route = (): object | undefined => {
        // After a timeout the callback is still running, and its writes must fail.
        if (!(use.isCallbackRunning?.() ?? branch?.isOpen ?? true)) return undefined;
        return runner?.isTransactionActive ? created : manager;
      };
      setRoute(runner, route);
      created.save = (...args: unknown[]) => {
        for (const entity of args.flat()) setRoute(entity, route);
        return save(...args);
      };
      return created;
    },
    createQueryRunner: (mode?: unknown) =>
      override(dataSource.createQueryRunner.call(bound, mode), unreleased),
    createQueryBuilder: (first?: unknown, alias?: string, runner?: unknown) =>
      allowLocks(
        alias
          ? dataSource.createQueryBuilder.call(
              bound,
              first,
              alias,
              runner ?? bound.createQueryRunner(),
            )
          : dataSource.createQueryBuilder.call(bound, first ?? bound.createQueryRunner()),
      ),
  });
  const manager: object = override(bound.createEntityManager(), {
    create: (...args: unknown[]) => bound.createQueryRunner().manager.create(...args),
  });
  return override(bound, { manager });
}

/**
 * TypeORM locks rows only if the query runner reports a transaction. The runner does so just for
 * that synchronous check, because `save()` would otherwise omit its savepoint. A subclass also
 * covers the builder's clones.
 */
function allowLocks(builder: any): unknown {
  const Base = builder.constructor;
  if (!lockingPrototypes.has(Base)) {
    class LockingQueryBuilder extends Base {
      executeEntitiesAndRawResults(runner: { isTransactionActive: boolean }): unknown {
        const { isTransactionActive } = runner;
        runner.isTransactionActive = true;
        try {
          return super.executeEntitiesAndRawResults(runner);
        } finally {
          runner.isTransactionActive = isTransactionActive;
        }
      }
    }
    lockingPrototypes.set(Base, LockingQueryBuilder.prototype);
  }
  return Object.setPrototypeOf(builder, lockingPrototypes.get(Base)!);
}

/** Like `Object.assign`, but also replaces inherited accessors. */
function override<Target extends object>(target: Target, properties: object): Target {
  return Object.defineProperties(target, Object.getOwnPropertyDescriptors(properties));
}
