import { createServer } from "node:http";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createProxyHandler } from "../../src/http/index.ts";
import { createLoadBalancer } from "../../src/index.ts";
import { CASES, differenceIn } from "./peers/cases.ts";
import { exchange } from "./peers/client.ts";
import { ScriptedEndpoint } from "./peers/endpoint.ts";

const byTitle = new Map(
  CASES.map(({ title }) => [title, CASES.filter((one) => one.title === title)]),
);

const endpoint = new ScriptedEndpoint();
const server = createServer();
let stop = async (): Promise<void> => {};
let port = 0;

beforeAll(async () => {
  const endpoints = [{ id: "a", host: "127.0.0.1", port: await endpoint.listen() }];
  const balancer = createLoadBalancer({ endpoints });
  await balancer.start();
  // Some cases need a reused connection, which must not expire on a slow machine.
  const proxy = createProxyHandler(balancer, { pool: { keepAliveTimeout: 600_000 } });
  proxy.attach(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  ({ port } = server.address() as AddressInfo);
  stop = async () => {
    server.closeAllConnections();
    server.close();
    await endpoint.close();
    await proxy.close();
    await balancer.stop();
  };
});
afterAll(() => stop());

describe("conformance", () => {
  it.each([...byTitle])("%s", async (_, cases) => {
    for (const one of cases) {
      const wanted = differenceIn(one)?.actual ?? one.expected;
      const summary = one.summarize(await exchange(port, endpoint, one.client, one.reaction));
      expect([one.request, summary]).toEqual([one.request, wanted]);
    }
  });
});
