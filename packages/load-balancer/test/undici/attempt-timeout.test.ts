import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { VirtualClock } from "@quorate/runtime/testing";
import { buildConnector, fetch, type Pool, request } from "undici";
import { describe, expect, it } from "vitest";
import { dispatching } from "./dispatching.ts";
import { serve } from "./test-server.ts";

const TIMEOUT = { kind: "failure", reason: "timeout" };

function timed(ports: readonly number[], pool: Pool.Options = {}) {
  const clock = new VirtualClock();
  return { clock, ...dispatching(ports, { attemptTimeoutMs: 100, pool }, { clock }) };
}

describe("attemptTimeoutMs", () => {
  it("closes the connection to a hung endpoint, and retries on another", async () => {
    const hung = await serve(() => {});
    const good = await serve((incoming, response) => incoming.pipe(response));
    const { clock, fake, dispatcher } = timed([hung.port, good.port]);
    const result = fetch("http://orders/", { dispatcher, method: "PUT", body: "x" });
    const [{ socket }] = (await once(hung.server, "request")) as [IncomingMessage];
    await Promise.all([once(socket, "close"), clock.advance(100)]);
    expect(await (await result).text()).toBe("x");
    expect(fake.outcomes).toEqual([TIMEOUT, { kind: "success" }]);
  });

  it("fails a POST that was sent, with an error that names the option", async () => {
    const hung = await serve(() => {});
    const { clock, fake, dispatcher } = timed([hung.port, hung.port]);
    const result = request("http://orders/", { dispatcher, method: "POST", body: "pay" });
    await once(hung.server, "request");
    await expect(clock.until(result)).rejects.toMatchObject({
      name: "TimeoutError",
      message: "a did not respond within 100 ms (attemptTimeoutMs)",
    });
    expect(fake.outcomes).toEqual([TIMEOUT]);
  });

  it("retries a POST that had no connection, and a late connection leaves it alone", async () => {
    const slow = await serve(() => {});
    const good = await serve((incoming, response) => incoming.pipe(response));
    const connect = buildConnector({});
    let connectLate = (_connected: () => void): void => {};
    const { clock, fake, dispatcher } = timed([slow.port, good.port], {
      connect(target, callback) {
        if (Number(target.port) === good.port) return connect(target, callback);
        connectLate = (connected) =>
          connect(target, (...result) => {
            callback(...result);
            setImmediate(connected);
          });
      },
    });
    const body = new PassThrough();
    body.write("first ");
    const result = request("http://orders/", { dispatcher, method: "POST", body });
    await clock.advance(100);
    const response = await result;
    await new Promise<void>((resolve) => connectLate(resolve));
    body.end("last");
    expect(await response.body.text()).toBe("first last");
    expect(fake.outcomes).toEqual([{ kind: "failure", reason: "connect" }, { kind: "success" }]);
    expect(slow.requests).toEqual([]);
  });

  it("does not limit the response body", async () => {
    let finish = (): void => {};
    const server = await serve((_, response) => {
      response.write("first ");
      finish = () => response.end("last");
    });
    const { clock, dispatcher } = timed([server.port]);
    const { body } = await request("http://orders/", { dispatcher });
    await clock.advance(1_000);
    finish();
    expect(await body.text()).toBe("first last");
  });

  it("does not count against an endpoint that is waiting for the caller's upload", async () => {
    const server = await serve(() => {});
    const { clock, fake, dispatcher } = timed([server.port]);
    const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from("some")) });
    const result = fetch("http://orders/", { dispatcher, method: "PUT", body, duplex: "half" });
    await once(server.server, "request");
    await expect(clock.until(result)).rejects.toMatchObject({ cause: { name: "TimeoutError" } });
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });
});
