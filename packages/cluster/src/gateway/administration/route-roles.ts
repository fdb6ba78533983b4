import type { Rule } from "@quorate/runtime/options/internal";
import type { Role } from "../../nodes/machines/access.ts";
import { isReadMethod } from "../http/route-name.ts";

/** The role that a route of a service needs, by route name. */
export type RouteRoles = Readonly<Record<string, Role>>;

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

/**
 * Returns the role that is set for a route. Fastify also serves a GET route for HEAD, and the root
 * of a prefix with a trailing slash.
 */
export function chosenRole(roles: RouteRoles, method: string, url: string): Role | undefined {
  const find = (name: string): Role | undefined => roles[name] ?? roles[name.replace(/\/$/, "")];
  return find(`${method} ${url}`) ?? (method === "HEAD" ? find(`GET ${url}`) : undefined);
}
