import { startLocalKv } from "@quorate/kv/local";
import { createMemoryNetwork } from "@quorate/transport";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, it, onTestFinished } from "vitest";
import { createAppGateway } from "../src/app/app-gateway.ts";
import { ClusterPlan } from "../src/app/cluster-plan.ts";
import { generateToken, ROLES } from "../src/nodes/machines/access.ts";

/** The routes that need less than the role `admin`, without the prefix. */
const BELOW_ADMIN = {
  none: ["GET /", "GET /dashboard/FILE", "GET /healthz"],
  read: [
    "/alerts",
    "/config",
    "/dashboard",
    "/events",
    "/files",
    "/files/health",
    "/files/list",
    "/locks",
    "/metrics",
    "/status",
  ].map((path) => `GET ${path}`),
};
const PASSED = 299;

/** Starts a standard gateway that has every optional route, and whose handlers never run. */
async function startGateway(services: object, administration: object) {
  const store = await startLocalKv();
  const coordination = await store.client();
  const routes: { method: string; url: string }[] = [];
  const gateway = (context) => {
    const created = context.createGateway();
    created.server.addHook("preParsing", (_request, reply) => void reply.code(PASSED).send());
    return created;
  };
  const listen = ({ fastify }) =>
    fastify.addHook("onRoute", ({ method, url }) => {
      if (typeof method === "string") routes.push({ method, url });
    });
  const nodes = {
    coordination,
    known: { ids: () => ["n1"], transport: createMemoryNetwork().transport("gateway") },
    stores: new Map(),
    backup: {},
    files: {},
    config: {},
    processes: { processes: [] },
    members: { stop() {} },
  };
  const plan = new ClusterPlan({
    name: "hotel",
    program: import.meta.url,
    stores: ["rooms"],
    services,
    gateway,
  });
  subscribe("fastify.initialization", listen);
  const started = await createAppGateway(plan, {
    nodes,
    settings: {},
    instances: {},
    administration: { isDemo: true, ...administration },
  }).finally(() => unsubscribe("fastify.initialization", listen));
  onTestFinished(async () => {
    await started.stop();
    await coordination.stop();
    await store[Symbol.asyncDispose]();
  });
  return { server: started.server, routes };
}

const tokens = ROLES.map((role) => generateToken(role, role));
const known = tokens.map((each) => each.known);

it.each([
  ["at the root", {}, { tokens: known }],
  ["under the prefix", { api: { fetch } }, { tokens: known }],
  ["when the application needs no token", {}, { localToken: known.at(-1) }],
])("the cluster's own routes need their roles %s", async (_, services, administration) => {
  const { server, routes } = await startGateway(services, administration);
  expect(routes.length).toBeGreaterThan(50);
  for (const { method, url } of routes) {
    const path = url.replace(/^\/_cluster\/?/, "/").replace(/^\/dashboard\/.+/, "/dashboard/FILE");
    const name = `${method === "HEAD" ? "GET" : method} ${path}`;
    const passes = async (headers: object) =>
      (await server.inject({ method, url: url.replaceAll(/:\w+/g, "n1"), headers })).statusCode ===
      PASSED;
    const isOpen = BELOW_ADMIN.none.includes(name);
    expect(await passes({}), name).toBe(isOpen);
    for (const {
      token,
      known: { role },
    } of administration.tokens ? tokens : tokens.slice(-1)) {
      const expected = isOpen || role === "admin" || BELOW_ADMIN.read.includes(name);
      expect(await passes({ authorization: `Bearer ${token}` }), `${name} as ${role}`).toBe(
        expected,
      );
    }
  }
});
