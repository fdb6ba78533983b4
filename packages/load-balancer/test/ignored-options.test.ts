import { expect, it, onTestFinished, vi } from "vitest";
import { POLICY_NAMES } from "../src/core/policy-options.ts";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer } from "../src/index.ts";

const endpoints = ["a", "b"].map((id) => ({ id, host: "simulated", port: 1 }));
const weighted = endpoints.map((endpoint, at) => ({ ...endpoint, weight: at + 1 }));
const slowStart = { windowMs: 1_000 };
const probe = () => new Promise(() => {});

/** Uses a balancer twice, and returns its warnings. */
async function warningsOf(options, context?, proxyOptions?) {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await using balancer = createLoadBalancer({ endpoints, ...options }, { probe });
  if (proxyOptions) await createProxyHandler(balancer, proxyOptions).close();
  for (let round = 0; round < 2; round++) {
    balancer.update(options.endpoints ?? endpoints);
    balancer.pick(context).done({ kind: "success" });
  }
  return warn.mock.calls.map(([message, { code }]) => `${code}: ${message}`);
}

it.each(POLICY_NAMES)(
  "%s either picks by a hashKey, or says once that it does not",
  async (policy) => {
    const hashes = ["ring-hash", "maglev", "bounded-load"].includes(policy);
    expect(await warningsOf({ policy }, { hashKey: "room" })).toEqual(
      hashes
        ? []
        : [expect.stringMatching(`^QUORATE_IGNORED_OPTION: .*${policy}; use .*"ring-hash"`)],
    );
  },
);

it.each([
  ["pending", { pending: { max: 5 } }],
  ["shedAbove", { shedAbove: [1, 0.5] }],
  ["concurrency.adaptive", { concurrency: { limit: 5, adaptive: {} } }],
  ["hedge", { hedge: {}, retry: { maxAttempts: 1 } }],
  ["retry.backoffMs", { retry: { maxAttempts: 1, backoffMs: 5 } }],
  ["slowStart", { slowStart, policy: "random" }],
  ["slowStart", { slowStart, policy: "prequal" }],
  ["slowStart", { slowStart, policy: "maglev" }, { hashKey: "room" }],
  ["an endpoint's weight", { endpoints: weighted, policy: "round-robin" }],
  [
    "the rest of outlierDetection",
    { outlierDetection: { maxEjectionPercent: 0, consecutiveErrors: 2 } },
  ],
  ["affinity.attributes", {}, undefined, { affinity: { header: "user", attributes: "; Secure" } }],
  ["affinity.cookie", {}, undefined, { affinity: { header: "user", cookie: "server" } }],
  ["pool.headersTimeout", {}, undefined, { pool: { headersTimeout: 1_000 } }],
])("%s is reported once where another option disables it", async (name, ...use) => {
  expect(await warningsOf(...use)).toEqual([
    expect.stringMatching(`^QUORATE_IGNORED_OPTION: ${name} has no effect .+; .+`),
  ]);
});

it.each([
  { concurrency: { limit: 5 }, pending: { max: 5 }, shedAbove: [1], hedge: {} },
  { endpoints: weighted, slowStart, policy: "maglev" },
  { endpoints: [{ ...endpoints[0], weight: 0 }, weighted[1]], policy: "round-robin" },
  { endpoints: [{ ...weighted[0], priority: 1 }, weighted[1]], policy: "round-robin" },
  { outlierDetection: { maxEjectionPercent: 0, successRate: false } },
])("options that work together cause no warning (%#)", async (options) => {
  expect(await warningsOf(options)).toEqual([]);
});
