import { startLocalKv } from "@quorate/kv/local";
import { expect, it } from "vitest";
import { Administration, createProblemServer } from "../src/gateway/administration/index.ts";
import { respond } from "../src/gateway/http/answers.ts";
import { Api } from "../src/gateway/http/api.ts";
import { forwardRoutes } from "../src/gateway/forward-routes.ts";
import { generateToken } from "../src/nodes/machines/access.ts";

it("a PATCH that shares its schema with a PUT changes only the fields that it has", async () => {
  const properties = {
    name: { type: "string" },
    guests: { type: "integer", default: 1 },
    isPaid: { type: "boolean", default: false },
  };
  const schemas = { body: { type: "object", properties } };
  let booking = {};
  const save = (next: object) => respond(200, (booking = next));
  const server = createProblemServer();
  new Api({
    "PUT /booking": { schemas, handle: async ({ body }) => save(body as object) },
    "PATCH /booking": {
      schemas,
      handle: async ({ body }) => save({ ...booking, ...(body as object) }),
    },
  }).serveHttp(server);

  const payload = { name: "Ada", guests: 4, isPaid: true };
  await server.inject({ method: "PUT", url: "/booking", payload });
  await server.inject({ method: "PATCH", url: "/booking", payload: { name: "Ada L." } });
  expect(booking).toEqual({ name: "Ada L.", guests: 4, isPaid: true });
});

it("a service's write under /keys needs the role write, unless it has another", async () => {
  await using store = await startLocalKv();
  await using coordination = await store.client();
  const nodes = { coordination, config: {}, processes: { processes: [] }, members: { stop() {} } };
  const service = {
    forward: async () => ({ kind: "answered", service: "a1", answer: respond(200, {}) }),
  };
  const { token, known } = generateToken("web", "write");
  const revoke = async (options: object): Promise<number> => {
    await using gateway = createProblemServer();
    await using _ = new Administration(gateway, { nodes, tokens: [known], ...options } as never);
    void gateway.register(forwardRoutes(service as never, ["DELETE /keys/:id"]));
    const headers = { authorization: `Bearer ${token}` };
    return (await gateway.inject({ method: "DELETE", url: "/keys/7", headers })).statusCode;
  };

  expect(await revoke({})).toBe(200);
  expect(await revoke({ routeRoles: { "DELETE /keys/:id": "admin" } })).toBe(403);
});
