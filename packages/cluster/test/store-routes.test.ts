import type { KvClient } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { expect, it, onTestFinished } from "vitest";
import { storeRoutes } from "../src/app/store-routes.ts";
import { guard } from "../src/gateway/administration/guard.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { Access, generateToken } from "../src/nodes/machines/access.ts";

const ADMIN = generateToken("ada", "admin");
const WRITER = generateToken("bob", "write");

function gatewayOver(store: Partial<KvClient>) {
  const gateway = createProblemServer();
  onTestFinished(() => gateway.close());
  guard(gateway, new Access([ADMIN.known, WRITER.known]));
  storeRoutes(gateway, new Map([["items", store as KvClient]]));
  return (method: "GET" | "PUT" | "DELETE" | "POST", path: string, { token } = ADMIN) =>
    gateway.inject({
      method,
      url: `/_cluster/stores/${path}`,
      headers: { authorization: `Bearer ${token}` },
      ...(method === "PUT" && { payload: { value: "é" } }),
    });
}

it("the store routes return exact values, and reclaim can be repeated", async () => {
  const local = await startLocalKv();
  onTestFinished(() => local[Symbol.asyncDispose]());
  const store = await local.client();
  const send = gatewayOver(store);
  await send("PUT", "items/key?key=a");
  await store.put("b", Uint8Array.of(255));
  expect((await send("GET", "items/key?key=a")).json()).toEqual({ value: "é", modRevision: 2 });
  expect((await send("GET", "items/key?key=b")).json()).toEqual({ base64: "/w==", modRevision: 3 });
  expect((await send("DELETE", "items/key?key=a")).json()).toEqual({ deleted: 1 });
  expect((await send("GET", "items/key?key=a")).statusCode).toBe(404);
  expect((await send("POST", "items/reclaim")).json()).toEqual({ revision: 5 });
  expect((await send("POST", "items/reclaim")).json()).toEqual({ revision: 6 });
});

it("the store routes need the admin role, and protect Quorate's own keys", async () => {
  const send = gatewayOver({});
  expect((await send("POST", "items/reclaim", WRITER)).statusCode).toBe(403);
  expect((await send("GET", "items/key?key=a", WRITER)).statusCode).toBe(403);
  for (const method of ["PUT", "DELETE"] as const) {
    expect((await send(method, "items/key?key=a", WRITER)).statusCode).toBe(403);
    for (const path of [
      "items/key?key=%00a",
      "items/key?key=transactions/locks/a",
      "coordination/key?key=a",
    ]) {
      expect((await send(method, path)).statusCode).toBe(400);
    }
  }
});

it("the store routes report an unknown outcome as such", async () => {
  const send = gatewayOver({ put: async () => ({ kind: "unknown", reason: "timeout" }) });
  const response = await send("PUT", "items/key?key=a");
  expect([response.statusCode, response.json().outcome]).toEqual([504, "unknown"]);
});
