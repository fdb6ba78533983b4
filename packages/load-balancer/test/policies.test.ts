import { describe, expect, it } from "vitest";
import { POLICY_NAMES, type PolicyName } from "../src/core/policy-options.ts";
import { policyCompliance, PolicyHarness } from "./policy-compliance.ts";

for (const kind of POLICY_NAMES) policyCompliance({ kind });

describe("round robin", () => {
  it("picks the endpoints in rotation", () => {
    const harness = new PolicyHarness({ kind: "round-robin" }, [5, 5, 5]);
    expect(Array.from({ length: 7 }, () => harness.pick(0))).toEqual([0, 1, 2, 0, 1, 2, 0]);
  });
});

describe("smooth weighted round robin", () => {
  const letters = (weights: readonly number[], count: number): string => {
    const harness = new PolicyHarness({ kind: "weighted-round-robin" }, weights);
    return Array.from({ length: count }, () => "abcdef"[harness.pick(0)]).join("");
  };

  it("golden (nginx commit 52327e0627f4): {5, 1, 1} gives a a b a c a a", () => {
    expect(letters([5, 1, 1], 14)).toBe("aabacaaaabacaa");
  });

  it("golden: {4, 3, 2, 1} gives the same sequence in each period", () => {
    expect(letters([4, 3, 2, 1], 20)).toBe("abcabdacbaabcabdacba");
  });

  it("the cached sequence matches nginx's loop, also with fractional weights", () => {
    for (const weights of [
      [7, 3, 5, 1, 4],
      [2, 4, 6],
      [0.5, 1.25, 2],
      [1, 1, 1],
      [2.5, 2.5],
    ]) {
      const harness = new PolicyHarness({ kind: "weighted-round-robin" }, weights);
      const loop = nginxLoop(weights);
      for (let pick = 0; pick < 200; pick++) expect(harness.pick(0)).toBe(loop());
    }
  });
});

/** The loop of ngx_http_upstream_get_peer, step by step. */
function nginxLoop(weights: readonly number[]): () => number {
  const peers = weights.map((weight) => ({ weight, current: 0 }));
  return () => {
    const total = weights.reduce((sum, weight) => sum + weight, 0);
    for (const peer of peers) peer.current += peer.weight;
    const best = peers.reduce((a, b) => (b.current > a.current ? b : a));
    best.current -= total;
    return peers.indexOf(best);
  };
}

describe("weights", () => {
  const byWeight: readonly PolicyName[] = ["weighted-random", "weighted-round-robin", "ring-hash"];
  it.each(byWeight)("%s: shares are proportional to weights", (kind) => {
    const harness = new PolicyHarness({ kind }, [1, 2, 5]);
    const counts = [0, 0, 0];
    for (let at = 0; at < 16_000; at++) counts[harness.pick(0, `k${at}`)]!++;
    for (const [at, weight] of [1, 2, 5].entries()) {
      expect(counts[at]! / 16_000).toBeGreaterThan((weight / 8) * 0.75);
      expect(counts[at]! / 16_000).toBeLessThan((weight / 8) * 1.25);
    }
  });

  it.each(["least-requests", "two-choices", "adaptive"] as const)(
    "%s: requests in flight are proportional to weights",
    (kind) => {
      const harness = new PolicyHarness({ kind }, [1, 3]);
      for (let at = 0; at < 400; at++) harness.pick(0);
      const share = harness.fleet.inFlight[1]! / 400;
      expect(share).toBeGreaterThan(0.6);
      expect(share).toBeLessThan(0.9);
    },
  );
});

describe("least requests", () => {
  it("golden (Envoy): the greatest weight / (active + 1) is picked", () => {
    const harness = new PolicyHarness({ kind: "least-requests" }, [4, 1]);
    // Every pick must have the highest score at that moment.
    for (let at = 0; at < 300; at++) {
      const scores = [0, 1].map((slot) => [4, 1][slot]! / (harness.fleet.inFlight[slot]! + 1));
      expect(scores[harness.pick(0)]).toBe(Math.max(...scores));
    }
  });

  it("ties are broken at random", () => {
    const picked = new Set<number>();
    for (let seed = 0; seed < 40; seed++) {
      picked.add(new PolicyHarness({ kind: "least-requests" }, [1, 1, 1], seed).pick(0));
    }
    expect(picked.size).toBe(3);
  });
});

describe("adaptive", () => {
  it("an endpoint that was slow is tried again after a time, and used once it is fast", () => {
    const harness = new PolicyHarness({ kind: "adaptive", forgetMs: 1_000 }, [1, 1]);
    let nowMs = 0;
    const slotTries: number[] = [];
    for (let at = 0; at < 3_000; at++) {
      const slot = harness.pick(nowMs);
      if (slot === 0) slotTries.push(nowMs);
      const latencyMs = slot === 0 && nowMs < 5_000 ? 100 : 10;
      nowMs += 10;
      harness.finish(slot, nowMs, latencyMs);
    }
    expect(slotTries.length).toBeGreaterThan(1);
    expect(slotTries.filter((atMs) => atMs > 20_000).length).toBeGreaterThan(5);
  });
});

describe("hashing", () => {
  it.each(["ring-hash", "maglev"] as const)(
    "%s: a key stays on its endpoint, and only a removed endpoint's keys move",
    (kind) => {
      const harness = new PolicyHarness({ kind }, [1, 1, 1, 1]);
      const keys = Array.from({ length: 400 }, (_, at) => `session:${at}`);
      const before = keys.map((key) => harness.pick(0, key));
      expect(keys.map((key) => harness.pick(1, key))).toEqual(before);
      harness.use(harness.slots.slice(0, 3));
      const moved = keys.filter(
        (key, at) => before[at] !== 3 && harness.pick(2, key) !== before[at],
      );
      expect(moved.length).toBeLessThanOrEqual(kind === "ring-hash" ? 0 : 20);
    },
  );

  it("bounded load: a hot key spills over before its endpoint has more than the factor allows", () => {
    const harness = new PolicyHarness({ kind: "bounded-load", loadFactor: 1.25 }, [1, 1, 1, 1]);
    for (let at = 0; at < 100; at++) {
      harness.pick(0, "hot");
      const most = Math.max(...harness.fleet.inFlight.subarray(0, 4));
      expect(most).toBeLessThanOrEqual(Math.ceil((1.25 * (at + 1)) / 4));
    }
  });
});
