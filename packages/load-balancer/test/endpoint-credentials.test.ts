import { inspect } from "node:util";
import { Agent, type Dispatcher, fetch, request } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, httpCheck, type LoadBalancer } from "../src/index.ts";
import { balance, type BalanceOptions, createBalancedDispatcher } from "../src/undici/index.ts";
import { serve } from "./undici/test-server.ts";

const origins = ["http://orders"];

async function setUp(credentials: string) {
  const authorizations: unknown[] = [];
  const { port } = await serve(({ url, headers }, response) => {
    authorizations.push(headers.authorization);
    if (url!.startsWith("/?")) response.writeHead(307, { location: url!.slice(2) });
    response.end();
  });
  const url = `http://${credentials}@127.0.0.1:${port}`;
  const balancer = createLoadBalancer({ endpoints: [url] });
  return { url, port, balancer, authorizations };
}

const withAgent = (balancer: LoadBalancer, options: BalanceOptions): Dispatcher =>
  new Agent().compose(balance(balancer, options));

it.each([
  ["the dispatcher", "app:secret%40%", "app:secret@%", createBalancedDispatcher],
  ["the dispatcher", "secret", "secret:", createBalancedDispatcher],
  ["balance", ":secret", ":secret", withAgent],
])(
  "%s sends %s unless the request has its own, and never shows it",
  async (_, given, sent, create) => {
    const { balancer, authorizations } = await setUp(given);
    const dispatcher = create(balancer, { origins });
    onTestFinished(() => dispatcher.close());
    const connected: unknown[] = [];
    dispatcher.on("connect", (origin) => connected.push(origin));
    const own = ["Authorization", "Bearer own"] as const;
    const without = [undefined, { a: "b" }, ["a", "b"], new Map([["a", "b"]])];
    for (const headers of [...without, Object.fromEntries([own]), [...own], new Map([own])]) {
      await (await request("http://orders", { dispatcher, headers })).body.dump();
    }
    expect(authorizations).toEqual([
      ...Array(4).fill(`Basic ${btoa(sent)}`),
      ...Array(3).fill(own[1]),
    ]);
    const shown = [connected, balancer.metrics(), balancer.explain()];
    expect(inspect(shown, { depth: null })).not.toContain("secret");
  },
);

it("the proxy sends the credentials", async () => {
  const { balancer, authorizations } = await setUp("app:secret");
  await using proxy = createProxyHandler(balancer);
  await (await request(`http://127.0.0.1:${(await serve(proxy)).port}`)).body.dump();
  expect(authorizations).toEqual([`Basic ${btoa("app:secret")}`]);
});

it("credentials follow neither a redirect nor a retry to another server", async () => {
  const { balancer, url } = await setUp("app:secret");
  const other = await setUp("unused");
  await using dispatcher = createBalancedDispatcher(balancer, {
    origins,
    isFailure: (status) => status === 200,
  });
  await (await fetch(`http://orders/?http://127.0.0.1:${other.port}/`, { dispatcher })).text();
  balancer.update([url, { id: "standby", url: `http://127.0.0.1:${other.port}`, priority: 1 }]);
  await (await fetch("http://orders/", { dispatcher })).text();
  expect(other.authorizations.length).toBeGreaterThan(1);
  expect(new Set(other.authorizations)).toEqual(new Set([undefined]));
});

it("picks and health checks have the credentials", async () => {
  const { url, balancer, authorizations } = await setUp("app:secret");
  const { endpoint } = balancer.pick();
  await httpCheck()(endpoint, new AbortController().signal);
  expect(endpoint.url).toBe(url);
  expect(authorizations).toEqual([`Basic ${btoa("app:secret")}`]);
});

const SECRET_URL = "http://app:secret@orders";

it.each([
  ["a string instead of a list", SECRET_URL],
  ["a duplicate", [SECRET_URL, SECRET_URL]],
  ["a list with a gap", [SECRET_URL, undefined]],
  ["a missing ID", [{ url: SECRET_URL }]],
  ["a url that is an object", [{ id: "a", url: new URL(SECRET_URL) }]],
])("the error for %s does not quote credentials", (_, endpoints) => {
  const withoutSecret = /^(?!.*secret)/s;
  expect(() => createLoadBalancer({ endpoints })).toThrow(withoutSecret);
  expect(() => createLoadBalancer({ endpoints: [] }).update(endpoints)).toThrow(withoutSecret);
});
