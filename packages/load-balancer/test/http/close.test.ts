import { once } from "node:events";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { connect } from "node:net";
import { VirtualClock } from "@quorate/runtime/testing";
import { request } from "undici";
import { describe, expect, it } from "vitest";
import { eventually, proxiedServer, SWITCHED, UPGRADE } from "./proxied.ts";

/** Starts an event stream or a download and never finishes it. Ignores all other paths. */
const endless: RequestListener = ({ url }, response) => {
  if (url === "/events") response.setHeader("content-type", "text/event-stream");
  if (url === "/events" || url === "/download") response.write("data: 1\n\n");
};

describe("close", () => {
  it("lets requests in flight finish, and responds to new ones with 503", async () => {
    const clock = new VirtualClock();
    const { front, proxy, upstream } = await proxiedServer(() => {}, {}, { clock });
    const pending = request(front.url);
    const [, held] = (await once(upstream.server, "request")) as [IncomingMessage, ServerResponse];
    const closed = proxy.close();
    expect((await request(front.url)).statusCode).toBe(503);
    held.end("finished");
    const { headers, body } = await pending;
    expect([headers.connection, await body.text()]).toEqual(["close", "finished"]);
    await closed;
  });

  it("ends event streams, tunnels and stuck requests after drainTimeoutMs", async () => {
    const clock = new VirtualClock();
    const options = { drainTimeoutMs: 1_000 };
    const { front, proxy, upstream, fake } = await proxiedServer(endless, options, { clock });
    upstream.server.on("upgrade", (_, socket) => {
      socket.on("error", () => {}).write(SWITCHED);
      socket.pipe(socket);
    });
    const events = (await request(`${front.url}/events`)).body.text();
    const download = (await request(`${front.url}/download`)).body.text().catch(() => "broken");
    const stuck = request(`${front.url}/stuck`);
    const tunnel = connect(front.port, "127.0.0.1");
    tunnel.write(UPGRADE);
    await once(tunnel, "data");
    await eventually(() => upstream.requests.length === 3);

    const closed = proxy[Symbol.asyncDispose]();
    await clock.advance(999);
    tunnel.write("still open");
    expect(String(await once(tunnel, "data"))).toBe("still open");
    expect(fake.inFlight).toBe(4);

    const tunnelClosed = once(tunnel, "close");
    await clock.advance(1);
    await Promise.all([closed, tunnelClosed]);
    expect(await events).toBe("data: 1\n\n");
    expect(await download).toBe("broken");
    expect((await stuck).statusCode).toBe(504);
    expect(fake.inFlight).toBe(0);
    expect(fake.outcomes.filter((outcome) => outcome?.kind === "failure")).toEqual([]);
  });
});

describe("idleTimeoutMs", () => {
  // undici's timers have a resolution of about a second.
  it("ends an idle event stream cleanly, without blaming the endpoint", async () => {
    const { front, fake } = await proxiedServer(endless, { idleTimeoutMs: 1 });
    expect(await (await request(`${front.url}/events`)).body.text()).toBe("data: 1\n\n");
    expect(fake.outcomes.map((outcome) => outcome?.kind)).toEqual([
      expect.stringMatching(/cancelled|success/),
    ]);
  });

  it("releases the endpoint when the client stops reading", async () => {
    const clock = new VirtualClock();
    const { front, fake } = await proxiedServer(
      (_, response) => {
        const chunk = Buffer.alloc(1 << 20);
        response.on("drain", () => response.write(chunk)).write(chunk);
      },
      {},
      { clock },
    );
    const socket = connect(front.port, "127.0.0.1").on("error", () => {});
    socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await once(socket, "readable");
    while (fake.inFlight > 0) {
      await clock.advance(60_000);
      await new Promise(setImmediate);
    }
    socket.destroy();
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });
});
