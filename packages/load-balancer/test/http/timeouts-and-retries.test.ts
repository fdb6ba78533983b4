import { once } from "node:events";
import { VirtualClock } from "@quorate/runtime/testing";
import { request } from "undici";
import { describe, expect, it } from "vitest";
import { serve } from "../undici/test-server.ts";
import { proxied, proxiedServer, rawResponse } from "./proxied.ts";

describe.each(["attemptTimeoutMs", "totalTimeoutMs"])("%s", (option) => {
  it.each([
    ["counts against a hung endpoint", "whole", { kind: "failure", reason: "timeout" }],
    ["does not count a client's stalled upload", "half", { kind: "cancelled" }],
  ])("results in 504, and %s", async (_, body, outcome) => {
    const clock = new VirtualClock();
    const { front, fake, upstream } = await proxiedServer(() => {}, { [option]: 100 }, { clock });
    const put = `PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n${body}`;
    const response = rawResponse(front.port, put, "Gateway Timeout");
    await once(upstream.server, "request");
    await clock.advance(100);
    expect(await response).toMatch(/^HTTP\/1\.1 504 /);
    expect(fake.outcomes).toEqual([outcome]);
  });
});

it("retries an idempotent upload of up to maxRetryBodyBytes", async () => {
  const busy = await serve((incoming, response) => {
    incoming.resume().once("end", () => response.writeHead(503).end("busy"));
  });
  const echo = await serve((incoming, response) => incoming.pipe(response));
  const { front, fake } = await proxied([busy.port, echo.port], {
    maxRetryBodyBytes: 4,
    isIdempotent: ({ method }) => method === "PUT",
  });
  fake.retriesLeft = 5;
  const send = async (method: "PUT" | "POST", body: string): Promise<string> =>
    (await request(front.url, { method, body })).body.text();
  expect(await send("PUT", "soup")).toBe("soup");
  expect(await send("PUT", "salad")).toBe("busy");
  expect(await send("POST", "soup")).toBe("busy");
});

it("sends a PUT once by default", async () => {
  const busy = await serve((_incoming, response) => response.writeHead(503).end());
  const idle = await serve((_incoming, response) => response.end());
  const { front, fake } = await proxied([busy.port, idle.port]);
  fake.retriesLeft = 5;
  expect((await request(front.url, { method: "GET" })).statusCode).toBe(200);
  expect((await request(front.url, { method: "PUT" })).statusCode).toBe(503);
});
