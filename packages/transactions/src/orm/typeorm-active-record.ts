/**
 * Routes the Active Record methods of an entity, such as `save()`, to the branch that the entity
 * came from. TypeORM has no hook for this: the methods use the data source of the entity's class.
 * So they are wrapped, as is the creation of entities. The wrappers do not affect other entities.
 */

/** Returns the entity manager to use now, or `undefined` for the application's own. */
export type Route = () => object | undefined;

/** The members of TypeORM's `EntityMetadata` that this module uses. */
export interface EntityMetadata {
  readonly target: unknown;
  create(queryRunner?: any, ...rest: any[]): any;
}

const METHODS = ["save", "remove", "softRemove", "recover", "reload"];

/** By entity, and by query runner for the entities that it creates. */
const routes = new WeakMap<object, Route>();
/** The metadata lists and prototypes that are wrapped. */
const wrapped = new WeakSet<object>();

/** Sets the route of an entity, or of all entities that a query runner loads or creates. */
export function setRoute(target: unknown, route: Route): void {
  if (typeof target === "object" && target) routes.set(target, route);
}

/** Makes the entities that extend `BaseEntity` follow their routes. */
export function enableRoutes(metadatas: readonly EntityMetadata[]): void {
  if (wrapped.has(metadatas)) return;
  wrapped.add(metadatas);
  for (const metadata of metadatas) {
    let base: any = metadata.target;
    if (typeof base.useDataSource !== "function") continue;
    while (Object.getPrototypeOf(base).useDataSource) base = Object.getPrototypeOf(base);
    wrapMethods(base.prototype);
    const create = metadata.create.bind(metadata);
    metadata.create = (queryRunner, ...rest) => {
      const entity = create(queryRunner, ...rest);
      const route = routes.get(queryRunner);
      if (route) setRoute(entity, route);
      return entity;
    };
  }
}

function wrapMethods(prototype: any): void {
  if (wrapped.has(prototype)) return;
  wrapped.add(prototype);
  for (const name of METHODS) {
    const method = prototype[name];
    prototype[name] = function (this: any, ...args: unknown[]): unknown {
      const manager = routes.get(this)?.();
      if (!manager) return method.apply(this, args);
      // Each method gets its repository synchronously, so no other caller sees the replacement.
      const { dataSource } = this.constructor;
      this.constructor.useDataSource(manager);
      try {
        return method.apply(this, args);
      } finally {
        this.constructor.useDataSource(dataSource);
      }
    };
  }
}
