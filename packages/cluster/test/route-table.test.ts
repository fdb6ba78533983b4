import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { Api, callApi } from "../src/gateway/http/api.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { respond } from "../src/gateway/http/answers.ts";

const object = (properties: object) => ({ type: "object", properties });
const echo = async ({ params, query, body }) => respond(200, { ...params, ...query, ...body });

async function send(name: string, schemas: object, url: string, payload?: object) {
  const server = createProblemServer();
  new Api({ [name]: { schemas, handle: echo } }).serveHttp(server);
  const method = name.split(" ")[0] as "GET";
  return (await server.inject({ method, url, ...(payload && { payload }) })).json();
}

describe("a route's schemas", () => {
  const query = object({
    limit: { type: "integer", maximum: 100, default: 10 },
    free: { type: "boolean" },
    tag: { type: "array", items: { type: "string" } },
    q: { type: "string" },
  });
  const schemas = { query, params: object({ floor: { type: "integer" } }) };

  it.each([
    ["/2", { floor: 2, limit: 10 }],
    ["/2?limit=5&free=true&tag=sea&q=7", { floor: 2, limit: 5, free: true, tag: ["sea"], q: "7" }],
    ["/2?tag=a&tag=b", { floor: 2, limit: 10, tag: ["a", "b"] }],
  ])("convert %s to the declared types and add defaults", async (url, expected) => {
    expect(await send("GET /:floor", schemas, url)).toEqual(expected);
  });

  it.each(["/two", "/2?limit=", "/2?limit=101", "/2?limit=Infinity", "/2?free=1x", "/2?q=a&q=b"])(
    "reject %s",
    async (url) => expect(await send("GET /:floor", schemas, url)).toMatchObject({ status: 400 }),
  );

  it("can come from Zod, and never convert a body", async () => {
    const body = z.toJSONSchema(z.object({ guests: z.int().default(1), day: z.iso.date() }));
    const post = (payload: object) =>
      send("POST /", { body }, "/", { day: "2030-01-01", ...payload });
    expect(await post({})).toEqual({ guests: 1, day: "2030-01-01" });
    expect(await post({ guests: "2" })).toMatchObject({ detail: "body.guests must be integer" });
  });

  describe("keep a request that is valid as it was sent", () => {
    const [string, integer] = [{ type: "string" }, { type: "integer" }];
    const tags = { type: "array", items: string };

    it.each([
      [{ oneOf: [string, tags] }, "&a=sea", "sea"],
      [{ oneOf: [string, tags] }, "&a=sea&a=sun", ["sea", "sun"]],
      [{ oneOf: [integer, { const: "all" }] }, "&a=7", 7],
      [{ type: "array", items: integer }, "&a=1&a=2", [1, 2]],
      [{ anyOf: [integer, { type: "null" }] }, "&a=", null],
      [{ oneOf: [integer, { type: "boolean" }] }, "&a=false", false],
      [{ anyOf: [{ type: "boolean" }, integer] }, "&a=1", 1],
      [{ ...integer, default: null }, "", undefined],
      [{ ...string, format: "uuid", default: "" }, "", undefined],
      [{ type: ["string", "null"], default: null }, "", null],
      [{ ...integer, default: "10" }, "", 10],
    ])("in a query with %j and %j", async (a, sent, expected) => {
      const schema = object({ a, limit: integer, page: { ...integer, default: 1 } });
      const get = (url: string) => send("GET /", { query: schema }, url + sent);
      expect(await get("/?")).toEqual({ a: expected, page: 1 });
      expect(await get("/?limit=5")).toEqual({ a: expected, limit: 5, page: 1 });
    });

    it("in a path, even if it could be converted", async () => {
      const params = object({ id: { anyOf: [integer, string] }, floor: integer });
      expect(await send("GET /:id/:floor", { params }, "/007/2")).toEqual({ id: "007", floor: 2 });
    });

    it("in a body, by skipping only the invalid defaults", async () => {
      const room = object({ note: { ...string, default: null }, beds: { default: 1 } });
      const body = object({ rooms: { type: "array", items: room }, "a/b": room.properties.note });
      expect(await send("POST /", { body }, "/", { rooms: [{}, { note: "x" }] })).toEqual({
        rooms: [{ beds: 1 }, { beds: 1, note: "x" }],
      });
    });

    it("in a body that its defaults would make invalid as a whole", async () => {
      const body = { ...object({ a: { default: 1 } }), maxProperties: 1 };
      expect(await send("POST /", { body }, "/", { b: 2 })).toEqual({ b: 2 });
    });

    it("in the body of a PATCH, by skipping its defaults", async () => {
      const body = object({ room: object({ beds: { default: 1 } }) });
      expect(await send("PATCH /", { body, query }, "/", { room: {} })).toEqual({
        room: {},
        limit: 10,
      });
    });
  });

  it.each(["9007199254740993", "%20"])("reject %s, which a number would change", async (id) => {
    const params = object({ id: { type: "integer" } });
    expect(await send("GET /:id", { params }, `/${id}`)).toMatchObject({ status: 400 });
    const ids = object({ id: { type: "array", items: { type: "integer" } } });
    expect(await send("GET /", { query: ids }, `/?id=1&id=${id}`)).toMatchObject({ status: 400 });
  });

  it("supply the default of a required query parameter", async () => {
    const schema = { ...query, required: ["limit"] };
    expect(await send("GET /", { query: schema }, "/?free=true")).toEqual({
      limit: 10,
      free: true,
    });
  });

  it("skip a default inside anyOf", async () => {
    const body = { anyOf: [object({ guests: { default: 1 } }), { type: "null" }] };
    expect(await send("POST /", { body }, "/", {})).toEqual({});
  });

  it("decide whether a write can have an empty parameter, which is otherwise rejected", async () => {
    const params = object({ guest: { type: "string" } });
    expect(await send("PUT /rooms/:guest", { params }, "/rooms/")).toEqual({ guest: "" });
    expect(await send("PUT /rooms/:guest", {}, "/rooms/")).toMatchObject({
      detail: "params.guest must not be empty",
    });
  });
});

describe("respond", () => {
  it("sends a Map as an object and a Set as an array, at any depth", () => {
    const { body } = respond(200, new Map([["12", { guests: new Set(["ada"]), extras: {} }]]));
    expect(JSON.parse(body as string)).toEqual({ 12: { guests: ["ada"], extras: {} } });
  });

  it.each([
    [{ room: Promise.resolve(1) }, "room in the value of respond is a promise"],
    [new Map([[{}, 1]]), "a Map with objects as keys"],
  ])("rejects %o, which JSON would lose", (value, message) => {
    expect(() => respond(200, value)).toThrow(message);
  });
});

describe("a call over the transport", () => {
  async function serve(handle) {
    const clock = new VirtualClock();
    const network = createMemoryNetwork();
    const [service, gateway] = [network.transport("service"), network.transport("gateway")];
    new Api({ "PUT /": { schemas: {}, handle } }, { requestTimeoutMs: 50 }, { clock }).serve(
      service,
    );
    await Promise.all([service.start(), gateway.start()]);
    onTestFinished(async () => void (await Promise.all([service.stop(), gateway.stop()])));
    const request = { params: {}, query: {}, headers: {} };
    const response = callApi(gateway, "service", "PUT /", request, 60_000);
    return {
      clock,
      problem: response.then(({ body }) => JSON.parse(Buffer.from(body).toString())),
    };
  }

  it("to a slow handler gives 504, which the gateway does not retry", async () => {
    const handle = vi.fn<() => Promise<never>>(() => new Promise(() => {}));
    const { clock, problem } = await serve(handle);
    await expect.poll(() => handle).toHaveBeenCalled();
    await clock.advance(50);
    expect(await problem).toMatchObject({ status: 504, outcome: "unknown" });
  });

  it("names the limit that a response exceeds", async () => {
    const { problem } = await serve(async () => respond(200, "a".repeat(17 * 2 ** 20)));
    expect(await problem).toMatchObject({ status: 502, detail: expect.stringContaining("limit") });
  });
});
