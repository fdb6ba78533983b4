import type { FastifyInstance, InjectOptions } from "fastify";
import { once } from "node:events";
import { connect } from "node:net";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";

const MENU = { dishes: Array.from({ length: 200 }, (_, at) => `dish ${at}`) };
const JSON_TYPE = { "content-type": "application/json" };

describe("an HTTP server of the cluster", () => {
  let server: FastifyInstance;

  beforeEach(() => {
    server = createProblemServer();
    server.get("/menu/:id", async () => MENU);
    server.put("/menu/:id", async ({ body }) => body);
  });

  afterEach(() => server.close());

  it.each<[string, InjectOptions, number, RegExp]>([
    ["a path with invalid percent-encoding", { url: "/menu/%zz" }, 400, /%zz/],
    ["an unknown path", { url: "/nothing" }, 404, /not found: GET \/nothing/],
    [
      "a known path with another method",
      { method: "DELETE", url: "/menu/1" },
      405,
      /GET, HEAD, PUT/,
    ],
    [
      "a compressed body",
      {
        method: "PUT",
        url: "/menu/1",
        headers: { ...JSON_TYPE, "content-encoding": "gzip" },
        payload: "x",
      },
      415,
      /gzip/,
    ],
    [
      "a body in Latin-1",
      {
        method: "PUT",
        url: "/menu/1",
        headers: JSON_TYPE,
        payload: Buffer.from('"süß"', "latin1"),
      },
      400,
      /UTF-8/,
    ],
    [
      "invalid JSON",
      { method: "PUT", url: "/menu/1", headers: JSON_TYPE, payload: "{" },
      400,
      /JSON/,
    ],
  ])("responds to %s with a problem document", async (_, request, status, detail) => {
    const answer = await server.inject(request);
    expect(answer.headers["content-type"]).toContain("application/problem+json");
    expect(answer.json()).toMatchObject({ status, detail: expect.stringMatching(detail) });
    expect(answer.statusCode).toBe(status);
  });

  it("lists a path's methods in `Allow`, for 405 and OPTIONS", async () => {
    for (const [method, status] of [
      ["POST", 405],
      ["OPTIONS", 204],
      ["PROPFIND", 405],
    ] as const) {
      const answer = await server.inject({ method: method as "POST", url: "/menu/1?x=1" });
      const { allow } = answer.headers;
      expect({ status: answer.statusCode, allow }).toEqual({
        status,
        allow: "GET, HEAD, PUT, OPTIONS",
      });
    }
  });

  it("ignores a trailing slash, unless a route has one", async () => {
    server.post("/orders", async ({ query }) => query);
    server.get("/a", async () => "without");
    server.get("/a/", async () => "with");
    const posted = await server.inject({ method: "POST", url: "/orders/?next=/" });
    expect(posted.json()).toEqual({ next: "/" });
    expect((await server.inject("/menu/1/")).json()).toEqual(MENU);
    expect((await server.inject("/orders/")).headers.allow).toBe("POST, OPTIONS");
    expect((await server.inject("/a/")).body).toBe("with");
  });

  it("writes a route's exception to standard error, with its stack and without the URL", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    server.get("/bug/:id", () => Promise.reject(new TypeError("no rooms")));
    expect((await server.inject("/bug/private")).statusCode).toBe(500);
    const { msg, error } = JSON.parse(String(write.mock.calls[0]?.[0]));
    expect(msg).toBe("GET /bug/:id failed");
    expect(error.stack).toMatch(/no rooms[^]*problem-server\.test\.ts/);
  });

  it("truncates a long path in an error", async () => {
    const { detail } = (await server.inject({ url: `/${"x".repeat(5_000)}` })).json();
    expect(detail.length).toBeLessThan(150);
  });

  it.each([
    [
      "headers that are too long",
      `GET / HTTP/1.1\r\nhost: a\r\nx: ${"x".repeat(20_000)}\r\n\r\n`,
      431,
    ],
    ["input that is not HTTP", "hello\r\n\r\n", 400],
  ])("writes a problem document to the socket for %s", async (_, sent, status) => {
    const { port } = new URL(await server.listen({ host: "127.0.0.1", port: 0 }));
    const socket = connect(Number(port), "127.0.0.1");
    let answer = "";
    socket.on("data", (chunk) => (answer += chunk));
    socket.write(sent);
    await once(socket, "end");
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
    expect(JSON.parse(answer.split("\r\n\r\n")[1]!)).toMatchObject({ status });
  });
});
