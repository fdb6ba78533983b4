import { Access, generateToken, type Role, ROLES } from "../src/nodes/machines/access.ts";
import { describe, expect, it } from "vitest";
import { guard } from "../src/gateway/administration/guard.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { respond } from "../src/gateway/http/answers.ts";
import { forwardRoutes } from "../src/gateway/forward-routes.ts";

const tokens = ROLES.map((role) => generateToken(role, role));
const logged: string[] = [];
const record = (message: string, fields?: object): void =>
  void logged.push(`${message} ${JSON.stringify(fields)}`);
const log = { debug: record, info: record, warn: record, error: record };

const gateway = createProblemServer();
guard(gateway, new Access(tokens.map(({ known }) => known)), { log });
const ROUTES = [
  "GET /healthz",
  "GET /status",
  "POST /orders",
  "PATCH /config",
  "POST /keys/rotate",
  "POST /nodes/:id/remove",
  "GET /stores/:name/backup",
  "GET /backup",
  "GET /_cluster/healthz",
  "GET /_cluster/backup",
  "PATCH /_cluster/config",
  "POST /backup/restore/begin",
];
for (const route of ROUTES) {
  const [method = "", url = ""] = route.split(" ");
  gateway.route({ method, url, handler: async () => ({ done: true }) });
}

const service = {
  forward: async () => ({ kind: "answered", service: "s1", answer: respond(200, {}) }),
};
void gateway.register(forwardRoutes(service, ["GET /stores/:id", "PUT /files/:name"]));
void gateway.register(forwardRoutes(service, ["POST /login"], { isPublic: true }));

async function statusOf(request: string, role?: Role, server = gateway): Promise<number> {
  const [method, url = ""] = request.split(" ");
  const { token } = tokens[ROLES.indexOf(role ?? "read")]!;
  const headers = role ? { authorization: `Bearer ${token}` } : {};
  return (await server.inject({ method: method as "GET", url, headers })).statusCode;
}

describe("the guard of the routes that an application adds to a gateway", () => {
  it.each([
    ["GET /healthz", [200, 200, 200, 200]],
    ["GET /status", [401, 200, 200, 200]],
    ["POST /orders", [401, 403, 200, 200]],
    ["PATCH /config", [401, 403, 403, 200]],
    ["POST /keys/rotate", [401, 403, 403, 200]],
    ["POST /nodes/n1/remove", [401, 403, 403, 200]],
    // A backup exposes a whole store, so the read role is not enough.
    ["GET /stores/shard-1/backup", [401, 403, 403, 200]],
    ["GET /backup", [401, 403, 403, 200]],
    ["POST /backup/restore/begin", [401, 403, 403, 200]],
    ["GET /_cluster/healthz", [200, 200, 200, 200]],
    ["GET /_cluster/backup", [401, 403, 403, 200]],
    ["PATCH /_cluster/config", [401, 403, 403, 200]],
    // A service's routes are not admin routes by default, whatever their paths.
    ["GET /stores/12", [401, 200, 200, 200]],
    ["PUT /files/menu", [401, 403, 200, 200]],
    ["POST /login", [200, 200, 200, 200]],
    // Different encodings of the same route.
    ["POST /%6eodes/n1/remove", [401, 403, 403, 200]],
    ["POST /nodes/n1/remove?x=/healthz", [401, 403, 403, 200]],
    ["GET /nowhere", [401, 404, 404, 404]],
  ] as const)("requires a token with a sufficient role for %s", async (request, statuses) => {
    const found = [undefined, ...ROLES].map((role) => statusOf(request, role));
    expect(await Promise.all(found)).toEqual(statuses);
  });

  it("logs the token's name for admin requests, and never the token", () => {
    expect(logged.filter((line) => line.includes('"by":"admin"')).length).toBeGreaterThan(0);
    for (const { token } of tokens) expect(logged.join()).not.toContain(token);
  });
});

describe("the roles of a service's routes", () => {
  async function start(roles: Record<string, Role>) {
    const server = createProblemServer();
    const routes = ["GET /stores/:id", "DELETE /keys/:id", "GET /keys/:id", "POST /orders"];
    void server.register(forwardRoutes(service, [...routes, "POST /files/mine"]));
    const access = new Access(tokens.map(({ known }) => known));
    guard(server, access, { routeRoles: roles });
    await server.ready();
    return { server };
  }

  it("stop the start if one names no route", async () => {
    const roles = {
      "GET /stores/:id": "read",
      "DELETE /keys/:id": "admin",
      "POST /files/mine": "write",
    };
    await start(roles);
    await expect(start({ ...roles, "POST /order": "admin" })).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining("no route table has POST /order,"),
    });
  });

  it("apply to every request that the route serves", async () => {
    const { server } = await start({ "GET /stores/:id": "admin", "POST /files/mine": "admin" });
    for (const request of ["GET /%73tores/1", "HEAD /stores/1", "POST /files/mine/"]) {
      const found = ROLES.map((role) => statusOf(request, role, server));
      expect([request, await Promise.all(found)]).toEqual([request, [403, 403, 200]]);
    }
  });
});
