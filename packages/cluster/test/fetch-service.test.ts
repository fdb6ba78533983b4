import { createHmac, randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { Agent, get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { zValidator } from "@hono/zod-validator";
import { KvError } from "@quorate/kv";
import { VirtualClock } from "@quorate/runtime/testing";
import { Hono } from "hono";
import { setCookie } from "hono/cookie";
import { cors } from "hono/cors";
import { HTTPException } from "hono/http-exception";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { committed, errorResponse } from "../src/app/index.ts";
import { guard } from "../src/gateway/administration/guard.ts";
import { serveFetch } from "../src/gateway/http/fetch-service.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { proxyService } from "../src/gateway/proxied-service.ts";
import { Access, generateToken } from "../src/nodes/machines/access.ts";
import { makeCertificates, readCertificates } from "../src/nodes/machines/certificates.ts";

const HOST = "127.0.0.1";
const TIMEOUT_MS = 60_000;
const ADMIN = generateToken("ada", "admin");

/** A gateway with tokens in front of two instances, whose timeouts follow a manual clock. */
async function setUp(handle, { path = "/", isPublic = true, tls, proxy = {} } = {}) {
  const clock = new VirtualClock();
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const instances = await Promise.all(
    ["s1", "s2"].map((id) =>
      serveFetch({ id, handle, timeoutMs: TIMEOUT_MS, warn }, { host: HOST, port: 0, tls }, clock),
    ),
  );
  const endpoints = instances.map(({ port, scheme = "http" }, at) => ({
    id: `s${at + 1}`,
    host: HOST,
    port,
    url: `${scheme}://${HOST}:${port}`,
  }));
  const gateway = createProblemServer();
  const options = { path, isPublic, tls, proxy, requestTimeoutMs: TIMEOUT_MS };
  const balancer = proxyService(gateway, endpoints, [], options);
  guard(gateway, new Access([ADMIN.known]));
  gateway.get("/_cluster/status", () => ({ leader: "n1" }));
  await balancer.start();
  const url = await gateway.listen({ host: HOST, port: 0 });
  onTestFinished(async () => {
    await gateway.close();
    await balancer.stop();
    await Promise.all(instances.map((instance) => instance.close()));
  });
  const send = (target: string, init?: RequestInit) => fetch(url + target, init);
  return { url, send, gateway, instances, balancer, clock, warnings };
}

/** A promise that the test settles. */
function latch<T = void>() {
  let open!: (value: T) => void;
  const opened = new Promise<T>((resolve) => (open = resolve));
  return { open, opened };
}

describe("a Hono app behind the gateway", () => {
  it("has its validation, CORS, cookies and the paths that the admin routes would take", async () => {
    const query = z.object({ limit: z.coerce.number().default(10) });
    const app = new Hono().use(cors()).get("/status", zValidator("query", query), (c) => {
      for (const name of ["a", "b"]) setCookie(c, name, "1");
      return c.json(c.req.valid("query"));
    });
    const { send } = await setUp(app.fetch);
    const response = await send("/status?limit=5");
    expect(await response.json()).toEqual({ limit: 5 });
    expect(response.headers.getSetCookie()).toHaveLength(2);
    expect(response.headers.get("quorate-served-by")).toMatch(/^s[12]$/);
    expect(response.headers.has("quorate-worked-ms")).toBe(false);
    expect((await send("/status?limit=many")).status).toBe(400);
    const preflight = await send("/status", { method: "OPTIONS", headers: { origin: "http://a" } });
    expect(preflight.headers.get("access-control-allow-origin")).toBe("*");
  });

  it("receives a parameter with an encoded slash, without a warning", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const { send } = await setUp(new Hono().get("/:id", (c) => c.text(c.req.param("id"))).fetch);
    expect(await (await send("/group%2Fname")).text()).toBe("group/name");
    expect(warn).not.toHaveBeenCalled();
  });

  it.each<[string, Buffer, Record<string, string>]>([
    ["JSON", Buffer.from('{ "a":  1e400 }'), { "content-type": "application/json" }],
    ["compressed", gzipSync("text"), { "content-encoding": "gzip" }],
    ["large", randomBytes(3 * 2 ** 20), { "content-type": "not a media type" }],
  ])("receives a %s body byte for byte", async (_kind, body, headers) => {
    const sign = (bytes) => createHmac("sha256", "key").update(bytes).digest("hex");
    const app = new Hono().post("/", async (c) =>
      c.text(sign(Buffer.from(await c.req.arrayBuffer()))),
    );
    const { send } = await setUp(app.fetch);
    expect(await (await send("/", { method: "POST", body, headers })).text()).toBe(sign(body));
  });

  it("responds 503 to a rejected write and 504 to an unknown one, without an error handler", async () => {
    const app = new Hono().put("/:kind", (c) =>
      c.json(committed({ kind: c.req.param("kind"), reason: "timeout", result: 1 } as never)),
    );
    const { send } = await setUp(app.fetch);
    const put = async (kind: string) => (await send(`/${kind}`, { method: "PUT" })).status;
    expect(await Promise.all(["committed", "rejected", "unknown"].map(put))).toEqual([
      200, 503, 504,
    ]);
  });

  it("keeps its own exceptions with errorResponse, and reports a store's outage", async () => {
    const app = new Hono().onError((error, c) => errorResponse(error, c.req.raw));
    app.all("/store", () => Promise.reject(new KvError("unavailable", "no leader")));
    app.all("/own", () => Promise.reject(new HTTPException(401)));
    const { send } = await setUp(app.fetch);
    const responses = [send("/store"), send("/store", { method: "POST" }), send("/own")];
    expect((await Promise.all(responses)).map(({ status }) => status)).toEqual([503, 504, 401]);
  });
});

describe("a fetch service", () => {
  const echo = ({ url, headers }: Request) =>
    Response.json({ url, headers: Object.fromEntries(headers) });

  it("sees the client's URL and address, and forwarding headers only if it trusts them", async () => {
    const headers = { "x-forwarded-for": "192.0.2.1", "x-forwarded-proto": "https" };
    const direct = await setUp(echo);
    expect(await (await direct.send("/a/?b=c", { headers })).json()).toMatchObject({
      url: `${direct.url}/a/?b=c`,
      headers: { "x-forwarded-for": HOST },
    });
    const behindProxy = await setUp(echo, { proxy: { forwarding: { trust: true } } });
    expect(await (await behindProxy.send("/", { headers })).json()).toMatchObject({
      url: expect.stringMatching(/^https:/),
      headers: { "x-forwarded-for": `192.0.2.1, ${HOST}` },
    });
  });

  it("receives only the paths under its own", async () => {
    const { send } = await setUp(echo, { path: "/api" });
    const headers = { authorization: `Bearer ${ADMIN.token}` };
    const responses = await Promise.all(
      ["/api", "/api/a", "/apis"].map((at) => send(at, { headers })),
    );
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 404]);
  });

  it.each([
    { isPublic: true, token: undefined, service: 200, admin: 401, received: undefined },
    { isPublic: true, token: "own", service: 200, admin: 401, received: "Bearer own" },
    { isPublic: true, token: ADMIN.token, service: 200, admin: 200, received: undefined },
    { isPublic: false, token: "own", service: 401, admin: 401, received: undefined },
    { isPublic: false, token: ADMIN.token, service: 200, admin: 200, received: undefined },
  ])(
    "with isPublic $isPublic responds $service where an admin route responds $admin",
    async ({ isPublic, token, ...expected }) => {
      const { send } = await setUp(echo, { isPublic });
      const headers = token ? { authorization: `Bearer ${token}` } : {};
      const response = await send("/stores/1", { headers });
      expect({
        service: response.status,
        received: (await response.json()).headers?.authorization,
        admin: (await send("/_cluster/status", { headers })).status,
      }).toEqual(expected);
      expect((await send("/_cluster/ready", { headers })).ok).toBe(false);
    },
  );

  it("sends its headers before its first chunk, and is told when the client leaves", async () => {
    const aborted = latch();
    const stream = latch<ReadableStreamDefaultController>();
    const { send } = await setUp(({ signal }: Request) => {
      signal.addEventListener("abort", () => aborted.open());
      return new Response(new ReadableStream({ start: stream.open }));
    });
    const reader = (await send("/events")).body!.getReader();
    (await stream.opened).enqueue(Buffer.from("data: 1\n\n"));
    expect(Buffer.from((await reader.read()).value).toString()).toBe("data: 1\n\n");
    await reader.cancel();
    await aborted.opened;
  });

  it.each([
    ["has not read", () => {}],
    ["has read in part", ({ body }: Request) => body!.getReader().read()],
  ])("serves further requests after an upload that it %s", async (_how, read) => {
    const { send } = await setUp(async (request: Request) => {
      await read(request);
      return new Response("too large", { status: 413 });
    });
    for (const size of Array(8).fill(200_000)) {
      const response = await send("/", { method: "POST", body: randomBytes(size) });
      expect([response.status, await response.text()]).toEqual([413, "too large"]);
    }
  });

  it("can return the response of a server that compresses", async () => {
    const text = "room ".repeat(1_000);
    const headers = { "content-encoding": "gzip" };
    const upstream = await setUp(() => new Response(gzipSync(text), { headers }));
    const { send } = await setUp(() => upstream.send("/"));
    expect(await (await send("/")).text()).toBe(text);
  });

  it("never presents a failed stream as complete", async () => {
    vi.spyOn(process.stderr, "write").mockReturnValueOnce(true);
    const stream = latch<ReadableStreamDefaultController>();
    const { send } = await setUp(() => new Response(new ReadableStream({ start: stream.open })));
    const sent = send("/export");
    (await stream.opened).enqueue(Buffer.from("row 1"));
    const response = await sent;
    (await stream.opened).error(new Error("the scan failed"));
    await expect(response.text()).rejects.toThrow("terminated");
  });

  it.each(["GET", "HEAD", "PUT"])(
    "runs a slow %s once, aborts its signal and responds 504",
    async (method) => {
      const signals: AbortSignal[] = [];
      const { send, clock, warnings, balancer } = await setUp(async (request: Request) => {
        await request.text();
        signals.push(request.signal);
        return new Promise(() => {});
      });
      const response = send("/reset/secret?code=1", {
        method,
        ...(method === "PUT" && { body: "a" }),
      });
      await expect.poll(() => signals).toHaveLength(1);
      await clock.advance(TIMEOUT_MS);
      expect((await response).status).toBe(504);
      expect(warnings).toEqual([`${method} /reset/* exceeded requestTimeoutMs, ${TIMEOUT_MS} ms`]);
      expect(balancer.latencySums().processingMs).toBe(TIMEOUT_MS);
      await expect.poll(() => signals.map(({ aborted }) => aborted)).toEqual([true]);
    },
  );

  it.each([
    ["GET", 200, 2],
    ["PUT", 500, 1],
    ["DELETE", 500, 1],
    ["POST", 500, 1],
  ])("that fails one %s responds %i after %i calls", async (method, status, expected) => {
    let calls = 0;
    const { send } = await setUp(() => new Response(null, { status: ++calls === 1 ? 500 : 200 }));
    expect([(await send("/", { method })).status, calls]).toEqual([status, expected]);
  });

  it("gets a write that a stopped instance refused, and without an instance it is 503", async () => {
    const { send, instances } = await setUp(async (request) => new Response(await request.text()));
    await instances[0]!.close();
    const bodies = ["a", "b", "c", "d", "e", "f"];
    const post = async (body: string) => (await send("/", { method: "POST", body })).text();
    expect(await Promise.all(bodies.map(post))).toEqual(bodies);
    await instances[1]!.close();
    // The first request may still meet a connection that has just closed.
    await expect.poll(() => post("g")).toMatch(/^503 /);
  });

  it("finishes a request while it and the gateway close, and ends that connection", async () => {
    const [started, finished] = [latch(), latch<Response>()];
    const { send, gateway, instances } = await setUp(() => (started.open(), finished.opened));
    const sent = send("/", { method: "POST" });
    await started.opened;
    const closed = Promise.all([gateway.close(), ...instances.map((each) => each.close())]);
    await expect.poll(() => gateway.server.listening).toBe(false);
    finished.open(new Response("booked"));
    const response = await sent;
    expect([await response.text(), response.headers.get("connection")]).toEqual([
      "booked",
      "close",
    ]);
    await closed;
  });

  it("with certificates accepts the gateway, and no client without one", async () => {
    const directory = await mkdtemp(join(tmpdir(), "certificates-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    await makeCertificates({ cluster: "hotel", directory, machines: { [HOST]: ["s1"] } });
    const tls = await readCertificates(join(directory, HOST), "s1", HOST);
    const { send, instances } = await setUp(echo, { tls });
    expect((await send("/")).status).toBe(200);
    const anonymous = { host: HOST, port: instances[0]!.port, agent: new Agent({ ca: tls.ca }) };
    await expect(
      new Promise((resolve, reject) => get(anonymous, resolve).on("error", reject)),
    ).rejects.toThrow(/certificate required|socket hang up|ECONNRESET/);
  });
});

describe.each([{}, { "content-length": "4" }])("a response with the headers %j", (length) => {
  it.each(["early", "late", "absent"])(
    "retains bytes above 127 if its body is %s",
    async (when) => {
      const name = Buffer.from("отчёт.pdf").toString("latin1");
      const headers = { ...length, "content-disposition": name, "x-name": name };
      const head = latch();
      const { send } = await setUp(() => {
        const body = new ReadableStream({
          async start(stream) {
            if (when === "late") await head.opened;
            stream.enqueue(Buffer.from("body"));
            stream.close();
          },
        });
        return new Response(body, { headers });
      });
      const response = await send("/", { method: when === "absent" ? "HEAD" : "GET" });
      head.open();
      await response.text();
      expect(Object.fromEntries(response.headers)).toMatchObject(headers);
    },
  );
});
