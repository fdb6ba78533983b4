import type { FastifyRequest } from "fastify";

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
