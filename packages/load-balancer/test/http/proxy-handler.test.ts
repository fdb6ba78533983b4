import { once } from "node:events";
import {
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as httpRequest,
  type RequestListener,
} from "node:http";
import { connect } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { Agent, request } from "undici";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { LoadBalancerError } from "../../src/index.ts";
import { deadPort } from "../undici/test-server.ts";
import { proxied, proxiedServer, rawResponse, rawServer } from "./proxied.ts";

/** A proxy whose endpoint responds with the headers that it received. */
function mirror(options?: Parameters<typeof proxiedServer>[1]) {
  return proxiedServer((incoming, response) => {
    response.end(JSON.stringify(incoming.headers));
  }, options);
}

async function mirrored(port: number, headers: Record<string, string>) {
  // Another test's fetch may have installed the stricter agent of Node.js as the global one.
  const dispatcher = new Agent();
  onTestFinished(() => dispatcher.close());
  const { body } = await request(`http://127.0.0.1:${port}/`, { headers, dispatcher });
  return (await body.json()) as IncomingHttpHeaders;
}

describe("forwarding", () => {
  it("passes method, path, query, body, status, reason and repeated headers both ways", async () => {
    const { front, fake } = await proxiedServer((incoming, response) => {
      response.writeHead(207, "Many", ["Set-Cookie", "a=1", "Set-Cookie", "b=2", "X-Mixed", "y"]);
      response.write(`${incoming.method} ${incoming.url} `);
      incoming.pipe(response);
    });
    const reply = await rawResponse(
      front.port,
      "POST /a%20b?c=d HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nConnection: close\r\n\r\nbody",
    );
    expect(reply).toMatch(/^HTTP\/1\.1 207 Many\r\n/);
    expect(reply).toContain("Set-Cookie: a=1\r\nSet-Cookie: b=2\r\nX-Mixed: y\r\n");
    expect(reply).toContain("POST /a%20b?c=d ");
    expect(reply).toContain("body");
    expect(fake.outcomes).toEqual([{ kind: "success" }]);
  });

  it("streams: the client reads the first part before the server has sent the last", async () => {
    let finish = (): void => {};
    const { front } = await proxiedServer((_, response) => {
      response.write("first");
      finish = () => response.end("last");
    });
    const { body } = await request(`http://127.0.0.1:${front.port}/`);
    const chunks = body[Symbol.asyncIterator]();
    expect(String((await chunks.next()).value)).toBe("first");
    finish();
    expect(String((await chunks.next()).value)).toBe("last");
  });

  it("sends the response headers without waiting for the body", async () => {
    const { front } = await proxiedServer((_, response) => response.flushHeaders());
    const { statusCode, body } = await request(`http://127.0.0.1:${front.port}/`);
    expect(statusCode).toBe(200);
    body.on("error", () => {}).destroy();
  });

  it("applies backpressure to the endpoint when the client does not read", async () => {
    let written = 0;
    let stalled = (): void => {};
    const full = new Promise<void>((resolve) => (stalled = resolve));
    const { front } = await proxiedServer((_, response) => {
      const chunk = Buffer.alloc(65_536);
      const more = (): void => {
        while (response.write(chunk)) written += chunk.length;
        written += chunk.length;
        const idle = setTimeout(stalled, 300);
        response.once("drain", () => {
          clearTimeout(idle);
          if (written < 200_000_000) more();
        });
      };
      more();
    });
    const socket = connect(front.port, "127.0.0.1");
    socket.pause();
    socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await full;
    socket.destroy();
    expect(written).toBeLessThan(50_000_000); // the kernel buffers of two connections
  });

  it("chunked uploads arrive whole", async () => {
    const { front } = await proxiedServer((incoming, response) => {
      response.writeHead(200, { "x-encoding": incoming.headers["transfer-encoding"] ?? "" });
      incoming.pipe(response);
    });
    const pieces = Array.from({ length: 50 }, (_, at) => `${at},`.repeat(1_000));
    const { body, headers } = await request(`http://127.0.0.1:${front.port}/`, {
      method: "POST",
      body: Readable.from(pieces),
    });
    expect(await body.text()).toBe(pieces.join(""));
    expect(headers["x-encoding"]).toBe("chunked");
  });

  it("HEAD, 204 and 304 responses have no body and keep the connection open", async () => {
    const { front } = await proxiedServer((incoming, response) => {
      const status = Number(incoming.url?.slice(1));
      response.writeHead(status, status === 200 ? { "content-length": 5 } : {}).end();
    });
    const reply = await rawResponse(
      front.port,
      "HEAD /200 HTTP/1.1\r\nHost: x\r\n\r\nGET /204 HTTP/1.1\r\nHost: x\r\n\r\n" +
        "GET /304 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
    );
    expect(reply.match(/HTTP\/1\.1 \d+/g)).toEqual([
      "HTTP/1.1 200",
      "HTTP/1.1 204",
      "HTTP/1.1 304",
    ]);
    expect(reply).toContain("content-length: 5");
  });

  it("RFC 9110 §8.6: a 304 with the Content-Length of the full response is not a failure", async () => {
    const head = "HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n";
    const server = await rawServer((socket) => socket.write(head));
    const { front, fake } = await proxied([server.port]);
    const get = "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    expect(await rawResponse(front.port, get)).toMatch(/^HTTP\/1\.1 304 /);
    expect(fake.outcomes).toEqual([{ kind: "success" }]);
  });

  it("forwards trailers only to a client that accepts them", async () => {
    const { front } = await proxiedServer((_, response) => {
      response.writeHead(200, { trailer: "x-sum, content-length" });
      response.write("body");
      response.addTrailers({ "x-sum": "42" });
      response.end();
    });
    const get = "GET / HTTP/1.1\r\nHost: x\r\nConnection: close, TE\r\n";
    expect(await rawResponse(front.port, `${get}TE: trailers\r\n\r\n`)).toContain("x-sum: 42\r\n");
    expect(await rawResponse(front.port, `${get}\r\n`)).not.toContain("x-sum: 42");
  });

  it("103 Early Hints reach the client before the final response", async () => {
    const { front } = await proxiedServer((_, response) => {
      response.writeEarlyHints({ link: "</a.css>; rel=preload" }, () => response.end("page"));
    });
    const reply = await rawResponse(
      front.port,
      "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
    );
    expect(reply).toMatch(/^HTTP\/1\.1 103 Early Hints\r\nLink: <\/a\.css>[^]*HTTP\/1\.1 200/);
  });

  it("103 Early Hints keep every form of Link that RFC 8288 allows", async () => {
    const hints =
      "HTTP/1.1 103 Early Hints\r\n" +
      "Link: </a.css>; rel=preload; as=style, </b.js>; rel=preload; as=script\r\n" +
      'Link: </c.css>; rel=preload; as=style; media="(min-width: 9em), print"\r\n\r\n';
    const { front } = await proxiedServer((incoming, response) => {
      incoming.socket.write(hints, () => response.end("page"));
    });
    for (const head of [
      "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
      "POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 1\r\n\r\n.",
    ]) {
      const reply = await rawResponse(front.port, head);
      expect(reply.slice(0, hints.length)).toBe(hints);
      expect(reply.slice(hints.length)).toMatch(/^HTTP\/1\.1 200 OK\r\n[^]*page/);
    }
  });

  it("removes the authority of an absolute target before it applies rewritePath", async () => {
    const { front, upstream } = await proxiedServer((_, response) => response.end(), {
      rewritePath: (path) => path.replace("/api", ""),
    });
    await rawResponse(
      front.port,
      "GET http://evil.test/api/x?y HTTP/1.1\r\nHost: evil.test\r\nConnection: close\r\n\r\n",
    );
    expect(upstream.requests).toEqual(["GET /x?y"]);
  });

  it("RFC 9112 §3.2.2: the host of an absolute target wins over the Host header", async () => {
    const { front } = await mirror();
    const reply = await rawResponse(
      front.port,
      "GET http://me@site.test:81?x HTTP/1.1\r\nHost: other.test\r\nConnection: close\r\n\r\n",
    );
    expect(reply).toContain('"host":"site.test:81"');
    expect(reply).toContain('"x-forwarded-host":"site.test:81"');
    expect(reply).not.toContain("other.test");
  });
});

describe("headers", () => {
  it("RFC 9110 §7.6.1: drops hop-by-hop fields, also those that Connection lists", async () => {
    const { front, upstream } = await mirror();
    let seen: IncomingHttpHeaders = {};
    upstream.server.once("request", (incoming) => (seen = incoming.headers));
    await rawResponse(
      front.port,
      "GET / HTTP/1.1\r\nHost: site.test\r\nConnection: close, X-Hop, x-other\r\nX-Hop: 1\r\n" +
        "X-Other: 2\r\nX-Kept: 3\r\nKeep-Alive: timeout=1\r\nProxy-Authorization: secret\r\n" +
        "Proxy-Connection: x\r\nTE: gzip\r\nTrailer: x\r\n\r\n",
    );
    expect(seen).toMatchObject({ host: "site.test", "x-kept": "3", connection: "keep-alive" });
    for (const name of [
      "x-hop",
      "x-other",
      "keep-alive",
      "proxy-authorization",
      "proxy-connection",
      "te",
      "trailer",
    ]) {
      expect(seen).not.toHaveProperty(name);
    }
  });

  it("drops the hop-by-hop fields of responses", async () => {
    const server = await rawServer((socket) =>
      socket.end(
        "HTTP/1.1 200 OK\r\nConnection: close, X-Hop\r\nX-Hop: 1\r\nX-Kept: 2\r\n" +
          "Proxy-Authenticate: Basic\r\nContent-Length: 2\r\n\r\nok",
      ),
    );
    const { front } = await proxied([server.port]);
    const { headers, body } = await request(`http://127.0.0.1:${front.port}/`);
    expect(await body.text()).toBe("ok");
    expect(headers).toMatchObject({ "x-kept": "2", connection: "keep-alive" });
    expect(headers).not.toHaveProperty("x-hop");
    expect(headers).not.toHaveProperty("proxy-authenticate");
  });

  it("Connection cannot remove Host, Cookie or the headers that the proxy adds", async () => {
    const { front } = await mirror();
    const seen = await mirrored(front.port, {
      connection: "host, cookie, x-forwarded-for, content-length",
      cookie: "a=1",
    });
    expect(seen).toMatchObject({ cookie: "a=1", "x-forwarded-for": "127.0.0.1" });
  });

  it("replaces an untrusted peer's forwarding headers, and extends a trusted peer's", async () => {
    const claims = {
      host: "site.test",
      "x-forwarded-for": "1.2.3.4",
      "x-forwarded-proto": "https",
      forwarded: "for=1.2.3.4",
      via: "1.0 old",
    };
    const stranger = await mirror();
    expect(await mirrored(stranger.front.port, claims)).toMatchObject({
      via: "1.0 old, 1.1 quorate",
      "x-forwarded-for": "127.0.0.1",
      "x-forwarded-proto": "http",
      "x-forwarded-host": "site.test",
    });
    const trusting = await mirror({
      forwarding: { trust: (address) => address === "127.0.0.1", forwarded: true, via: "edge" },
    });
    expect(await mirrored(trusting.front.port, claims)).toMatchObject({
      via: "1.0 old, 1.1 edge",
      "x-forwarded-for": "1.2.3.4, 127.0.0.1",
      "x-forwarded-proto": "https",
      forwarded: 'for=1.2.3.4, for=127.0.0.1;proto=http;host="site.test"',
    });
  });

  it("RFC 4291 §2.5.5.2: an IPv4-mapped client address is reported as IPv4", async () => {
    const addresses: string[] = [];
    const trust = (address: string): boolean => addresses.push(address) > 0;
    const { front } = await mirror({ forwarding: { trust } });
    front.server.prependListener("request", ({ socket }) => {
      Object.defineProperty(socket, "remoteAddress", { value: "::ffff:127.0.0.1" });
    });
    const seen = await mirrored(front.port, { "x-forwarded-for": "1.2.3.4" });
    expect(seen["x-forwarded-for"]).toBe("1.2.3.4, 127.0.0.1");
    expect(addresses).toEqual(["127.0.0.1"]);
  });

  it("forwarding.xForwarded: false sends no X-Forwarded-For", async () => {
    const { front } = await mirror({ forwarding: { xForwarded: false } });
    expect(await mirrored(front.port, { host: "site.test" })).not.toHaveProperty("x-forwarded-for");
  });

  it("hostHeader selects the client's or the endpoint's Host", async () => {
    const { front } = await mirror();
    expect((await mirrored(front.port, { host: "site.test" })).host).toBe("site.test");
    const own = await mirror({ hostHeader: "endpoint" });
    expect((await mirrored(own.front.port, { host: "site.test" })).host).toBe(
      `127.0.0.1:${own.upstream.port}`,
    );
  });
});

describe("failures", () => {
  it("connectFailureStatus replaces the status of a refused connection", async () => {
    const { front } = await proxied([await deadPort()], { connectFailureStatus: 503 });
    expect((await fetch(front.url)).status).toBe(503);
  });

  it.each([
    [4_000, 200],
    [1_000, 502],
  ])("with maxResponseHeaderBytes %d, 2 kB of headers give %d", async (limit, status) => {
    const { front } = await proxiedServer(
      (_, response) => response.writeHead(200, { "x-large": "x".repeat(2_000) }).end(),
      { maxResponseHeaderBytes: limit },
    );
    expect((await fetch(front.url)).status).toBe(status);
  });

  it("502 for a refused connection, 503 without an endpoint, 504 for a timeout", async () => {
    const refused = await proxied([await deadPort()]);
    const none = await proxied([]);
    const silent = await proxiedServer(() => {}, { headersTimeoutMs: 50 });
    for (const [{ front, errors }, status] of [
      [refused, 502],
      [none, 503],
      [silent, 504],
    ] as const) {
      const { statusCode, body } = await request(`http://127.0.0.1:${front.port}/`);
      expect(statusCode).toBe(status);
      expect(await body.text()).toMatch(new RegExp(`^${status} `));
      expect(errors.map(([reported]) => reported)).toEqual([status]);
    }
    expect(silent.fake.outcomes).toEqual([{ kind: "failure", reason: "timeout" }]);
  });

  it("502 without the endpoint's headers if writing the response head fails", async () => {
    const listener: RequestListener = (_, response) => {
      response.setHeader("content-encoding", "gzip");
      response.end("page");
    };
    const { front, errors } = await proxiedServer(listener);
    front.server.prependListener("request", (_, response) => {
      vi.spyOn(response, "writeHead").mockImplementationOnce(() => {
        throw new Error("writeHead failed");
      });
    });
    const { statusCode, headers } = await request(`http://127.0.0.1:${front.port}/`);
    expect(statusCode).toBe(502);
    expect(headers).not.toHaveProperty("content-encoding");
    expect(errors).toEqual([[502, "writeHead failed"]]);
  });

  it("closes the connection if a middleware's writeHead always throws", async () => {
    const { front } = await proxiedServer((_, response) => response.end("page"));
    front.server.prependListener("request", (_, response) => {
      response.writeHead = () => {
        throw new Error("writeHead failed");
      };
    });
    expect(await rawResponse(front.port, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")).toBe("");
  });

  it("replaces an invalid reason phrase with the standard one", async () => {
    const odd = "HTTP/1.1 404 Gibt\u00b4s nicht\r\nContent-Length: 0\r\n\r\n";
    const server = await rawServer((socket) => socket.end(odd, "latin1"));
    const { front } = await proxied([server.port]);
    const get = "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    expect(await rawResponse(front.port, get)).toMatch(/^HTTP\/1\.1 404 Not Found\r\n/);
  });

  it("503 when the balancer sheds load", async () => {
    const { front, fake } = await proxied([1]);
    fake.refusal = new LoadBalancerError("shed", "too much");
    expect((await request(`http://127.0.0.1:${front.port}/`)).statusCode).toBe(503);
  });

  it("504 when the whole exchange takes too long", async () => {
    const { front, fake } = await proxiedServer(() => {}, { totalTimeoutMs: 30 });
    expect((await request(`http://127.0.0.1:${front.port}/`)).statusCode).toBe(504);
    expect(fake.inFlight).toBe(0);
  });

  it("502 for oversized response headers, and for a response that is not HTTP", async () => {
    const long = `HTTP/1.1 200 OK\r\nx: ${"y".repeat(20_000)}\r\ncontent-length: 0\r\n\r\n`;
    for (const reply of [long, "no http at all\r\n\r\n"]) {
      const server = await rawServer((socket) => socket.end(reply));
      const { front } = await proxied([server.port]);
      expect((await request(`http://127.0.0.1:${front.port}/`)).statusCode).toBe(502);
    }
  });

  it("an error after the headers breaks the connection, so truncation is visible", async () => {
    const { front } = await proxiedServer((_, response) => {
      response.write("half", () => setImmediate(() => response.destroy()));
    });
    const { body } = await request(`http://127.0.0.1:${front.port}/`);
    await expect(body.text()).rejects.toMatchObject({ code: "UND_ERR_SOCKET" });
  });

  it("a client that disconnects cancels the request without failing the endpoint", async () => {
    let gone = (): void => {};
    const wasCut = new Promise<void>((resolve) => (gone = resolve));
    const { front, upstream, fake } = await proxiedServer(
      (incoming) => void incoming.socket.once("close", gone),
    );
    const socket = connect(front.port, "127.0.0.1");
    socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await once(upstream.server, "request");
    socket.destroy();
    await wasCut;
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });

  it("a client that disconnects during its upload cancels the request", async () => {
    let gone = (): void => {};
    const wasCut = new Promise<void>((resolve) => (gone = resolve));
    const { front, upstream, fake } = await proxiedServer(
      (incoming) => void incoming.on("error", () => {}).socket.once("close", gone),
    );
    const socket = connect(front.port, "127.0.0.1");
    socket.write("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nsome");
    await once(upstream.server, "request");
    socket.destroy();
    await wasCut;
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });

  it("retries a GET but not a POST when the endpoint drops the connection", async () => {
    const dies = await rawServer((socket) => socket.destroy());
    const { front, fake } = await proxied([dies.port, dies.port]);
    fake.retriesLeft = 1;
    const url = `http://127.0.0.1:${front.port}/`;
    expect((await request(url, { method: "POST", body: "pay" })).statusCode).toBe(502);
    expect(dies.received).toHaveLength(1);
    expect((await request(url)).statusCode).toBe(502);
    expect(dies.received).toHaveLength(3);
  });

  it("pipelined requests are forwarded one at a time, and those beyond 128 get 503", async () => {
    let mostInFlight = 0;
    const { front, fake } = await proxiedServer((_, response) => {
      mostInFlight = Math.max(mostInFlight, fake.inFlight);
      response.end();
    });
    const get = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
    const response = await rawResponse(front.port, get.repeat(130), "pipelined requests");
    expect(response.match(/(?<=HTTP\/1\.1 )\d+/g)).toEqual([...Array(129).fill("200"), "503"]);
    expect(mostInFlight).toBe(1);
  });
});

describe("bodies", () => {
  it.each([
    ["keeps its connection", {}, undefined],
    ["closes it", { connection: "close" }, undefined],
    ["closes it, as the client does", { connection: "close" }, "close"],
  ])(
    "a response that precedes the end of the upload arrives intact if the endpoint %s",
    async (_, headers, connection) => {
      const { front, fake, errors } = await proxiedServer((_incoming, response) =>
        response.writeHead(401, headers).end("who is it?"),
      );
      for (const length of [{ "content-length": 50_000_000 }, {}]) {
        const post = httpRequest({
          port: front.port,
          host: "127.0.0.1",
          method: "POST",
          headers: { ...length, ...(connection && { connection }) },
        });
        post.on("error", () => {}); // the rest of the upload may fail
        post.write(Buffer.alloc(5_000_000)); // more than the socket buffers hold
        const [response] = (await once(post, "response")) as [IncomingMessage];
        expect([response.statusCode, await text(response)]).toEqual([401, "who is it?"]);
        post.destroy();
      }
      const rejected = { kind: "success", status: 401 };
      expect(fake.outcomes).toEqual([rejected, rejected]);
      expect(errors).toEqual([]);
    },
  );

  it("after an early response, the connection serves the next request", async () => {
    const { front } = await proxiedServer((incoming, response) =>
      response.end(`response to ${incoming.url}`),
    );
    const socket = connect(front.port, "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    const received = async (wanted: string): Promise<string> => {
      let reply = "";
      while (!reply.includes(wanted)) reply += String((await once(socket, "data"))[0]);
      return reply;
    };
    socket.write("POST /one HTTP/1.1\r\nHost: x\r\nContent-Length: 8\r\n\r\nhalf");
    expect(await received("response to /one")).toMatch(/^HTTP\/1\.1 200/);
    socket.write("halfGET /two HTTP/1.1\r\nHost: x\r\n\r\n");
    expect(await received("response to /two")).toMatch(/^HTTP\/1\.1 200/);
  });

  it("413 for an oversized body, with or without Content-Length", async () => {
    const { front } = await proxiedServer((incoming, response) => incoming.pipe(response), {
      maxRequestBodyBytes: 10,
    });
    for (const body of ["x".repeat(11), Readable.from(["x".repeat(6), "y".repeat(6)])]) {
      const { statusCode } = await request(`http://127.0.0.1:${front.port}/`, {
        method: "POST",
        body,
      });
      expect(statusCode).toBe(413);
    }
  });

  it("sends 100 Continue once an endpoint is connected, and not before a 503", async () => {
    const { front } = await proxiedServer((incoming, response) => incoming.pipe(response));
    const post = httpRequest({
      port: front.port,
      host: "127.0.0.1",
      method: "POST",
      headers: { expect: "100-continue", "content-length": 4 },
    });
    const responded = once(post, "response");
    post.flushHeaders();
    await once(post, "continue");
    post.end("body");
    const [response] = (await responded) as [Readable];
    expect(await text(response)).toBe("body");

    const none = await proxied([]);
    const reply = await rawResponse(
      none.front.port,
      "POST / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n",
    );
    expect(reply).toMatch(/^HTTP\/1\.1 503 /);
  });
});

describe("session affinity", () => {
  it("a cookie pins a session to its endpoint until that endpoint is removed", async () => {
    const { front, fake } = await mirror({ affinity: { cookie: "server" } });
    const [only] = fake.endpointsNow;
    if (!only) throw new Error("no endpoint");
    fake.endpointsNow = [only, { ...only, id: "b" }];
    fake.emit("added", only);
    const url = `http://127.0.0.1:${front.port}/`;
    const first = await request(url);
    const cookie = String(first.headers["set-cookie"]);
    expect(cookie).toMatch(/^server=[\w-]{16}; Path=\/; HttpOnly; SameSite=Lax$/);
    await first.body.dump();
    const second = await request(url, { headers: { cookie: `x=y; ${cookie.split(";")[0]}` } });
    expect(second.headers).not.toHaveProperty("set-cookie");
    await second.body.dump();
    expect(fake.picked[1]?.context).toEqual({ affinity: "a" });
    fake.endpointsNow = [{ ...only, id: "b" }];
    fake.emit("removed", only);
    const moved = await request(url, { headers: { cookie: String(cookie.split(";")[0]) } });
    expect(moved.headers["set-cookie"]).toBeDefined();
    await moved.body.dump();
  });

  it("a header becomes the hash key", async () => {
    const { front, fake } = await mirror({ affinity: { header: "X-Session" } });
    await mirrored(front.port, { "x-session": "s1" });
    expect(fake.picked[0]?.context).toEqual({ hashKey: "s1" });
  });
});
