import type { FastifyInstance, InjectOptions } from "fastify";
import { once } from "node:events";
import { connect } from "node:net";
import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createProblemServer, negotiateReads } from "../src/gateway/http/index.ts";

const MENU = { dishes: Array.from({ length: 200 }, (_, at) => `dish ${at}`) };
const JSON_TYPE = { "content-type": "application/json" };

describe("an HTTP server of the cluster", () => {
  let server: FastifyInstance;

  beforeEach(() => {
    server = createProblemServer();
    negotiateReads(server);
    server.get("/menu/:id", async () => MENU);
    server.put("/menu/:id", async ({ body }) => body);
  });

  afterEach(() => server.close());

  it.each<[string, InjectOptions, number, RegExp]>([
    ["a path that is no text", { url: "/menu/%zz" }, 400, /%zz/],
    ["an unknown path", { url: "/nothing" }, 404, /no GET \/nothing/],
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
      "what is no JSON",
      { method: "PUT", url: "/menu/1", headers: JSON_TYPE, payload: "{" },
      400,
      /JSON/,
    ],
  ])("answers %s with a problem document", async (_, request, status, detail) => {
    const answer = await server.inject(request);
    expect(answer.headers["content-type"]).toContain("application/problem+json");
    expect(answer.json()).toMatchObject({ status, detail: expect.stringMatching(detail) });
    expect(answer.statusCode).toBe(status);
  });

  it("says what a path is for: `Allow` with 405, and for OPTIONS", async () => {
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

  it("does not repeat a long path whole", async () => {
    const { detail } = (await server.inject({ url: `/${"x".repeat(5_000)}` })).json();
    expect(detail.length).toBeLessThan(150);
  });

  it.each([
    [
      "headers that are too long",
      `GET / HTTP/1.1\r\nhost: a\r\nx: ${"x".repeat(20_000)}\r\n\r\n`,
      431,
    ],
    ["what is no HTTP", "hello\r\n\r\n", 400],
  ])("answers %s with a problem document, too", async (_, sent, status) => {
    const { port } = new URL(await server.listen({ host: "127.0.0.1", port: 0 }));
    const socket = connect(Number(port), "127.0.0.1");
    let answer = "";
    socket.on("data", (chunk) => (answer += chunk));
    socket.write(sent);
    await once(socket, "end");
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
    expect(JSON.parse(answer.split("\r\n\r\n")[1]!)).toMatchObject({ status });
  });

  it("need not send again what has not changed", async () => {
    const { etag } = (await server.inject({ url: "/menu/1" })).headers;
    const again = (tag: string) =>
      server.inject({ url: "/menu/1", headers: { "if-none-match": tag } });
    for (const tag of [String(etag), `"other", ${etag}`, "*"]) {
      expect(await again(tag)).toMatchObject({ statusCode: 304, body: "" });
    }
    expect((await again('"other"')).json()).toEqual(MENU);
  });

  it.each([
    ["gzip", true],
    ["br, gzip;q=0.5", true],
    ["gzip;q=0", false],
    ["identity", false],
    [undefined, false],
  ])("compresses a longer answer for those who accept it: %j", async (accepted, isZipped) => {
    const headers = accepted === undefined ? {} : { "accept-encoding": accepted };
    const { rawPayload, headers: answered } = await server.inject({ url: "/menu/1", headers });
    expect(answered["content-encoding"]).toBe(isZipped ? "gzip" : undefined);
    expect(answered.vary).toBe("accept-encoding");
    const body = isZipped ? gunzipSync(rawPayload) : rawPayload;
    expect(JSON.parse(body.toString())).toEqual(MENU);
  });
});
