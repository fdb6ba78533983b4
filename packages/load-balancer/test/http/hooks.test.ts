import { AsyncLocalStorage } from "node:async_hooks";
import type { IncomingMessage, RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import { request } from "undici";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createProxyHandler, type ProxyHandlerOptions } from "../../src/http/index.ts";
import { FakeBalancer } from "../undici/fake-balancer.ts";
import {
  eventually,
  proxied,
  proxiedServer,
  rawResponse,
  rawServer,
  SWITCHED,
  UPGRADE,
} from "./proxied.ts";

const mirror: RequestListener = (incoming, response) => {
  const { url, headers } = incoming;
  void text(incoming).then((body) => response.end(JSON.stringify({ url, headers, body })));
};

/** Sends header lines through a middleware and the proxy. Returns what the endpoint received. */
async function afterMiddleware(
  lines: string,
  middleware: (headers: IncomingMessage["headers"]) => void,
): Promise<Record<string, string>> {
  const { front } = await proxiedServer(mirror);
  front.server.prependListener("request", ({ headers }) => middleware(headers));
  const head = `GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n${lines}\r\n`;
  const [, body = ""] = (await rawResponse(front.port, head)).split("\r\n\r\n");
  return (JSON.parse(body) as { headers: Record<string, string> }).headers;
}

describe("headers that middleware changed", () => {
  it("are forwarded as set, replaced or deleted, whatever the case of the name", async () => {
    const lines = "X-User: 1\r\nX-User: 2\r\nX-Role: admin\r\nCookie: a=1\r\n";
    const seen = await afterMiddleware(lines, (headers) => {
      Object.assign(headers, { "x-user": 7, "X-Role": "guest", "x-new": ["a", "b"], host: "y" });
      delete headers.cookie;
    });
    expect(seen).toMatchObject({ "x-user": "7", "x-role": "guest", "x-new": "a, b", host: "y" });
    expect(seen).not.toHaveProperty("cookie");
  });

  it("cannot be removed by the client's Connection header", async () => {
    const seen = await afterMiddleware("Connection: x-user, x-role\r\nX-Role: admin\r\n", (all) => {
      Object.assign(all, { "x-user": "7", "x-role": "guest" });
    });
    expect(seen).toMatchObject({ "x-user": "7", "x-role": "guest" });
  });

  it("replace forwarding headers, while an untrusted client's own are still dropped", async () => {
    const lines = "X-Forwarded-For: 192.0.2.1\r\nX-Forwarded-For: 192.0.2.2\r\n";
    const seen = await afterMiddleware(lines, (all) => void (all["x-forwarded-proto"] = "https"));
    expect(seen).toMatchObject({ "x-forwarded-for": "127.0.0.1", "x-forwarded-proto": "https" });
  });

  it("cannot change the framing of the request", async () => {
    const seen = await afterMiddleware("", (headers) => {
      Object.assign(headers, { "Content-Length": "9", "transfer-encoding": "chunked" });
    });
    expect(seen).not.toHaveProperty("content-length");
    expect(seen).not.toHaveProperty("transfer-encoding");
  });

  it("the endpoint receives only the Authorization that middleware saw", async () => {
    const endpoint = await rawServer((socket) => socket.end("HTTP/1.1 204 No Content\r\n\r\n"));
    const { front } = await proxied([endpoint.port]);
    const lines = "Authorization: first\r\nAuthorization: second\r\n";
    await rawResponse(front.port, `GET / HTTP/1.1\r\nHost: x\r\n${lines}\r\n`, "\r\n\r\n");
    expect(endpoint.received[0]?.match(/Authorization: \w+/g)).toEqual(["Authorization: first"]);
  });

  it("an invalid value results in 500", async () => {
    const { front, upstream } = await proxiedServer(mirror);
    front.server.prependListener("request", ({ headers }) => void (headers["x-a"] = "1\r\nb: 2"));
    expect((await request(front.url)).statusCode).toBe(500);
    expect(upstream.requests).toEqual([]);
  });
});

describe("hooks", () => {
  it("rewriteRequest changes the path, the headers and the body", async () => {
    const { front } = await proxiedServer(mirror, {
      rewriteRequest(upstream, incoming) {
        upstream.path = `/v2${upstream.path}`;
        upstream.headers.set("x-method", incoming.method ?? "");
        upstream.headers.set("content-length", "1");
        upstream.headers.delete("cookie");
        upstream.body = "replaced é";
      },
    });
    const post = { method: "POST", headers: { cookie: "a=1" }, body: "original" };
    const seen = await (await request(`${front.url}/a`, post)).body.json();
    expect(seen).toMatchObject({ url: "/v2/a", body: "replaced é" });
    expect(seen).toHaveProperty("headers.x-method", "POST");
    expect(seen).not.toHaveProperty("headers.cookie");
  });

  it("rewriteResponse changes the status and the headers, but not the length", async () => {
    const { front } = await proxiedServer(
      (_, response) => {
        response.setHeader("set-cookie", ["a=1", "b=2"]).setHeader("server", "x").end("page");
      },
      {
        rewriteResponse(upstream) {
          upstream.status = 203;
          upstream.headers.delete("server");
          upstream.headers.set("x-endpoint", upstream.endpoint.id);
          upstream.headers.set("content-length", "1");
        },
      },
    );
    const { statusCode, headers, body } = await request(front.url);
    expect([statusCode, await body.text()]).toEqual([203, "page"]);
    expect(headers).toMatchObject({ "x-endpoint": "a", "set-cookie": ["a=1", "b=2"] });
    expect(headers).not.toHaveProperty("server");
  });

  it("both hooks apply to a WebSocket handshake", async () => {
    const endpoint = await rawServer((socket) => socket.write(SWITCHED));
    const { front } = await proxied([endpoint.port], {
      rewriteRequest: ({ headers }) => headers.set("x-in", "1"),
      rewriteResponse: ({ headers }) => headers.set("x-out", "2"),
    });
    expect(await rawResponse(front.port, UPGRADE, "\r\n\r\n")).toMatch(/ 101 [^]*x-out: 2/);
    expect(endpoint.received[0]).toContain("x-in: 1");
  });

  it("rewriteResponse runs in the async context of its own request", async () => {
    const storage = new AsyncLocalStorage<string | undefined>();
    onTestFinished(() => storage.disable());
    const { front, proxy } = await proxiedServer(mirror, {
      pool: { connections: 1 },
      rewriteResponse: ({ headers }) => headers.set("x-context", String(storage.getStore())),
    });
    front.server.removeAllListeners("request").on("request", (incoming, response) => {
      storage.run(incoming.url, proxy, incoming, response);
    });
    for (const path of ["/1", "/2"]) {
      expect((await request(front.url + path)).headers["x-context"]).toBe(path);
    }
  });

  const FAULTS: Record<string, (message: { readonly headers: Headers }) => unknown> = {
    throws: () => JSON.parse("secret"),
    "throws undefined": () => {
      // oxlint-disable-next-line no-throw-literal
      throw undefined;
    },
    "returns a rejected promise": () => Promise.reject(new Error("secret")),
    "sets a line break": ({ headers }) => headers.set("x-a", "secret\r\nb: 2"),
    "sets a control character": ({ headers }) => headers.set("x-a", "secret\u0001"),
    "sets an invalid path or status": (message) => Object.assign(message, { path: "", status: 9 }),
  };

  describe.each(["rewriteRequest", "rewriteResponse"])("%s", (name) => {
    it.each(Object.entries(FAULTS))("fails only its own request if it %s", async (_, fault) => {
      const hook = (message: { readonly headers: Headers }, { url }: IncomingMessage): unknown =>
        url === "/good" ? undefined : fault(message);
      const { front, fake, errors, upstream } = await proxiedServer(mirror, { [name]: hook });
      upstream.server.on("upgrade", (_request, socket) => socket.end(SWITCHED));
      const failed = await request(`${front.url}/bad`);
      expect(await failed.body.text()).toBe(`500 Internal Server Error: the ${name} hook failed\n`);
      expect(await rawResponse(front.port, UPGRADE)).toMatch(/^HTTP\/1\.1 500 /);
      expect((await request(`${front.url}/good`)).statusCode).toBe(200);
      expect(errors.map(([status]) => status)).toEqual([500, 500]);
      await eventually(() => fake.inFlight === 0);
      expect(fake.outcomes.filter((outcome) => outcome?.kind === "failure")).toEqual([]);
    });
  });

  it("an onError callback that throws causes one warning and no crash", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { front } = await proxied([], { onError: () => JSON.parse("") as void });
    expect((await request(front.url)).statusCode).toBe(503);
    expect((await request(front.url, { method: "TRACE" })).statusCode).toBe(405);
    expect(warn).toHaveBeenCalledOnce();
  });
});

describe("options", () => {
  it.each([
    [{ headersTimeoutMs: "3000" }, /headersTimeoutMs .* not "3000"/],
    [{ drainTimeoutMs: Number.NaN }, /drainTimeoutMs .* not NaN/],
    [{ upgrades: "websocket" }, /upgrades must be an array/],
    [{ hostHeader: "client" }, /hostHeader must be "request" or "endpoint"/],
    [{ forwarding: { trust: "false" } }, /forwarding\.trust/],
    [{ affinity: {} }, /affinity must have a cookie or a header/],
    [{ affinity: { cookie: "a", attributes: "; a\nb" } }, /affinity\.attributes/],
  ])("%j is rejected by name", (options, message) => {
    const { balancer } = new FakeBalancer([]);
    expect(() => createProxyHandler(balancer, options as ProxyHandlerOptions)).toThrow(message);
  });
});
