import { expect, it } from "vitest";
import { createProxyHandler } from "../../src/http/index.ts";
import { createLoadBalancer } from "../../src/index.ts";
import { serve } from "../undici/test-server.ts";

it("a route that fails on every server does not move a sticky session", async () => {
  const endpoints = [];
  for (const id of ["a", "b"]) {
    const { port } = await serve(({ url }, response) => {
      response.writeHead(url === "/bug" ? 500 : 200).end(id);
    });
    endpoints.push({ id, host: "127.0.0.1", port });
  }
  await using balancer = createLoadBalancer({ endpoints, retry: { maxAttempts: 2 } });
  await using proxy = createProxyHandler(balancer, { affinity: { cookie: "server" } });
  const origin = `http://127.0.0.1:${(await serve(proxy)).port}`;
  const first = await fetch(origin);
  const [cookie] = first.headers.getSetCookie()[0].split(";");
  const failed = await fetch(`${origin}/bug`, { headers: { cookie } });
  expect(await failed.text()).not.toBe(await first.text());
  expect([failed.status, failed.headers.getSetCookie()]).toEqual([500, []]);
});
