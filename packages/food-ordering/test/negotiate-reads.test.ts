import { createProblemServer } from "@quorate/cluster/administration";
import type { FastifyInstance } from "fastify";
import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { negotiateReads } from "../src/gateway/negotiate-reads.ts";

const MENU = { dishes: Array.from({ length: 200 }, (_, at) => `dish ${at}`) };

describe("a server that negotiates reads", () => {
  let server: FastifyInstance;

  beforeEach(() => {
    server = createProblemServer();
    negotiateReads(server);
    server.get("/menu/:id", async () => MENU);
  });

  afterEach(() => server.close());

  it("keeps a route's own ETag, so that clients can send it in If-Match", async () => {
    server.get("/room", (_, reply) => reply.header("etag", '"v1"').send(MENU));
    expect((await server.inject("/room")).headers.etag).toBe('"v1"');
    const headers = { "if-none-match": '"v1"' };
    expect((await server.inject({ url: "/room", headers })).statusCode).toBe(304);
  });

  it("responds 304 when the ETag matches", async () => {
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
  ])("compresses a large response if the client accepts gzip: %j", async (accepted, isZipped) => {
    const headers = accepted === undefined ? {} : { "accept-encoding": accepted };
    const { rawPayload, headers: answered } = await server.inject({ url: "/menu/1", headers });
    expect(answered["content-encoding"]).toBe(isZipped ? "gzip" : undefined);
    expect(answered.vary).toBe("accept-encoding");
    const body = isZipped ? gunzipSync(rawPayload) : rawPayload;
    expect(JSON.parse(body.toString())).toEqual(MENU);
  });
});
