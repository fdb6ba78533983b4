import { randomBytes } from "node:crypto";
import { createServer, type RequestListener } from "node:http";
import compression from "compression";
import express from "express";
import { describe, expect, it } from "vitest";
import { listen, proxiedServer } from "./proxied.ts";

async function compressed(listener: RequestListener) {
  const { proxy } = await proxiedServer(listener, { drainTimeoutMs: 0 });
  const events: string[] = [];
  const app = express().use(compression());
  app.use((request, response) => {
    const on = response.on.bind(response);
    response.on = (event: string, added: () => void) => {
      events.push(event);
      return on(event, added);
    };
    proxy(request, response);
  });
  const response = await fetch(`http://127.0.0.1:${await listen(createServer(app))}/`);
  expect(response.headers.get("content-encoding")).toBe("gzip");
  return { proxy, response, events };
}

describe("behind Express's compression()", () => {
  it("a large response arrives whole, with one drain listener", async () => {
    const text = randomBytes(500_000).toString("hex");
    const { response, events } = await compressed((_, upstream) => {
      upstream.setHeader("content-type", "text/plain").end(text);
    });
    expect((await response.text()) === text).toBe(true);
    expect(events.filter((event) => event === "drain")).toHaveLength(1);
  });

  it("an event stream ends cleanly when the proxy closes", async () => {
    const { proxy, response } = await compressed((_, upstream) => {
      upstream.setHeader("content-type", "text/event-stream").write("data: 1\n\n");
    });
    await proxy.close();
    expect(await response.text()).toBe("data: 1\n\n");
  });

  it("an event arrives before its stream ends", async () => {
    const { response } = await compressed((_, upstream) => {
      upstream.setHeader("content-type", "text/event-stream").write("data: 1\n\n");
    });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    expect((await reader?.read())?.value).toBe("data: 1\n\n");
    await reader?.cancel();
  });
});
