import type { FastifyInstance, FastifyRequest } from "fastify";
import type { Access, Role } from "../../nodes/machines/access.ts";
import { sendProblem } from "../http/answers.ts";
import type { Log } from "../../supervisor/log.ts";
import { isFromOwnPage } from "../own-page.ts";

/** For balancers and monitoring: it says nothing of what is in the cluster. */
const OPEN = ["/healthz"];
/** Whoever may write must not change the cluster with that. */
const ADMINISTRATION = ["/config", "/files", "/keys", "/nodes", "/processes"];

/** Backups expose all data at once, so even reading them needs the admin role. */
const BACKUPS = /^\/(stores\/|backup(\/|$))/;

/** Lets requests through whose token is good for them; others get 401 or 403. */
export function guard(gateway: FastifyInstance, access: Access, log?: Pick<Log, "info">): void {
  gateway.addHook("onRequest", (request, reply, done) => {
    const needed = roleFor(request);
    if (needed === undefined) return done();
    const permission = access.check(request.headers.authorization, needed);
    if (permission.kind === "granted") {
      const { method, url } = request;
      if (needed === "admin") log?.info("administration", { by: permission.name, method, url });
      return done();
    }
    if (permission.kind === "forbidden") {
      const { name, role } = permission;
      return void sendProblem(reply, 403, `${name} may ${role}; this takes a token for ${needed}`);
    }
    // A browser asks for a password, and is answered when it is the token.
    void reply.header("www-authenticate", 'Bearer, Basic realm="Quorate: a token as the password"');
    sendProblem(reply, 401, `this takes a token for ${needed}: "Authorization: Bearer TOKEN"`);
  });
}

/** Keeps the pages of other sites from changing the cluster, where no token does. */
export function refuseOtherSites(gateway: FastifyInstance): void {
  gateway.addHook("onRequest", (request, reply, done) => {
    // Before a PATCH a browser asks whether that site may, and nobody says so.
    const isAsked = request.method === "PATCH" || roleFor(request) !== "admin";
    if (isAsked || isFromOwnPage(request.headers)) return done();
    sendProblem(reply, 403, "another site's page may not do that");
  });
}

/** By the route that answers, since a path can be written in many ways. */
function roleFor({ method, routeOptions: { url: route = "" } }: FastifyRequest): Role | undefined {
  if (OPEN.includes(route)) return undefined;
  if (BACKUPS.test(route)) return "admin";
  if (method === "GET" || method === "HEAD" || method === "OPTIONS") return "read";
  const isAdministration = ADMINISTRATION.some(
    (each) => route === each || route.startsWith(`${each}/`),
  );
  return isAdministration ? "admin" : "write";
}
