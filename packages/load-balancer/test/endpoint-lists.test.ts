import { createRing } from "@quorate/consistent-hashing";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { Fleet } from "../src/core/fleet.ts";
import { HashingChooser } from "../src/core/policies/hashing.ts";
import { createProxyHandler } from "../src/http/index.ts";
import { createLoadBalancer, type LoadBalancer, SUCCESS } from "../src/index.ts";

const KEYS = Array.from({ length: 1_000 }, (_, at) => `key ${at}`);

function weighted(weights: readonly number[]) {
  return weights.map((weight, at) => ({ id: `e${at}`, host: "simulated", port: 1, weight }));
}

function owners(balancer: LoadBalancer): string[] {
  return KEYS.map((hashKey) => {
    const pick = balancer.pick({ hashKey });
    pick.done(SUCCESS);
    return pick.endpoint.id;
  });
}

it.each(["ring-hash", "bounded-load", "maglev", "adaptive"] as const)(
  "%s divides keys by relative weight at any magnitude",
  (policy) => {
    const balancer = createLoadBalancer({ endpoints: weighted([1, 1]), policy });
    for (const unit of [21_845, 1e-6, 1e300, 1]) {
      balancer.update(weighted([unit, 3 * unit, 3 * unit, 3 * unit]));
      const share = owners(balancer).filter((id) => id === "e0").length / KEYS.length;
      expect(share).toBeCloseTo(0.1, 1);
    }
  },
);

it("an outage of the heaviest endpoint moves only its own keys", () => {
  const balancer = createLoadBalancer({ endpoints: weighted([65_535, 9_000, 9_000]) });
  const before = owners(balancer);
  while (balancer.endpoints[0]!.state === "healthy") {
    balancer.pick({ affinity: "e0" }).done({ kind: "failure", reason: "connect" });
  }
  const after = owners(balancer);
  expect(before.filter((id, at) => id !== "e0" && id !== after[at])).toEqual([]);
});

it("after any updates, keys are where a new ring of the last list puts them", async () => {
  const list = fc.array(fc.constantFrom(0.5, 1, 1, 1, 3), {
    minLength: 1,
    maxLength: 30,
    size: "max",
  });
  await fc.assert(
    fc.property(fc.array(list, { minLength: 1, maxLength: 4 }), (lists) => {
      const balancer = createLoadBalancer({ endpoints: [], policy: "ring-hash" });
      for (const endpoints of lists.map(weighted)) {
        balancer.update(endpoints);
        const ring = createRing({
          nodes: endpoints.map(({ id, weight }) => ({ name: id, weight })),
        });
        expect(owners(balancer)).toEqual(KEYS.map((key) => ring.locate(key)));
      }
    }),
    { numRuns: Number(process.env.KEYED_SEEDS ?? 20) },
  );
});

it("a ring is rebuilt for many changes, and edited for a few", () => {
  const fleet = new Fleet();
  const slots = Int32Array.from(weighted(Array(200).fill(1)), (endpoint) => fleet.add(endpoint));
  const table = vi.fn<typeof createRing>(createRing);
  const chooser = new HashingChooser(fleet, table);
  const builds = [200, 199, 100].map((count) => {
    table.mockClear();
    chooser.update({ slots, count });
    return table.mock.calls.length;
  });
  expect(builds).toEqual([1, 0, 1]);
});

it("a proxy with cookies does not read the list again for each new endpoint", async () => {
  const balancer = createLoadBalancer({ endpoints: [] });
  await using _ = createProxyHandler(balancer, { affinity: { cookie: "server" } });
  const reads = vi.spyOn(balancer, "endpoints", "get");
  balancer.update(weighted(Array(100).fill(1)));
  expect(reads).not.toHaveBeenCalled();
});

it.each([
  ["a long ID", [{ id: "x".repeat(1_025), host: "a", port: 1 }]],
  ["a malformed ID", [{ id: "\ud800", host: "a", port: 1 }]],
  ["too many endpoints", weighted(Array(65_537).fill(1))],
])("a list with %s is rejected, and changes nothing", (_, endpoints) => {
  const balancer = createLoadBalancer({ endpoints: weighted([1, 1]), policy: "maglev" });
  const before = owners(balancer);
  expect(() => balancer.update(endpoints)).toThrow(/at most/);
  expect(owners(balancer)).toEqual(before);
});
