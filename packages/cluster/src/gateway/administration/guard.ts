import { emitWarning } from "@quorate/runtime/internal";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { ClusterError } from "../../cluster-error.ts";
import type { Access, Role } from "../../nodes/machines/access.ts";
import { ADMIN_PATH, DEAD_JOBS_PATH, withoutAdminPath } from "../http/service-protocol.ts";
import { sendProblem } from "../http/answers.ts";
import { forwardingOf, tableRoutesOf } from "../http/forwarded-route.ts";
import { isReadMethod } from "../http/route-name.ts";
import type { Log } from "../../supervisor/log.ts";
import { chosenRole, type RouteRoles } from "./route-roles.ts";

type Audience = "operators" | "public";

const NO_TOKENS =
  "this gateway has no tokens, so its admin routes are closed: add one to cluster.toml with the " +
  "token command, or pass context.administration or tokens to Administration";

/** Routes for load balancers and monitoring. They need no token and expose no stored data. */
const PUBLIC_ROUTES = ["/healthz"];
/** Changes under these paths need the admin role. */
const ADMIN_PATHS = ["/config", "/files", "/keys", "/nodes", "/processes"];

/** Backups expose all data at once, so even reading them needs the admin role. */
const BACKUPS = /^\/(stores\/|backup(\/|$))/;

/**
 * Requires a token with the role that each route needs. Other requests get 401 or 403. A service
 * never receives a cluster token.
 *
 * @param isApplicationOpen Whether the application's routes need no token, unless `roles` lists them.
 */
export function guard(
  gateway: FastifyInstance,
  access: Access,
  log?: Pick<Log, "info" | "warn">,
  roles: RouteRoles = {},
  isApplicationOpen = false,
): void {
  gateway.addHook("onReady", async () => {
    requireRoutes(gateway, roles);
    if (isApplicationOpen) return;
    for (const warning of roleWarnings(gateway, roles)) {
      if (log) log.warn(warning);
      else emitWarning("QUORATE_ROUTE_ROLE", warning);
    }
  });
  gateway.addHook("onRequest", (request, reply, done) => {
    const needed = roleFor(request, roles, isApplicationOpen);
    const permission = access.check(request.headers.authorization, needed ?? "read");
    if (permission.kind === "granted" && forwardingOf(request))
      delete request.headers.authorization;
    if (needed === undefined) return done();
    if (permission.kind === "granted") {
      const { method, url } = request;
      if (needed === "admin") log?.info("administration", { by: permission.name, method, url });
      return done();
    }
    if (permission.kind === "forbidden") {
      const { name, role } = permission;
      return void sendProblem(
        reply,
        403,
        `token ${name} has the ${role} role, but this request requires ${needed}`,
      );
    }
    // Basic makes a browser prompt for a password, where the user enters the token. Chromium
    // reads only one challenge from each header line.
    void reply.header("www-authenticate", [
      "Bearer",
      'Basic realm="Quorate: enter a token as the password"',
    ]);
    sendProblem(
      reply,
      401,
      access.isEmpty
        ? NO_TOKENS
        : `this request requires a token with the ${needed} role: send "Authorization: Bearer TOKEN"`,
    );
  });
}

/**
 * Marks the routes that are added to `scope` from now on as the cluster's own, which always need a
 * token, or as public. A nested scope overrides its parent.
 */
export function markRoutes(scope: FastifyInstance, audience: Audience): void {
  scope.addHook("onRoute", (route) => {
    route.config = Object.assign({}, route.config, { audience });
  });
}

/** Uses the matched route, because the same path can be encoded in many ways. */
function roleFor(request: FastifyRequest, roles: RouteRoles, isOpen: boolean): Role | undefined {
  const { method } = request;
  const { url = "", config } = request.routeOptions;
  const usual = isReadMethod(method) ? "read" : "write";
  const forwarded = forwardingOf(request);
  if (forwarded) {
    const chosen = forwarded.isRaw ? undefined : chosenRole(roles, method, url);
    return chosen ?? (forwarded.isPublic || isOpen ? undefined : usual);
  }
  const { audience } = Object(config) as { readonly audience?: Audience };
  const isOwn = audience === "operators" || url.startsWith(`${ADMIN_PATH}/`);
  if (audience === "public" || (isOpen && !isOwn)) return undefined;
  // Jobs are stored data. Without the prefix, the same path would belong to the application.
  if (url.startsWith(DEAD_JOBS_PATH)) return "admin";
  const route = withoutAdminPath(url);
  if (PUBLIC_ROUTES.includes(route)) return undefined;
  return isAdministration(method, route) ? "admin" : usual;
}

function isAdministration(method: string, route: string): boolean {
  if (BACKUPS.test(route)) return true;
  if (isReadMethod(method)) return false;
  return ADMIN_PATHS.some((each) => route === each || route.startsWith(`${each}/`));
}

const ROLES_SETTING = "[route_roles] in cluster.toml, or the routeRoles of Administration";

/** @throws {ClusterError} `invalid-option` if a role would protect nothing. */
function requireRoutes(gateway: FastifyInstance, roles: RouteRoles): void {
  const names = new Set(tableRoutesOf(gateway).map(({ method, url }) => `${method} ${url}`));
  const unknown = Object.keys(roles).filter((name) => !names.has(name));
  if (unknown.length === 0) return;
  throw new ClusterError(
    "invalid-option",
    `no route table has ${unknown.join(" or ")}, so its role would have no effect; correct or ` +
      `remove it in ${ROLES_SETTING}. A service with fetch must check such a role itself`,
  );
}

/** Finds routes that their owner may believe to be protected. */
function roleWarnings(gateway: FastifyInstance, roles: RouteRoles): string[] {
  const routes = tableRoutesOf(gateway);
  const names = routes.map(({ method, url }) => `${method} ${url}`);
  return routes
    .filter(({ method, url, isPublic }) => !isPublic && isAdministration(method, url))
    .filter(({ method, url }) => chosenRole(roles, method, url) === undefined)
    .filter(({ method, url }) => method !== "HEAD" || !names.includes(`GET ${url}`))
    .map(({ method, url }) => {
      const role = isReadMethod(method) ? "read" : "write";
      return (
        `${method} ${url} is under an admin path, but belongs to a service, so any ${role} token ` +
        `can call it; add "${method} ${url}" = "admin" or "${role}" to ${ROLES_SETTING}`
      );
    });
}
