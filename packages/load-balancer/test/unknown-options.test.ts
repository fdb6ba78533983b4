import { createServer } from "node:http";
import { expect, it } from "vitest";
import { resolveEndpoints } from "../src/dns/index.ts";
import { createProxyHandler, fastifyProxy, routeUpgrades } from "../src/http/index.ts";
import { createLoadBalancer, httpCheck } from "../src/index.ts";
import { policyOf, SCENARIOS, simulate } from "../src/simulation/index.ts";
import { balance, createBalancedDispatcher } from "../src/undici/index.ts";

const typo = { typo: 1 } as never;
/** Adds the unknown option to valid ones. */
const plus = (options: object): never => ({ ...options, typo: 1 }) as never;
const create = (options: object = {}) => createLoadBalancer({ endpoints: [], ...options });
const nothing = async (): Promise<void> => {};

it.each<[string, () => unknown]>([
  ["createLoadBalancer", () => create(typo)],
  ["createLoadBalancer's dependencies", () => createLoadBalancer({ endpoints: [] }, typo)],
  ["policy", () => create({ policy: plus({ kind: "adaptive" }) })],
  ["retry.budget", () => create({ retry: { budget: typo } })],
  ["outlierDetection", () => create({ outlierDetection: typo })],
  ["pick", () => create().pick(typo)],
  ["acquire", () => create().acquire(undefined, typo)],
  ["acquire's context", () => create().acquire(typo)],
  ["execute", () => create().execute(nothing, typo)],
  ["execute's context", () => create().execute(nothing, { context: typo })],
  ["onChange", () => create().onChange(() => {}, typo)],
  ["httpCheck", () => httpCheck(typo)],
  ["resolveEndpoints", () => resolveEndpoints(plus({ name: "localhost", port: 80 }))],
  ["createProxyHandler", () => createProxyHandler(create(), typo)],
  ["affinity", () => createProxyHandler(create(), { affinity: plus({ cookie: "id" }) })],
  ["fastifyProxy", () => fastifyProxy(nothing as never, typo)],
  ["routeUpgrades", () => routeUpgrades(createServer(), typo)],
  ["balance", () => balance(create(), typo)],
  ["createBalancedDispatcher", () => createBalancedDispatcher(create(), typo)],
  ["a dispatcher's stop", () => createBalancedDispatcher(create()).stop(typo)],
  ["policyOf", () => policyOf(plus({ kind: "adaptive" }))],
  ["simulate", () => simulate(SCENARIOS[0](1), "oracle", typo)],
])("%s rejects an unknown option and lists the valid ones", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.[\]]*typo"; valid options: \w/),
  });
});
