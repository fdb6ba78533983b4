import { createServer } from "node:http";
import { expect, it } from "vitest";
import type { ProxyHandlerOptions } from "../../src/http/index.ts";
import { listen, proxiedServer, rawResponse } from "./proxied.ts";

/** Sends a request through middleware that sets a tenant and a host. Returns what arrived. */
async function send(target: string, lines: string, options?: ProxyHandlerOptions): Promise<string> {
  const { proxy } = await proxiedServer(
    ({ headers }, response) => response.end(`${headers.host} ${String(headers["x-tenant"])}`),
    options,
  );
  const guarded = createServer((request, response) => {
    Object.assign(request.headers, { "x-tenant": "acme", host: "shop" });
    proxy(request, response);
  });
  const head = `GET ${target} HTTP/1.1\r\nConnection: close\r\n${lines}\r\n\r\n`;
  const response = await rawResponse(await listen(guarded), head);
  return response.startsWith("HTTP/1.1 200")
    ? response.split("\r\n\r\n")[1]!
    : response.slice(9, 12);
}

it.each([
  ["/", "Host: shop\r\nX-Tenant: acme\r\nConnection: X-Tenant", "400"],
  ["/", "Host: shop\r\nX-Tenant: acme-2\r\nConnection: te, x-tenant", "400"],
  ["/", "Host: shop\r\nConnection: X-Tenant", "shop acme"],
  [
    "/",
    "Host: shop\r\nConnection: TE, HTTP2-Settings\r\nTE: trailers\r\nHTTP2-Settings: a",
    "shop acme",
  ],
  ["/", "Host: shop.test", "shop acme"],
  ["http://admin/", "Host: shop", "400"],
  ["http://shop/", "Host: shop", "shop acme"],
  ["http://shop:80/", "Host: shop", "shop:80 acme"],
  ["http://shop/", "Host: shop:80", "shop acme"],
  ["http://shop:443/", "Host: shop", "400"],
])(
  "the endpoint sees the middleware's headers or nothing: %s %j",
  async (target, lines, result) => {
    expect(await send(target, lines)).toBe(result);
  },
);

it('connectionHeaders: "remove" drops a listed header behind middleware', async () => {
  const lines = "Host: shop\r\nX-Tenant: acme\r\nConnection: X-Tenant";
  expect(await send("/", lines, { connectionHeaders: "remove" })).toBe("shop undefined");
});
