import { once } from "node:events";
import axios from "axios";
import { type Dispatcher, fetch, request, WebSocket } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocketServer } from "ws";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { deadPort, serve } from "./test-server.ts";

type Send = (dispatcher: Dispatcher, path: string, init?: Upload) => Promise<[number, string]>;

interface Upload {
  readonly method: "POST" | "PUT";
  readonly body: string;
}

const clients: Record<string, Send> = {
  "Node's fetch": async (dispatcher, path, init) => {
    const options = { ...init, dispatcher } as unknown as RequestInit;
    const response = await globalThis.fetch(`http://orders${path}`, options);
    return [response.status, await response.text()];
  },
  "undici's fetch": async (dispatcher, path, init) => {
    const response = await fetch(`http://orders${path}`, { ...init, dispatcher });
    return [response.status, await response.text()];
  },
  "undici's request": async (dispatcher, path, init) => {
    const { statusCode, body } = await request(`http://orders${path}`, { ...init, dispatcher });
    return [statusCode, await body.text()];
  },
  "axios with the fetch adapter": async (dispatcher, path, init) => {
    const { status, data } = await axios.request<string>({
      url: `http://orders${path}`,
      method: init?.method ?? "GET",
      data: init?.body,
      adapter: "fetch",
      fetchOptions: { dispatcher },
      validateStatus: null,
    });
    return [status, data];
  },
};

function dispatcherFor(...ports: number[]): Dispatcher {
  const fake = new FakeBalancer(ports);
  fake.retriesLeft = 100;
  const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
  onTestFinished(() => dispatcher.destroy());
  return dispatcher;
}

describe.each(Object.entries(clients))("%s", (name, send) => {
  it("retries a GET after 503, but not a PUT", async () => {
    const failing = await serve((incoming, response) => {
      incoming.resume().once("end", () => response.writeHead(503).end("busy"));
    });
    const good = await serve((_, response) => response.end("good"));
    const dispatcher = dispatcherFor(failing.port, good.port);
    expect(await send(dispatcher, "/")).toEqual([200, "good"]);
    expect(await send(dispatcher, "/", { method: "PUT", body: "x" })).toEqual([503, "busy"]);
  });

  it("sends a POST to another endpoint after a refused connection", async () => {
    const echo = await serve((incoming, response) => incoming.pipe(response));
    const dispatcher = dispatcherFor(await deadPort(), echo.port);
    expect(await send(dispatcher, "/", { method: "POST", body: "soup" })).toEqual([200, "soup"]);
  });

  it("never receives the fleet's response for a redirect to another host", async () => {
    const storage = await serve((_, response) => response.end("invoice"));
    const location = `http://127.0.0.1:${storage.port}/`;
    const endpoint = await serve((_, response) => response.writeHead(302, { location }).end());
    const expected = name === "undici's request" ? [302, ""] : [200, "invoice"];
    expect(await send(dispatcherFor(endpoint.port), "/")).toEqual(expected);
  });
});

it("undici's WebSocket connects to another endpoint after a refused connection", async () => {
  const { server, port } = await serve(() => {});
  new WebSocketServer({ server }).on("connection", (peer) => peer.send("hello"));
  const dispatcher = dispatcherFor(await deadPort(), port);
  const socket = new WebSocket("ws://orders/", { dispatcher });
  expect(await once(socket, "message")).toMatchObject([{ data: "hello" }]);
  socket.close();
  await once(socket, "close");
});
