import { once } from "node:events";
import { constants, createSecureServer, type ServerHttp2Stream } from "node:http2";
import { Readable } from "node:stream";
import { createAuthority } from "@quorate/servers/certificates";
import { fetch, request } from "undici";
import { describe, expect, it } from "vitest";
import { listen, rawServer } from "../http/proxied.ts";
import { dispatching } from "./dispatching.ts";
import { serve } from "./test-server.ts";

const CANCELLED = { kind: "cancelled" };
const TIMEOUT = { kind: "failure", reason: "timeout" };
const ERROR = { kind: "failure", reason: "error" };

/** The reason of `AbortSignal.timeout`. */
const DEADLINE = new DOMException("too late", "TimeoutError");

async function overHttp2(onStream: (stream: ServerHttp2Stream) => void) {
  const { ca, cert, key } = await (await createAuthority()).issue("localhost");
  const server = createSecureServer({ cert, key });
  server.on("stream", (stream) => onStream(stream.on("error", () => {})));
  const port = await listen(server);
  const pool = { allowH2: true, connect: { ca, servername: "localhost" } };
  const { fake, dispatcher } = dispatching([], { pool });
  fake.endpointsNow = [{ id: "a", host: "127.0.0.1", port, url: `https://127.0.0.1:${port}` }];
  return { fake, dispatcher };
}

describe("rejections", () => {
  it.each([404, 429, 501])("status %i is reported as such, and not retried", async (status) => {
    const server = await serve((_, response) => response.writeHead(status).end());
    const { fake, dispatcher } = dispatching([server.port]);
    await (await request("http://orders/", { dispatcher })).body.dump();
    expect(fake.outcomes).toEqual([{ kind: "success", status }]);
  });

  it("a rejection stays one if the caller does not read its body", async () => {
    const server = await serve((_, response) => response.writeHead(429).write("slow down"));
    const { fake, dispatcher } = dispatching([server.port]);
    await (await fetch("http://orders/", { dispatcher })).body?.cancel();
    expect(fake.outcomes).toEqual([{ kind: "success", status: 429 }]);
  });
});

describe("the caller's deadline", () => {
  it.each([
    ["undici's request", request],
    ["undici's fetch", fetch],
    ["Node's fetch", globalThis.fetch],
  ])("is a failure of a hung endpoint with %s", async (_, send) => {
    const abort = new AbortController();
    const hung = await serve(() => abort.abort(DEADLINE));
    const { fake, dispatcher } = dispatching([hung.port]);
    const result = send("http://orders/", { dispatcher, signal: abort.signal } as never);
    await expect(result).rejects.toBe(DEADLINE);
    expect(fake.outcomes).toEqual([TIMEOUT]);
  });

  it("does not count against a retry, which had only the remaining time", async () => {
    const abort = new AbortController();
    const bad = await serve((_, response) => response.writeHead(500).end());
    const hung = await serve(() => abort.abort(DEADLINE));
    const { fake, dispatcher } = dispatching([bad.port, hung.port]);
    const result = request("http://orders/", { dispatcher, signal: abort.signal });
    await expect(result).rejects.toBe(DEADLINE);
    expect(fake.outcomes[1]).toEqual(CANCELLED);
  });

  it.each([
    ["counts against a stalled download", { "content-length": 100 }, false, TIMEOUT],
    ["does not count if the caller has paused", { "content-length": 100 }, true, CANCELLED],
    ["does not count without Content-Length", {}, false, CANCELLED],
  ])("during the body %s", async (_name, headers, pauses, outcome) => {
    const server = await serve((_, response) => response.writeHead(200, headers).write("some"));
    const { fake, dispatcher } = dispatching([server.port]);
    await new Promise((resolve) => {
      dispatcher.dispatch(
        { path: "/", method: "GET" },
        {
          onRequestStart() {},
          onResponseData(controller) {
            if (pauses) controller.pause();
            setImmediate(() => controller.abort(DEADLINE));
          },
          onResponseError: resolve,
        },
      );
    });
    expect(fake.outcomes).toEqual([outcome]);
  });
});

describe("protocol errors count against the endpoint, and are retried", () => {
  it("a response that is not HTTP", async () => {
    const other = await rawServer((socket) => socket.end("-ERR unknown command\r\n"));
    const good = await serve((_, response) => response.end("good"));
    const { fake, dispatcher } = dispatching([other.port, good.port]);
    expect(await (await fetch("http://orders/", { dispatcher })).text()).toBe("good");
    expect(fake.outcomes[0]).toEqual(ERROR);
  });

  it("a reset HTTP/2 stream, also during an upload", async () => {
    const { fake, dispatcher } = await overHttp2((stream) =>
      stream.close(constants.NGHTTP2_INTERNAL_ERROR),
    );
    fake.retriesLeft = 1;
    await expect(request("http://orders/", { dispatcher })).rejects.toThrow(/HTTP2|HTTP\/2/);
    const body = new Readable({ read() {} });
    body.push("unfinished");
    const post = request("http://orders/", { dispatcher, method: "POST", body });
    await expect(post).rejects.toBeInstanceOf(Error);
    expect(fake.outcomes).toEqual([ERROR, ERROR, ERROR]);
  });
});

describe("the caller's own errors are not retried, and do not count against the endpoint", () => {
  // It looks like the endpoint's, as it does if the body comes from another connection.
  const own = Object.assign(new Error("own"), { code: "ECONNRESET", syscall: "read" });
  async function* failing(): AsyncGenerator<string> {
    yield "some";
    throw own;
  }

  it.each([
    ["an iterable body", failing],
    ["a stream body", () => Readable.from(failing())],
  ])("%s", async (_, create) => {
    const { fake, dispatcher } = dispatching([(await serve(() => {})).port]);
    const body = create() as Readable;
    await expect(request("http://orders/", { dispatcher, method: "PUT", body })).rejects.toBe(own);
    expect(fake.outcomes).toEqual([CANCELLED]);
  });

  it.each([own, undefined])("a stream body destroyed with %s over HTTP/2", async (error) => {
    const body = new Readable({ read() {} });
    body.push("some");
    const { fake, dispatcher } = await overHttp2(() => body.destroy(error));
    const result = request("http://orders/", { dispatcher, method: "PUT", body });
    await expect(result).rejects.toBeInstanceOf(Error);
    expect(fake.outcomes).toEqual([CANCELLED]);
  });

  it.each(["onResponseStart", "onResponseData"])("a throw of %s", async (callback) => {
    const server = await serve((_, response) => response.write("some"));
    const { fake, dispatcher } = dispatching([server.port]);
    const error = await new Promise((resolve) => {
      dispatcher.dispatch(
        { path: "/", method: "GET" },
        {
          onRequestStart() {},
          [callback]() {
            throw own;
          },
          onResponseError: (_, reason) => resolve(reason),
        },
      );
    });
    expect([error, fake.outcomes]).toEqual([own, [CANCELLED]]);
  });

  it("the error that it passes to `destroy`", async () => {
    const hung = await serve(() => {});
    const { fake, dispatcher } = dispatching([hung.port]);
    const result = request("http://orders/", { dispatcher }).catch((error: unknown) => error);
    await once(hung.server, "request");
    await dispatcher.destroy(own);
    expect([await result, fake.outcomes]).toEqual([own, [CANCELLED]]);
  });
});
