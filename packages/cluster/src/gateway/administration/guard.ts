import type { FastifyInstance, FastifyRequest } from "fastify";
import type { Access, Role } from "../../nodes/machines/access.ts";
import { withoutAdminPath } from "../http/service-protocol.ts";
import { sendProblem } from "../http/answers.ts";
import { forwardingOf } from "../http/forwarded-route.ts";
import { isReadMethod } from "../http/route-name.ts";
import type { Log } from "../../supervisor/log.ts";
import { isFromOwnPage } from "../own-page.ts";

/** Routes for load balancers and monitoring. They need no token and expose no stored data. */
const PUBLIC_ROUTES = ["/healthz"];
/** Changes under these paths need the admin role. */
const ADMIN_PATHS = ["/config", "/files", "/keys", "/nodes", "/processes"];

/** Backups expose all data at once, so even reading them needs the admin role. */
const BACKUPS = /^\/(stores\/|backup(\/|$))/;

/**
 * Requires a token with the role that each route needs. Other requests get 401 or 403. A service
 * never receives a cluster token.
 */
export function guard(gateway: FastifyInstance, access: Access, log?: Pick<Log, "info">): void {
  gateway.addHook("onRequest", (request, reply, done) => {
    const needed = roleFor(request);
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
    // Basic makes a browser prompt for a password, where the user enters the token.
    void reply.header(
      "www-authenticate",
      'Bearer, Basic realm="Quorate: enter a token as the password"',
    );
    sendProblem(
      reply,
      401,
      `this request requires a token with the ${needed} role: send "Authorization: Bearer TOKEN"`,
    );
  });
}

/** Blocks cross-site browser requests to admin routes, for a gateway without tokens. */
export function rejectCrossSite(gateway: FastifyInstance): void {
  gateway.addHook("onRequest", (request, reply, done) => {
    // A cross-site PATCH needs a CORS preflight, which the gateway never approves.
    const isExempt = request.method === "PATCH" || roleFor(request) !== "admin";
    if (isExempt || isFromOwnPage(request.headers)) return done();
    sendProblem(reply, 403, "cross-site requests to admin routes are not allowed");
  });
}

/** Uses the matched route, because the same path can be encoded in many ways. */
function roleFor(request: FastifyRequest): Role | undefined {
  const isRead = isReadMethod(request.method);
  const forwarded = forwardingOf(request);
  if (forwarded?.isPublic) return undefined;
  if (forwarded) return isRead ? "read" : "write";
  const route = withoutAdminPath(request.routeOptions.url ?? "");
  if (PUBLIC_ROUTES.includes(route)) return undefined;
  if (BACKUPS.test(route)) return "admin";
  if (isRead) return "read";
  const isAdministration = ADMIN_PATHS.some(
    (each) => route === each || route.startsWith(`${each}/`),
  );
  return isAdministration ? "admin" : "write";
}
