import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer } from "../src/index.ts";

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

it.each(["attached", "behind a guard"])(
  "a proxy that is %s forwards harmless paths",
  async (how) => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    // Like nginx, the endpoint decodes the path and merges its slashes.
    const served = (path = "") => decodeURIComponent(path).replaceAll("//", "/");
    const port = await listen(createServer(({ url }, response) => response.end(served(url))));
    const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port }] });
    const proxy = createProxyHandler(balancer);
    onTestFinished(() => proxy.close());
    const front = createServer();
    if (how === "attached") proxy.attach(front);
    else {
      front.on("request", (request, response) => {
        if (request.url?.startsWith("/admin")) response.writeHead(401).end();
        else proxy(request, response);
      });
    }
    const origin = `http://127.0.0.1:${await listen(front)}`;

    for (const path of ["/v1//orders", "//users", "/orders/a%2Db"]) {
      const response = await fetch(origin + path);
      expect(await response.text()).toBe(served(path));
    }
    const { status } = await fetch(`${origin}/projects/group%2Fname`);
    expect(status).toBe(how === "attached" ? 200 : 400);
  },
);

it("execute retries a query on another replica if one does not have the table yet", async () => {
  const endpoints = ["lagging", "current"].map((id) => ({ id, host: "127.0.0.1", port: 5432 }));
  const balancer = createLoadBalancer({ endpoints, policy: "round-robin" });
  const missing = Object.assign(new Error('relation "orders" does not exist'), {
    code: "42P01",
    severity: "ERROR",
  });
  // More calls than the retry budget covers.
  for (let call = 0; call < 500; call++) {
    const result = balancer.execute(
      async ({ endpoint }) => (endpoint.id === "lagging" ? Promise.reject(missing) : "rows"),
      { idempotent: true },
    );
    await expect(result).resolves.toBe("rows");
  }
});
