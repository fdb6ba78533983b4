import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { describe, expect, it } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { connectTunnel } from "../../src/http/tunnel.ts";
import { deadPort } from "../undici/test-server.ts";
import {
  eventually,
  listen,
  proxied,
  proxiedServer,
  rawResponse,
  rawServer,
  SWITCHED,
  UPGRADE,
} from "./proxied.ts";

/** A proxy for an endpoint that echoes WebSocket messages. */
async function proxiedEcho() {
  const server = createServer();
  const sockets = new WebSocketServer({ server });
  sockets.on("connection", (socket) => socket.on("message", (data) => socket.send(data)));
  return { sockets, ...(await proxied([await listen(server)])) };
}

const describeRequest: RequestListener = (request, response) => {
  void text(request).then((body) => response.end(`<${request.headers.upgrade} ${body}>`));
};

const H2C =
  "Connection: Upgrade, close, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n";

describe("tunnels", () => {
  it("carry a WebSocket both ways, and count as in flight until it closes", async () => {
    const { front, fake } = await proxiedEcho();
    const socket = new WebSocket(`${front.url}/chat`);
    await once(socket, "open");
    socket.send("x".repeat(1_000_000));
    const [echo] = (await once(socket, "message")) as [Buffer];
    expect(echo.length).toBe(1_000_000);
    expect(fake.inFlight).toBe(1);
    socket.close(1000, "done");
    await eventually(() => fake.inFlight === 0);
    expect(fake.outcomes).toEqual([{ kind: "success", upgraded: true }]);
  });

  it("close one side when the other disconnects", async () => {
    const { sockets, front } = await proxiedEcho();
    for (const side of ["endpoint", "client"] as const) {
      const accepted = once(sockets, "connection");
      const socket = new WebSocket(front.url);
      const [peer] = (await accepted) as [WebSocket];
      await once(socket, "open");
      const closed = once(side === "endpoint" ? socket : peer, "close");
      (side === "endpoint" ? peer : socket).terminate();
      expect((await closed)[0]).toBe(1006);
    }
  });

  it("forward the bytes that arrive together with the handshake", async () => {
    const endpoint = await rawServer((socket) => {
      socket.write(`${SWITCHED}hello `);
      socket.pipe(socket);
    });
    const { front } = await proxied([endpoint.port]);
    expect(await rawResponse(front.port, `${UPGRADE}early`, "early")).toMatch(/\r\nhello early$/);
  });

  it("deliver the last bytes to a slow reader, and then close it even if it stays silent", async () => {
    const written: string[] = [];
    const pendingWrites: (() => void)[] = [];
    const slow = new Duplex({
      read() {},
      write(chunk, _encoding, done) {
        written.push(String(chunk));
        pendingWrites.push(done);
      },
    });
    const fast = new Duplex({ allowHalfOpen: false, read() {}, write: (_c, _e, done) => done() });
    const clock = new VirtualClock();
    let closes = 0;
    connectTunnel(slow, fast, { clock, idleTimeoutMs: 1_000, onClose: () => closes++ });
    for (const chunk of ["a", "b", "c", null]) fast.push(chunk);
    await once(fast, "close");
    await eventually(() => (pendingWrites.shift()?.(), slow.writableFinished || slow.destroyed));
    expect(written.join("")).toBe("abc");
    await clock.advance(1_000);
    await eventually(() => closes === 1);
  });
});

describe("upgrade offers", () => {
  it("an endpoint's rejection reaches the client with its whole body", async () => {
    const { front } = await proxiedServer((_, response) =>
      response.writeHead(401).end(`${"x".repeat(2_000_000)}denied`),
    );
    expect(await rawResponse(front.port, UPGRADE)).toMatch(/^HTTP\/1\.1 401 [^]*denied/);
  });

  it("the client gets 502 if no endpoint is reachable", async () => {
    const { front } = await proxied([await deadPort()]);
    expect(await rawResponse(front.port, UPGRADE)).toMatch(/^HTTP\/1\.1 502 /);
  });

  it.each([
    ["GET", "", ""],
    ["POST", "Content-Length: 5\r\n", "hello"],
    ["PUT", "Transfer-Encoding: chunked\r\n", "5\r\nhello\r\n0\r\n\r\n"],
  ])("RFC 9110 §7.8: an offer of h2c is ignored in a %s", async (method, framing, body) => {
    const { front } = await proxiedServer(describeRequest);
    const request = `${method} / HTTP/1.1\r\nHost: x\r\n${H2C}${framing}\r\n${body}`;
    const response = await rawResponse(front.port, request);
    expect(response).toMatch(/^HTTP\/1\.1 200 /);
    expect(response).toContain(`<undefined ${body && "hello"}>`);
  });

  it("a POST that offers h2c can wait for 100 Continue and then send a large body", async () => {
    const { front } = await proxiedServer((request, response) => {
      void buffer(request).then(({ length }) => response.end(`${length} bytes`));
    });
    const socket = connect(front.port, "127.0.0.1");
    const framing = "Expect: 100-continue\r\nContent-Length: 1000000\r\n";
    socket.write(`POST / HTTP/1.1\r\nHost: x\r\n${H2C}${framing}\r\n`);
    await once(socket, "readable");
    socket.write(Buffer.alloc(1_000_000));
    expect(await text(socket)).toMatch(/^HTTP\/1\.1 100 [^]*HTTP\/1\.1 200 [^]*1000000 bytes$/);
  });

  it("a POST that offers h2c is served over TLS too", async () => {
    const { proxy } = await proxiedServer(describeRequest);
    const { ca, cert, key } = await (await createAuthority()).issue("localhost");
    const server = createHttpsServer({ cert, key });
    proxy.attach(server);
    const port = await listen(server);
    const socket = connectTls({ host: "127.0.0.1", port, servername: "localhost", ca });
    socket.write(`POST / HTTP/1.1\r\nHost: x\r\n${H2C}Content-Length: 5\r\n\r\nhello`);
    expect(await text(socket)).toContain("<undefined hello>");
  });

  it.each(["hello", ""])(
    "a bare upgrade listener rejects a POST that offers h2c, once it has received %j",
    async (received) => {
      const { proxy } = await proxiedServer(describeRequest);
      const port = await listen(createServer(proxy).on("upgrade", proxy.upgrade));
      const request = `POST / HTTP/1.1\r\nHost: x\r\n${H2C}Content-Length: 5\r\n\r\n${received}`;
      expect(await rawResponse(port, request)).toMatch(/^HTTP\/1\.1 400 [^]*must not have a body/);
    },
  );

  it("a request with a body is not upgraded, even to an allowed protocol", async () => {
    const { front } = await proxiedServer(describeRequest);
    const request = UPGRADE.replace("\r\n\r\n", "\r\nContent-Length: 5\r\n\r\nhello");
    expect(await rawResponse(front.port, request, ">")).toContain("<undefined hello>");
  });

  it("RFC 9110 §7.8: an offer in an HTTP/1.0 request is ignored", async () => {
    const { front } = await proxiedServer(describeRequest);
    expect(await rawResponse(front.port, UPGRADE.replace("1.1", "1.0"))).toContain("<undefined >");
  });

  it("RFC 9110 §7.8: the first allowed protocol in a list is offered to the endpoint", async () => {
    const endpoint = await rawServer((socket) => socket.write(SWITCHED));
    const { front } = await proxied([endpoint.port]);
    const request = UPGRADE.replace("websocket", "h2c, WebSocket");
    expect(await rawResponse(front.port, request, "\r\n\r\n")).toMatch(/^HTTP\/1\.1 101 /);
    expect(endpoint.received[0]).toContain("\r\nupgrade: websocket\r\n");
  });

  it("RFC 9110 §15.5.22: a 426 response keeps its Upgrade header", async () => {
    const { front } = await proxiedServer((_, response) =>
      response.writeHead(426, { connection: "upgrade", upgrade: "websocket" }).end(),
    );
    const request = "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    expect(await rawResponse(front.port, request)).toContain(
      "connection: upgrade, close\r\nupgrade: websocket\r\n",
    );
  });

  it("RFC 9112 §3.2: an upgrade without Host gets 400", async () => {
    const { front } = await proxiedServer(describeRequest);
    const request = UPGRADE.replace("Host: x\r\n", "");
    expect(await rawResponse(front.port, request)).toMatch(/^HTTP\/1\.1 400 /);
  });

  it("RFC 9112 §9.3.2: a pipelined upgrade is served after the earlier responses", async () => {
    const { front, upstream } = await proxiedServer((_, response) =>
      response.end("x".repeat(300_000)),
    );
    upstream.server.on("upgrade", (_, socket) => socket.end(SWITCHED));
    const get = "GET /page HTTP/1.1\r\nHost: x\r\n\r\n";
    const response = await rawResponse(front.port, get + get + UPGRADE);
    expect(response.match(/(?<=HTTP\/1\.1 )\d+/g)).toEqual(["200", "200", "101"]);
  });

  it("a tunnel works after pipelined requests made the server stop reading", async () => {
    const { front, upstream } = await proxiedServer(describeRequest);
    upstream.server.on("upgrade", (_, socket) => {
      socket.on("error", () => {}).write(SWITCHED);
      socket.pipe(socket);
    });
    const socket = connect(front.port, "127.0.0.1");
    const body = "x".repeat(40_000);
    socket.write(`POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 40000\r\n\r\n${body}${UPGRADE}`);
    let received = "";
    socket.on("data", (chunk) => (received += String(chunk)));
    await eventually(() => received.includes(" 101 "));
    socket.end("ping");
    await once(socket, "close");
    expect(received).toMatch(/ping$/);
  });

  it("a client that sends early bytes and then disconnects releases the endpoint", async () => {
    const endpoint = await rawServer(() => {});
    const { front, fake } = await proxied([endpoint.port]);
    const socket = connect(front.port, "127.0.0.1");
    socket.write(`${UPGRADE}early`);
    await eventually(() => endpoint.received.length === 1);
    socket.destroy();
    await eventually(() => fake.inFlight === 0);
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });
});
