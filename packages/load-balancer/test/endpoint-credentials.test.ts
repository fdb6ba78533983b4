import { inspect } from "node:util";
import { Agent, type Dispatcher, request } from "undici";
import { expect, it, onTestFinished, vi } from "vitest";
import { createLoadBalancer, httpCheck, type LoadBalancer } from "../src/index.ts";
import { balance, createBalancedDispatcher } from "../src/undici/index.ts";
import { serve } from "./undici/test-server.ts";

async function setUp(credentials: string) {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const authorizations: unknown[] = [];
  const { port } = await serve(({ headers }, response) => {
    authorizations.push(headers.authorization);
    response.end();
  });
  const url = `http://${credentials}@127.0.0.1:${port}`;
  const balancer = createLoadBalancer({ endpoints: [url] });
  return { url, balancer, authorizations, warnings: warn.mock.calls };
}

const withAgent = (balancer: LoadBalancer): Dispatcher => new Agent().compose(balance(balancer));

it.each([
  ["the dispatcher", "app:secret", createBalancedDispatcher],
  ["the dispatcher", "secret", createBalancedDispatcher],
  ["balance", ":secret", withAgent],
])("%s warns once that it does not send %s, and never shows it", async (_, credentials, create) => {
  const { url, balancer, authorizations, warnings } = await setUp(credentials);
  const dispatcher = create(balancer);
  onTestFinished(() => dispatcher.close());
  const origins: unknown[] = [];
  dispatcher.on("connect", (origin) => origins.push(origin));
  for (const headers of [{}, { authorization: "Bearer own" }]) {
    await (await request("http://orders", { dispatcher, headers })).body.dump();
    balancer.update([url]);
  }
  expect(authorizations).toEqual([undefined, "Bearer own"]);
  expect(warnings).toHaveLength(1);
  expect(inspect(warnings)).toContain("QUORATE_ENDPOINT_CREDENTIALS");
  const shown = [warnings, origins, balancer.metrics(), balancer.explain()];
  expect(inspect(shown, { depth: null })).not.toContain("secret");
});

it("picks and health checks have the credentials, and cause no warning", async () => {
  const { url, balancer, authorizations, warnings } = await setUp("app:secret");
  const { endpoint } = balancer.pick();
  await httpCheck()(endpoint, new AbortController().signal);
  expect(endpoint.url).toBe(url);
  expect(authorizations).toEqual([`Basic ${btoa("app:secret")}`]);
  expect(warnings).toEqual([]);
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
