import { once } from "node:events";
import { createSecureServer } from "node:http2";
import { createAuthority } from "@quorate/servers/certificates";
import { Agent, type Dispatcher, fetch, request, upgrade } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { createLoadBalancer } from "../../src/index.ts";
import { balance, createBalancedDispatcher } from "../../src/undici/index.ts";
import { listen, SWITCHED } from "../http/proxied.ts";

const { ca, cert, key } = await (await createAuthority()).issue("localhost");

/** Starts a server that responds with the request's HTTP version and body. */
async function serve(allowHTTP1: boolean) {
  const server = createSecureServer({ key, cert, allowHTTP1 }, (incoming, response) => {
    response.setHeader("x-version", incoming.httpVersion);
    response.setHeader("set-cookie", ["a=1", "b=2"]);
    incoming.pipe(response);
  });
  const url = `https://localhost:${await listen(server)}`;
  const agent = new Agent({ allowH2: true, connect: { ca } });
  onTestFinished(() => agent.destroy());
  return { server, url, agent };
}

async function expectHttp2(url: string, dispatcher: Dispatcher): Promise<void> {
  const init = { dispatcher, method: "POST", body: "order" } as const;
  const { headers, body } = await request(url, init);
  expect([headers["x-version"], await body.text()]).toEqual(["2.0", "order"]);
  for (const send of [fetch, globalThis.fetch as unknown as typeof fetch]) {
    const response = await send(url, init);
    expect([response.headers.get("x-version"), await response.text()]).toEqual(["2.0", "order"]);
  }
}

describe("a server that speaks only HTTP/2", () => {
  it("is reached through `balance`", async () => {
    const { url, agent } = await serve(false);
    const composed = agent.compose(
      balance(createLoadBalancer({ endpoints: [url] }), { origins: ["http://orders"] }),
    );
    const { headers, body } = await request("http://orders", { dispatcher: composed });
    expect([headers["x-version"], headers["set-cookie"]]).toEqual(["2.0", ["a=1", "b=2"]]);
    await body.dump();
    const response = await fetch("http://orders", {
      dispatcher: composed,
      method: "PUT",
      body: "x",
    });
    expect(await response.text()).toBe("x");
  });

  it("is reached through `external`", async () => {
    const { url, agent } = await serve(false);
    const options = { origins: ["http://orders"], external: agent };
    const dispatcher = createBalancedDispatcher(createLoadBalancer({ endpoints: [] }), options);
    onTestFinished(() => dispatcher.close());
    await expectHttp2(url, dispatcher);
  });

  it("is reached through `pool`", async () => {
    const { url } = await serve(false);
    const pool = { allowH2: true, connect: { ca } };
    const dispatcher = createBalancedDispatcher(createLoadBalancer({ endpoints: [url] }), {
      origins: ["http://orders"],
      pool,
    });
    onTestFinished(() => dispatcher.close());
    await expectHttp2("http://orders", dispatcher);
  });
});

it("an upgrade through a default Agent uses HTTP/1.1, although the server offers HTTP/2", async () => {
  const { server, url } = await serve(true);
  server.on("upgrade", (_request, socket) => socket.end(SWITCHED));
  const agent = new Agent({ connect: { ca } });
  onTestFinished(() => agent.destroy());
  const dispatcher = agent.compose(
    balance(createLoadBalancer({ endpoints: [url] }), { origins: ["http://orders"] }),
  );
  const { headers, socket } = await upgrade("http://orders", { dispatcher, protocol: "websocket" });
  expect(headers["upgrade"]).toBe("websocket");
  await once(socket.destroy(), "close");
});
