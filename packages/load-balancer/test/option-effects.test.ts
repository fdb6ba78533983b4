import { seededRandom } from "@quorate/runtime";
import { request } from "undici";
import { expect, it } from "vitest";
import { POLICY_NAMES } from "../src/core/policy-options.ts";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, SUCCESS } from "../src/index.ts";
import { PolicyHarness } from "./policy-compliance.ts";
import { serve } from "./undici/test-server.ts";

const endpoints = ["a", "b", "c"].map((id) => ({ id, host: "simulated", port: 1 }));
const KEYS = Array.from({ length: 100 }, (_, at) => `key ${at}`);

function create(options) {
  const dependencies = { probe: () => new Promise<never>(() => {}), random: seededRandom(1) };
  return createLoadBalancer({ endpoints, ...options }, dependencies);
}

function picked(balancer, context?): string {
  const pick = balancer.pick(context);
  pick.done(SUCCESS);
  return pick.endpoint.id;
}

it.each(POLICY_NAMES.filter((policy) => policy !== "maglev"))(
  "%s sends a key and its retry where ring-hash does",
  async (policy) => {
    await using balancer = create({ policy });
    await using ring = create({ policy: "ring-hash" });
    for (const hashKey of KEYS) {
      const owner = picked(ring, { hashKey });
      const retry = { hashKey, exclude: new Set([owner]) };
      picked(balancer);
      expect(picked(balancer, { hashKey })).toBe(owner);
      expect(picked(balancer, retry)).toBe(picked(ring, retry));
    }
  },
);

it("affinity.header keeps a user on one server under the default policy", async () => {
  const servers = await Promise.all([0, 1, 2].map(() => serve((_, response) => response.end())));
  const urls = servers.map(({ port }) => `http://127.0.0.1:${port}`);
  await using proxy = createProxyHandler(create({ endpoints: urls }), {
    affinity: { header: "user" },
  });
  const front = `http://127.0.0.1:${(await serve(proxy)).port}`;
  const send = async () => (await request(front, { headers: { user: "ada" } })).body.dump();
  await Promise.all(Array.from({ length: 12 }, send));
  expect(servers.map(({ requests }) => requests.length).toSorted((a, b) => a - b)).toEqual([
    0, 0, 12,
  ]);
});

it.each(["round-robin", "random"])("%s follows weights", (policy) => {
  const balancer = create({ policy, endpoints: [endpoints[0], { ...endpoints[1], weight: 9 }] });
  const ids = Array.from({ length: 1_000 }, () => picked(balancer));
  expect(ids.filter((id) => id === "a").length / 1_000).toBeCloseTo(0.1, 1);
});

it("prequal counts requests in flight relative to weight", () => {
  const harness = new PolicyHarness({ kind: "prequal" }, [100, 400, 400]);
  harness.pick(0);
  // Idle responses make the next two hot, so that they are compared by their load.
  for (let probe = 0; probe < 13; probe++) harness.policy.probed!(2, 0, 0, 5);
  harness.use([0, 1]);
  harness.policy.probed!(0, 0, 3, 5);
  harness.policy.probed!(1, 0, 6, 5);
  expect(harness.pick(0)).toBe(1);
});

it.each([
  ["concurrency.adaptive", { concurrency: { limit: 5, adaptive: {} } }],
  ["affinity.cookie", {}, { affinity: { header: "user", cookie: "server" } }],
  ["pool.headersTimeout", {}, { pool: { headersTimeout: 1_000 } }],
])("%s is rejected where another option contradicts it", (name, options, proxyOptions?) => {
  expect(() => createProxyHandler(create(options), proxyOptions)).toThrow(
    expect.objectContaining({
      code: "invalid-option",
      message: expect.stringMatching(`^${name} has no effect .+; .+`),
    }),
  );
});

it.each([
  { concurrency: { limit: 5 }, pending: { max: 5 }, shedAbove: [1], hedge: {} },
  { slowStart: { windowMs: 1_000 }, policy: "maglev" },
  { outlierDetection: { maxEjectionPercent: 0, consecutiveErrors: 2 } },
  { concurrency: undefined, pending: { max: 0 }, shedAbove: [0] },
  { hedge: {}, retry: { maxAttempts: 1, backoffMs: 5 } },
])("a feature can be turned off while its settings stay (%#)", (options) => {
  expect(() => create(options).pick({ priority: 0 })).not.toThrow();
});
