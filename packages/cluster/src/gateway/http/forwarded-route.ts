import type { FastifyInstance, FastifyRequest } from "fastify";

/** Marks a route of the gateway as one of a service, whatever its path. It is the route's `config`. */
export interface ForwardedRoute {
  readonly forwarded: {
    /** Whether it needs no cluster token. */
    readonly isPublic: boolean;
    /** Whether the gateway passes the body on without reading it. */
    readonly isRaw: boolean;
    /** Which peers are proxies whose `X-Forwarded-For` names the client. */
    readonly trust?: boolean | ((address: string) => boolean) | undefined;
  };
}

/** Returns the mark of a request's route, or nothing for the gateway's own routes. */
export function forwardingOf(request: FastifyRequest): ForwardedRoute["forwarded"] | undefined {
  return (request.routeOptions.config as Partial<ForwardedRoute> | undefined)?.forwarded;
}

/** A route of a route table, with the prefix under which it was registered. */
interface TableRoute {
  readonly method: string;
  readonly url: string;
  readonly isPublic: boolean;
}

/** By HTTP server, which all scopes of a gateway share. */
const tableRoutes = new WeakMap<object, readonly TableRoute[]>();

/** Returns the routes that `forwardRoutes` has added to a gateway. */
export function tableRoutesOf({ server }: FastifyInstance): readonly TableRoute[] {
  return tableRoutes.get(server) ?? [];
}

export function recordTableRoute(gateway: FastifyInstance, route: TableRoute): void {
  tableRoutes.set(gateway.server, [...tableRoutesOf(gateway), route]);
}
