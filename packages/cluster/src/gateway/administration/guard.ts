import type { FastifyInstance, FastifyReply } from "fastify";
import { ClusterError } from "../../cluster-error.ts";
import type { Access, Role } from "../../nodes/machines/access.ts";
import type { Log } from "../../supervisor/log.ts";
import { sendProblem } from "../http/answers.ts";
import { type ForwardedRoute, forwardingOf } from "../http/forwarded-route.ts";
import { type ApplicationRoles, roleOf, type RouteRoles } from "./route-roles.ts";

interface GuardOptions extends Partial<ApplicationRoles> {
  /** Receives a line for each admin request. */
  readonly log?: Pick<Log, "info"> | undefined;
}

const NO_TOKENS =
  "this gateway has no tokens, so its admin routes are closed: add one to cluster.toml with the " +
  "token command, or pass context.administration or tokens to Administration";

/**
 * Requires a token with the role that `roleOf` returns. Other requests get 401 or 403. A service
 * never receives a cluster token.
 */
export function guard(
  gateway: FastifyInstance,
  access: Access,
  { log, routeRoles = {}, isOpen = false }: GuardOptions = {},
): void {
  const application = { routeRoles, isOpen };
  requireListedRoutes(gateway, routeRoles);
  gateway.addHook("onRequest", (request, reply, done) => {
    const { method, url, headers } = request;
    const needed = roleOf(request, application);
    const permission = access.check(headers.authorization, needed === "none" ? "read" : needed);
    if (permission.kind === "granted") {
      if (forwardingOf(request)) delete headers.authorization;
      if (needed === "admin") log?.info("administration", { by: permission.name, method, url });
      return done();
    }
    if (needed === "none") return done();
    if (permission.kind !== "forbidden") return requestToken(reply, access, needed);
    const { name, role } = permission;
    sendProblem(
      reply,
      403,
      `token ${name} has the ${role} role, but this request requires ${needed}`,
    );
  });
}

function requestToken(reply: FastifyReply, access: Access, needed: Role): void {
  // Basic makes a browser prompt for a password, where the user enters the token. Chromium reads
  // only one challenge from each header line.
  void reply.header("www-authenticate", [
    "Bearer",
    'Basic realm="Quorate: enter a token as the password"',
  ]);
  const detail = `this request requires a token with the ${needed} role: send "Authorization: Bearer TOKEN"`;
  sendProblem(reply, 401, access.isEmpty ? NO_TOKENS : detail);
}

/**
 * Fails the gateway's start with `invalid-option` if an entry of `roles` would protect nothing. The
 * route tables are plugins, which Fastify loads after this call.
 */
function requireListedRoutes(gateway: FastifyInstance, roles: RouteRoles): void {
  const unknown = new Set(Object.keys(roles));
  gateway.addHook("onRoute", ({ method, url, config }) => {
    const { forwarded } = Object(config) as Partial<ForwardedRoute>;
    if (forwarded && !forwarded.isRaw) unknown.delete(`${String(method)} ${url}`);
  });
  gateway.addHook("onReady", async () => {
    if (unknown.size === 0) return;
    throw new ClusterError(
      "invalid-option",
      `no route table has ${[...unknown].join(" or ")}, so its role would have no effect; correct or ` +
        "remove it in [route_roles] of cluster.toml. A service with fetch must check such a role itself",
    );
  });
}
