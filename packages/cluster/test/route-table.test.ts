import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { Api, callApi, createProblemServer, respond } from "../src/gateway/http/index.ts";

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

  it("warn about a default that cannot be applied", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const body = { anyOf: [object({ guests: { default: 1 } }), { type: "null" }] };
    expect(await send("POST /", { body }, "/", {})).toEqual({});
    expect(String(warn.mock.calls[0]?.[0])).toContain("default is ignored");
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
