import type { RequestListener } from "node:http";
import { PassThrough, Readable } from "node:stream";
import { VirtualClock } from "@quorate/runtime/testing";
import { fetch, FormData, request } from "undici";
import { describe, expect, it } from "vitest";
import type { BalanceOptions } from "../../src/undici/index.ts";
import { dispatching } from "./dispatching.ts";
import { serve } from "./test-server.ts";

const echo: RequestListener = (incoming, response) => incoming.pipe(response);
const busy: RequestListener = (incoming, response) =>
  incoming.resume().once("end", () => response.writeHead(503).end());
const resets: RequestListener = (incoming) =>
  incoming.resume().once("end", () => incoming.socket.destroy());

async function before(first: RequestListener, options?: BalanceOptions) {
  return dispatching([(await serve(first)).port, (await serve(echo)).port], options);
}

describe("streamed bodies", () => {
  it.each([
    ["503", busy],
    ["a reset", resets],
  ])("a PUT is retried with the same bytes after %s", async (_, first) => {
    const { dispatcher } = await before(first);
    const put = { dispatcher, method: "PUT" } as const;
    expect(await (await fetch("http://orders/", { ...put, body: "x" })).text()).toBe("x");
    const body = Readable.from(["ä", Buffer.from("b")]);
    expect(await (await request("http://orders/", { ...put, body })).body.text()).toBe("äb");
  });

  it("a retry sends the original bytes if the caller reuses its buffer", async () => {
    const { dispatcher } = await before(busy);
    function* chunks(): Generator<Buffer> {
      const buffer = Buffer.alloc(1);
      yield buffer.fill("a");
      yield buffer.fill("b");
    }
    const body = chunks() as unknown as Readable;
    const response = await request("http://orders/", { dispatcher, method: "PUT", body });
    expect(await response.body.text()).toBe("ab");
  });

  it.each([
    ["PUT", 65_536, {}, 200],
    ["PUT", 65_537, {}, 503],
    ["PUT", 1, { maxRetryBodyBytes: 0 }, 503],
    ["POST", 1, {}, 503],
  ])("only small, idempotent ones are retried: %s, %i bytes, %j", async (...row) => {
    const [method, bytes, options, status] = row;
    const { dispatcher } = await before(busy, options);
    const response = await fetch("http://orders/", { dispatcher, method, body: "x".repeat(bytes) });
    await response.text();
    expect(response.status).toBe(status);
  });

  it("an unfinished body is neither hedged nor retried", async () => {
    const clock = new VirtualClock();
    const server = await serve((incoming) => {
      void clock.advance(10).then(() => incoming.socket.destroy());
    });
    const { fake, dispatcher } = dispatching([server.port, server.port], {}, { clock });
    fake.hedgeDelayMs = 10;
    fake.hedgesLeft = 1;
    const body = new PassThrough();
    body.write("some");
    const result = request("http://orders/", { dispatcher, method: "PUT", body });
    await expect(result).rejects.toBeInstanceOf(Error);
    expect(fake.outcomes).toEqual([{ kind: "failure", reason: "reset" }]);
  });

  it("undici still encodes FormData", async () => {
    const { dispatcher } = dispatching([(await serve(echo)).port]);
    const body = new FormData();
    body.set("dish", "soup");
    const response = await request("http://orders/", { dispatcher, method: "PUT", body });
    expect(await response.body.text()).toContain('name="dish"\r\n\r\nsoup');
  });
});
