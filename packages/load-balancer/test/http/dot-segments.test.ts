import { createServer, type RequestListener } from "node:http";
import express from "express";
import { describe, expect, it } from "vitest";
import { normalizeTarget } from "../../src/http/ambiguous-path.ts";
import { routeUpgrades } from "../../src/http/index.ts";
import { listen, proxiedServer, rawResponse } from "./proxied.ts";

const ok: RequestListener = (_, response) => response.end();
const CLOSE = "Connection: close";
const WEB_SOCKET = "Connection: Upgrade\r\nUpgrade: websocket";

async function statusOf(port: number, path: string, lines = CLOSE): Promise<string> {
  const response = await rawResponse(port, `GET ${path} HTTP/1.1\r\nHost: x\r\n${lines}\r\n\r\n`);
  return response.slice(9, 12);
}

describe("dot segments", () => {
  it("result in 400 in any encoding, also for upgrades", async () => {
    const { front, upstream } = await proxiedServer(ok);
    const dots = ["..", ".", "%2e%2E", ".%2e", "%2e", "..;x", ".\t."];
    const others = ["/a\\..\\b", "/a%2F..%5cb", "/a/..", "/a/..?b", "/a/..#b", "http://x/a/../b"];
    for (const path of [...dots.map((segment) => `/a/${segment}/b`), ...others]) {
      expect([path, await statusOf(front.port, path)]).toEqual([path, "400"]);
      expect([path, await statusOf(front.port, path, WEB_SOCKET)]).toEqual([path, "400"]);
    }
    expect(upstream.requests).toEqual([]);
  });

  it("result in 400 if a rewrite removes or creates them", async () => {
    const { front } = await proxiedServer(ok, { rewritePath: (path) => `/${path.slice(4)}` });
    expect(await statusOf(front.port, "/../admin")).toBe("400");
    expect(await statusOf(front.port, "/api../admin")).toBe("400");
  });

  it("do not include other dots, or the query", async () => {
    const { front, upstream } = await proxiedServer(ok);
    const paths = ["/.well-known/a", "/a../..b/...", "/a?next=/../b", "/a%2Fb.c"];
    for (const path of paths) await statusOf(front.port, path);
    expect(upstream.requests).toEqual(paths.map((path) => `GET ${path}`));
  });

  it("are forwarded unchanged with allowDotSegments", async () => {
    const { front, upstream } = await proxiedServer(ok, { allowDotSegments: true });
    await statusOf(front.port, "/a/../%2e/b");
    expect(upstream.requests).toEqual(["GET /a/../%2e/b"]);
  });
});

describe("empty segments and needless escapes", () => {
  it("cannot bypass an Express guard, although mounting removes a slash", async () => {
    const { proxy, upstream } = await proxiedServer(ok);
    const app = express().use("/api/admin", (_, response) => response.sendStatus(401));
    const port = await listen(createServer(app.use("/api", proxy)));
    for (const path of ["/api//admin", "/api/%61dmin", "/api///%61dmin//"]) {
      expect([path, (await fetch(`http://127.0.0.1:${port}${path}`)).status]).toEqual([path, 401]);
    }
    expect(await statusOf(port, "http://x/api//admin")).toBe("308");
    expect(upstream.requests).toEqual([]);
  });

  it("are redirected behind middleware, with the method, body and query", async () => {
    const { proxy, upstream } = await proxiedServer((request, response) => request.pipe(response));
    const port = await listen(createServer(express().use("/api", proxy)));
    for (const path of ["/api//a%2Db?c=//%61", "/api/a-b//"]) {
      const response = await fetch(`http://127.0.0.1:${port}${path}`, {
        method: "POST",
        body: "x",
      });
      expect(await response.text()).toBe("x");
    }
    expect(upstream.requests).toEqual(["POST /a-b?c=//%61", "POST /a-b/"]);
  });

  it("are forwarded unchanged by a server's only listener, also for upgrades", async () => {
    const { front, upstream } = await proxiedServer(ok);
    for (const lines of [CLOSE, WEB_SOCKET.replace("Upgrade", "Upgrade, close")]) {
      await rawResponse(front.port, `GET //a/%62 HTTP/1.1\r\nHost: x\r\n${lines}\r\n\r\n`, "\r\n");
    }
    expect(upstream.requests).toEqual(["GET //a/%62", "GET //a/%62"]);
  });

  it("are redirected under attach if a hook or another listener may be a guard", async () => {
    const listened = await proxiedServer(ok);
    listened.front.server.prependListener("request", () => {});
    const hooked = await proxiedServer(ok, { rewriteRequest: () => {} });
    for (const { front } of [listened, hooked])
      expect(await statusOf(front.port, "//a")).toBe("308");
  });

  it("are never redirected to another host", async () => {
    expect(normalizeTarget("//site.test/a")).toBe("/site.test/a");
    expect(normalizeTarget("http://site.test//a")).toBe("/a");
    const { front } = await proxiedServer(ok, { rewritePath: (path) => path });
    for (const path of ["//\\site.test", "/\\site.test//"]) {
      expect([path, await statusOf(front.port, path)]).toEqual([path, "400"]);
    }
  });

  it('give an error that names the cause and the option with "reject"', async () => {
    const { front, errors } = await proxiedServer(ok, { ambiguousPaths: "reject" });
    for (const path of ["//a", "/%5F"]) await statusOf(front.port, path);
    expect(errors).toEqual([
      [400, expect.stringMatching(/empty segment.*ambiguousPaths/)],
      [400, expect.stringMatching(/percent-encoded letter.*ambiguousPaths/)],
    ]);
  });

  it('are forwarded unchanged with "forward", which still rejects dot segments', async () => {
    const { proxy, upstream } = await proxiedServer(ok, { ambiguousPaths: "forward" });
    const port = await listen(createServer(express().use(proxy)));
    expect([await statusOf(port, "/a//%61"), await statusOf(port, "/a/..")]).toEqual([
      "200",
      "400",
    ]);
    expect(upstream.requests).toEqual(["GET /a//%61"]);
  });

  it("include exactly the escapes of letters, digits, - and _", () => {
    for (let code = 0; code < 256; code++) {
      const url = `/a%${code.toString(16).padStart(2, "0")}b`;
      const character = String.fromCharCode(code);
      expect(normalizeTarget(url)).toBe(/[\w-]/.test(character) ? `/a${character}b` : url);
    }
  });

  it("do not include an embedded URL, the query, or the result of a rewrite", async () => {
    const { front, upstream } = await proxiedServer(ok, { rewritePath: (path) => `/v1/${path}` });
    const paths = ["/resize/https://site.test/a.png", "/a?next=//b&c=%61"];
    for (const path of paths) await statusOf(front.port, path);
    expect(upstream.requests).toEqual(paths.map((path) => `GET /v1/${path}`));
  });

  it("are forwarded unchanged with allowDotSegments", async () => {
    const { front, upstream } = await proxiedServer(ok, {
      allowDotSegments: true,
      rewriteRequest: () => {},
    });
    await statusOf(front.port, "/a//%61");
    expect(upstream.requests).toEqual(["GET /a//%61"]);
  });
});

describe("encoded slashes and backslashes", () => {
  const PATHS = ["/api%2fadmin", "/api%2Fadmin", "/api%5Cadmin", "/api\\admin"];

  it("cannot bypass a guard, also in upgrades and after a redirect", async () => {
    const { proxy, upstream, errors } = await proxiedServer(ok);
    const app = express().use("/api/admin", (_, response) => response.sendStatus(401));
    const server = createServer(app.use(proxy));
    routeUpgrades(server);
    const port = await listen(server);
    for (const path of [...PATHS, "http://x/api%2fadmin", "//api%2fadmin"]) {
      expect([path, await statusOf(port, path)]).toEqual([path, "400"]);
      expect([path, await statusOf(port, path, WEB_SOCKET)]).toEqual([path, "400"]);
    }
    expect((await fetch(`http://127.0.0.1:${port}/api%%32fadmin`)).status).toBe(400);
    expect(errors[0]).toEqual([400, expect.stringMatching(/encoded slash.*encodedSlashes/)]);
    await statusOf(port, "/a?next=%2f%5c\\");
    expect(upstream.requests).toEqual(["GET /a?next=%2f%5c\\"]);
  });

  it.each([
    { ambiguousPaths: "reject", encodedSlashes: "forward" },
    { ambiguousPaths: "forward" },
    { allowDotSegments: true },
  ] as const)("are forwarded by middleware with %j", async (options) => {
    const { proxy, upstream } = await proxiedServer(ok, options);
    const port = await listen(createServer(express().use(proxy)));
    for (const path of PATHS) await statusOf(port, path);
    expect(upstream.requests).toEqual(PATHS.map((path) => `GET ${path}`));
  });

  it.each([
    [{}, "200"],
    [{ encodedSlashes: "reject" }, "400"],
  ] as const)("with %j get %s from a server's only listener", async (options, status) => {
    const { front } = await proxiedServer(ok, options);
    expect(await statusOf(front.port, "/projects/group%2Fname")).toBe(status);
  });
});
