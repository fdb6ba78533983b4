/**
 * The role that a request needs. Each of the cluster's own routes declares it with `needs`. The
 * application's routes declare none, and get it from the gateway's `ApplicationRoles`.
 */
import type { Rule } from "@quorate/runtime/options/internal";
import type { FastifyRequest } from "fastify";
import type { Role } from "../../nodes/machines/access.ts";
import type { ForwardedRoute } from "../http/forwarded-route.ts";
import { isReadMethod } from "../http/route-name.ts";
import { ADMIN_PATH, DEAD_JOBS_PATH, withoutAdminPath } from "../http/service-protocol.ts";

/** A token's role, or `none` if the request needs no token. */
export type NeededRole = Role | "none";

/** The role that a route of a route table needs, by route name. */
export type RouteRoles = Readonly<Record<string, Role>>;

/** The operator's settings for the application's routes. */
export interface ApplicationRoles {
  readonly routeRoles: RouteRoles;
  /** Whether the routes need no token, unless `routeRoles` lists them. */
  readonly isOpen: boolean;
}

/** The Fastify `config` of a route. The key differs from any that an application would choose. */
interface RouteConfig extends Partial<ForwardedRoute> {
  readonly quorateRole?: NeededRole;
}

/** A write never has the role `read`, which browsers also send with cross-site requests. */
export const ROUTE_ROLES_RULE: Rule = {
  expected: 'roles by route, such as { "DELETE /keys/:id": "admin" }; only a read can have "read"',
  accepts: (value) =>
    typeof value === "object" &&
    value !== null &&
    Object.entries(value).every(([name, role]) => {
      const [, method] = /^([A-Z-]+) [/*]\S*$/.exec(name) ?? [];
      if (method === undefined) return false;
      return role === "admin" || role === "write" || (role === "read" && isReadMethod(method));
    }),
};

/** Returns the options of one of the cluster's own routes, with the role that it needs. */
export function needs<Options extends object>(
  role: NeededRole,
  options?: Options,
): Options & { readonly config: object } {
  const { config } = (options ?? {}) as { readonly config?: object };
  return {
    ...(options as Options),
    config: { ...config, quorateRole: role } satisfies RouteConfig,
  };
}

/** Uses the matched route, because the same path can be encoded in many ways. */
export function roleOf(
  { method, routeOptions }: FastifyRequest,
  application: ApplicationRoles,
): NeededRole {
  const { url = "", config } = routeOptions;
  const { quorateRole, forwarded } = Object(config) as RouteConfig;
  if (quorateRole) return quorateRole;
  if (forwarded) return serviceRole(method, url, forwarded, application);
  return addedRole(method, url, application);
}

/** The role of a service's route. Its path does not matter. */
function serviceRole(
  method: string,
  url: string,
  { isRaw, isPublic }: ForwardedRoute["forwarded"],
  { routeRoles, isOpen }: ApplicationRoles,
): NeededRole {
  const listed = isRaw ? undefined : listedRole(routeRoles, method, url);
  return listed ?? (isPublic || isOpen ? "none" : methodRole(method));
}

/** The entry of a route also covers its form with a trailing slash, and that of a GET covers HEAD. */
function listedRole(roles: RouteRoles, method: string, url: string): Role | undefined {
  const find = (name: string): Role | undefined => roles[name] ?? roles[name.replace(/\/$/, "")];
  return find(`${method} ${url}`) ?? (method === "HEAD" ? find(`GET ${url}`) : undefined);
}

const ADMIN_ONLY = /^\/(stores\/|backup(\/|$))/;
const ADMIN_WRITES = /^\/(config|files|keys|nodes|processes)(\/|$)/;

/**
 * The role of an unknown path, or of a route that the application has added to the gateway's
 * server. Such a route can use the cluster directly, so under an admin path it is protected like the
 * cluster's own routes there.
 */
function addedRole(method: string, url: string, { isOpen }: ApplicationRoles): NeededRole {
  if (isOpen && !url.startsWith(`${ADMIN_PATH}/`)) return "none";
  const path = withoutAdminPath(url);
  if (path === "/healthz") return "none";
  if (ADMIN_ONLY.test(path) || url.startsWith(DEAD_JOBS_PATH)) return "admin";
  return !isReadMethod(method) && ADMIN_WRITES.test(path) ? "admin" : methodRole(method);
}

function methodRole(method: string): Role {
  return isReadMethod(method) ? "read" : "write";
}
