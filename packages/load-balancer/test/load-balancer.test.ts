import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  CANCELLED,
  createLoadBalancer,
  type Endpoint,
  type HealthEvent,
  type LoadBalancer,
  LoadBalancerError,
  type LoadBalancerOptions,
  type Outcome,
  SUCCESS,
} from "../src/index.ts";
import { POLICY_NAMES } from "../src/core/policy-options.ts";
import { fixedRandom } from "./fixed-random.ts";

const FAILURE: Outcome = { kind: "failure", reason: "status", status: 500 };

function endpoint(id: string, more: Partial<Endpoint> = {}): Endpoint {
  return { id, host: "127.0.0.1", port: 80, ...more };
}

function setUp(
  endpoints: LoadBalancerOptions["endpoints"],
  options: Partial<LoadBalancerOptions> = {},
  random = seededRandom(7),
): { balancer: LoadBalancer; clock: VirtualClock; events: HealthEvent[] } {
  const clock = new VirtualClock();
  const balancer = createLoadBalancer({ endpoints, ...options }, { clock, random });
  const events: HealthEvent[] = [];
  balancer.onChange((event) => void events.push(event));
  return { balancer, clock, events };
}

function shares(balancer: LoadBalancer, count = 1_000): Record<string, number> {
  const counts: Record<string, number> = {};
  for (let at = 0; at < count; at++) {
    const pick = balancer.pick();
    counts[pick.endpoint.id] = (counts[pick.endpoint.id] ?? 0) + 1;
    pick.done(SUCCESS);
  }
  return counts;
}

function fail(balancer: LoadBalancer, id: string, times: number): void {
  for (let at = 0; at < times; at++) {
    const pick = balancer.pick({ affinity: id });
    expect(pick.endpoint.id).toBe(id);
    pick.done(FAILURE);
  }
}

describe("picks", () => {
  it("only the first call of done() counts", () => {
    const { balancer } = setUp([endpoint("a")]);
    const pick = balancer.pick();
    expect(balancer.endpoints[0]?.inFlight).toBe(1);
    pick.done(SUCCESS);
    pick.done(FAILURE);
    expect(balancer.endpoints[0]?.inFlight).toBe(0);
    expect(balancer.metrics().endpoints[0]).toMatchObject({ successes: 1, failures: 0 });
  });

  it("pick() throws no-endpoints for an empty list, and stopped after stop()", async () => {
    const { balancer } = setUp([]);
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "no-endpoints" }));
    await balancer.stop();
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "stopped" }));
  });

  it("affinity picks the session's endpoint unless it is unknown or excluded", () => {
    const { balancer } = setUp([endpoint("a"), endpoint("b"), endpoint("c")]);
    for (let at = 0; at < 20; at++) {
      expect(balancer.pick({ affinity: "b" }).endpoint.id).toBe("b");
    }
    const retried = balancer.pick({ affinity: "b", exclude: new Set(["b"]) });
    expect(retried.endpoint.id).not.toBe("b");
    expect(balancer.pick({ affinity: "gone" }).endpoint.id).toMatch(/a|b|c/);
  });

  it("an excluded endpoint is picked only if no other is left", () => {
    const { balancer } = setUp([endpoint("a"), endpoint("b")], { policy: "round-robin" });
    for (let at = 0; at < 20; at++) {
      expect(balancer.pick({ exclude: new Set(["a"]) }).endpoint.id).toBe("b");
    }
    expect(balancer.pick({ exclude: new Set(["a", "b"]) }).endpoint.id).toMatch(/a|b/);
  });

  it("the next priority is used when all endpoints of the first are excluded", () => {
    const { balancer } = setUp(["a", "b", "c"].map((id, priority) => endpoint(id, { priority })));
    const idOf = (...tried: string[]) => balancer.pick({ exclude: new Set(tried) }).endpoint.id;
    expect([idOf(), idOf("a"), idOf("a", "b"), idOf("a", "b", "c")]).toEqual(["a", "b", "c", "a"]);
    // Each endpoint received one retry.
    expect(balancer.metrics().endpoints.map(({ retries }) => retries)).toEqual([1, 1, 1]);
  });
});

describe("one request at a time", () => {
  const endpoints = ["a", "b", "c"].map((id) => endpoint(id));

  it.each(["adaptive", "least-response-time"] as const)(
    "%s: most go to one endpoint and explain() reports it; concurrent ones are spread",
    async (policy) => {
      const { balancer, clock } = setUp(endpoints, { policy });
      const counts = new Map<string, number>();
      for (let at = 0; at < 100; at++) {
        const pick = balancer.pick();
        counts.set(pick.endpoint.id, (counts.get(pick.endpoint.id) ?? 0) + 1);
        await clock.advance(pick.endpoint.id === "b" ? 4 : 5);
        pick.done(SUCCESS);
      }
      const [[most, count] = []] = [...counts].sort(([, one], [, other]) => other - one);
      expect(count).toBeGreaterThan(90);
      expect(balancer.explain()).toEqual([
        expect.stringMatching(
          `^the last \\d+ requests went to ${most}: the ${policy} policy picks`,
        ),
      ]);
      const open = new Set(endpoints.map(() => balancer.pick().endpoint.id));
      expect(open.size).toBe(3);
      expect(balancer.explain()).toEqual([]);
    },
  );

  it("round robin spreads them, and explain() is empty", () => {
    const { balancer } = setUp(endpoints, { policy: "round-robin" });
    expect(shares(balancer, 99)).toEqual({ a: 33, b: 33, c: 33 });
    expect(balancer.explain()).toEqual([]);
  });
});

describe("snapshots", () => {
  it("a removed endpoint gets no picks, and disappears after its last request", () => {
    const { balancer, events } = setUp([endpoint("a"), endpoint("b")], { policy: "round-robin" });
    const open = [balancer.pick(), balancer.pick()].find((pick) => pick.endpoint.id === "a");
    balancer.update([endpoint("b")]);
    expect(shares(balancer, 50)).toEqual({ b: 50 });
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["draining", "healthy"]);
    expect(balancer.explain()).toEqual(["a is draining: 1 in flight"]);
    open?.done(SUCCESS);
    expect(events.map(({ type }) => type)).toEqual(["draining", "removed"]);
    expect(balancer.endpoints).toHaveLength(1);
  });

  it.each(POLICY_NAMES.filter((name) => name !== "prequal"))(
    "with %s, weight 0 gets no new requests, including affinity and retries",
    (policy) => {
      const { balancer } = setUp([endpoint("a"), endpoint("b"), endpoint("c")], { policy });
      const open = balancer.pick({ affinity: "a" });
      balancer.update([endpoint("a", { weight: 0 }), endpoint("b"), endpoint("c")]);
      for (let at = 0; at < 200; at++) {
        const exclude = new Set(at % 2 ? ["b", "c"] : []);
        const pick = balancer.pick({ affinity: "a", hashKey: `key ${at}`, exclude });
        expect(pick.endpoint.id).not.toBe("a");
        if (at % 3) pick.done(SUCCESS);
      }
      expect(balancer.endpoints[0]).toMatchObject({ state: "draining", inFlight: 1, weight: 0 });
      expect(balancer.explain()).toEqual(["a is draining because its weight is 0: 1 in flight"]);
      open.done(SUCCESS);
      balancer.update([endpoint("a"), endpoint("b"), endpoint("c")]);
      expect(balancer.pick({ affinity: "a" }).endpoint.id).toBe("a");
    },
  );

  it.each(POLICY_NAMES.filter((name) => name !== "prequal"))(
    "with %s, endpoints of weight 0 are used while no other endpoint is healthy",
    async (policy) => {
      const options = { policy, outlierDetection: { maxEjectionPercent: 100 } };
      const drained = [endpoint("a", { weight: 0 }), endpoint("b", { weight: 0 })];
      const { balancer, clock } = setUp([...drained, endpoint("c")], options);
      fail(balancer, "c", 5);
      const picked = new Set<string>();
      for (let at = 0; at < 200; at++) {
        picked.add(balancer.pick({ hashKey: `key ${at}` }).endpoint.id);
      }
      expect([...picked].sort()).toEqual(["a", "b"]);
      expect(balancer.explain()).toContain(
        "only endpoints with weight 0 are healthy, so they receive requests",
      );
      await clock.advance(30_001);
      expect(balancer.pick().endpoint.id).toBe("c");
      balancer.update(drained);
      expect(balancer.pick().endpoint.id).toMatch(/a|b/);
    },
  );

  it("an ID that is added again while draining is a new endpoint", () => {
    const { balancer } = setUp([endpoint("a")]);
    const open = balancer.pick();
    balancer.update([]);
    balancer.update([endpoint("a")]);
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["draining", "healthy"]);
    open.done(SUCCESS);
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["healthy"]);
  });

  it("an invalid snapshot changes nothing", () => {
    const { balancer } = setUp([endpoint("a")]);
    expect(() => balancer.update([endpoint("b"), endpoint("b")])).toThrow(LoadBalancerError);
    expect(() => balancer.update([endpoint("c", { weight: -1 })])).toThrow("weight of c");
    expect(balancer.endpoints.map((status) => status.endpoint.id)).toEqual(["a"]);
  });

  it("start() waits for the first snapshot of an AsyncIterable, and later ones apply", async () => {
    let publish: (endpoints: readonly Endpoint[]) => void = () => undefined;
    async function* snapshots(): AsyncGenerator<readonly Endpoint[]> {
      yield [endpoint("a")];
      yield await new Promise<readonly Endpoint[]>((resolve) => (publish = resolve));
    }
    const { balancer, clock } = setUp(snapshots());
    await balancer.start();
    expect(shares(balancer, 5)).toEqual({ a: 5 });
    await clock.advance(1);
    publish([endpoint("b")]);
    await clock.advance(1);
    expect(shares(balancer, 5)).toEqual({ b: 5 });
    await balancer.stop();
  });
});

describe("health", () => {
  const fleet = Array.from({ length: 10 }, (_, at) => endpoint(`e${at}`));

  it("5 consecutive errors eject an endpoint for 30 s, and both events are emitted", async () => {
    const { balancer, clock, events } = setUp(fleet);
    await balancer.start();
    fail(balancer, "e3", 5);
    expect(events).toMatchObject([{ type: "ejected", reason: "5 consecutive errors" }]);
    expect(balancer.explain()).toEqual(["e3 is ejected for 30000 ms more"]);
    expect(shares(balancer)["e3"]).toBeUndefined();
    await clock.advance(30_001);
    expect(events.map(({ type }) => type)).toEqual(["ejected", "readmitted"]);
    expect(events[1]?.atMs).toBeLessThanOrEqual(30_001);
    expect(balancer.endpoints.every(({ state }) => state === "healthy")).toBe(true);
    await balancer.stop();
  });

  it("active checks: 3 failures in a row make it unhealthy, 2 successes healthy again", async () => {
    const sick = new Set<string>();
    let checks = 0;
    const check = async ({ id }: Endpoint): Promise<void> => {
      checks++;
      if (sick.has(id)) throw new Error("sick");
    };
    const healthCheck = { check, intervalMs: 1_000 };
    const { balancer, clock, events } = setUp(fleet, { healthCheck }, fixedRandom(0));
    await balancer.start();
    sick.add("e1");
    await clock.advance(1_000); // The first check starts immediately.
    expect(events).toEqual([]);
    await clock.advance(1_000);
    expect(events).toMatchObject([
      { type: "unhealthy", reason: "3 checks failed, the last one: sick" },
    ]);
    expect(shares(balancer)["e1"]).toBeUndefined();
    sick.clear();
    await clock.advance(3_000);
    expect(events.at(-1)).toMatchObject({ type: "healthy", reason: "2 checks succeeded" });
    await balancer.stop();
    const stoppedAt = checks;
    await clock.advance(10_000);
    expect(checks).toBe(stoppedAt);
  });

  it("a check fails at its timeout", async () => {
    const { balancer, clock, events } = setUp([endpoint("a")], {
      healthCheck: {
        check: (_endpoint, signal) =>
          new Promise((_resolve, reject) =>
            signal.addEventListener("abort", () => reject(signal.reason as Error)),
          ),
        intervalMs: 100,
        timeoutMs: 50,
        unhealthyThreshold: 1,
      },
    });
    await balancer.start();
    await clock.advance(200);
    expect(events[0]?.reason).toContain("timed out after 50 ms");
    await balancer.stop();
  });

  it("panic mode uses unhealthy endpoints; with it off, pick() throws no-endpoints", () => {
    const eject = { outlierDetection: { maxEjectionPercent: 100 } } as const;
    const two = [endpoint("a"), endpoint("b")];
    const panicking = setUp(two, { ...eject, policy: "round-robin" }).balancer;
    for (const id of ["a", "b"]) fail(panicking, id, 5);
    const picked = [panicking.pick(), panicking.pick()].map((pick) => pick.endpoint.id);
    expect(picked.toSorted()).toEqual(["a", "b"]);
    expect(panicking.metrics().panic).toBe(true);
    const strict = setUp(two, { ...eject, panicThresholdPercent: 0 }).balancer;
    for (const id of ["a", "b"]) fail(strict, id, 5);
    expect(() => strict.pick()).toThrow(expect.objectContaining({ code: "no-endpoints" }));
  });

  it("priorities: half of P=0 healthy, 70 % stay, 30 % go to P=1 (factor 1.4)", () => {
    const { balancer } = setUp(
      [0, 0, 1, 1].map((priority, at) => endpoint(`e${at}`, { priority })),
      { policy: "random", outlierDetection: { maxEjectionPercent: 100 } },
    );
    expect(Object.keys(shares(balancer)).toSorted()).toEqual(["e0", "e1"]);
    fail(balancer, "e0", 5);
    const after = shares(balancer, 10_000);
    expect(after["e0"]).toBeUndefined();
    expect(after["e1"]! / 10_000).toBeCloseTo(0.7, 1);
  });

  it.each([
    [{}, true],
    [{ maxEjectionPercent: 10 }, true],
    [{ maxEjectionPercent: 0 }, false],
    [{ consecutiveErrors: 1_000 }, false],
    [false, false],
  ] as const)(
    "failing primaries with outlierDetection %j: standby used is %s, within the ejection limit",
    (outlierDetection, isUsed) => {
      const { balancer, events } = setUp(
        [0, 0, 0, 0, 1, 2].map((priority, at) => endpoint(`e${at}`, { priority })),
        { policy: "round-robin", outlierDetection },
      );
      const used = new Set<string>();
      for (let sent = 0; sent < 100; sent++) {
        const pick = balancer.pick();
        used.add(pick.endpoint.id);
        pick.done(pick.endpoint.priority === 0 ? FAILURE : SUCCESS);
      }
      expect([used.has("e4"), used.has("e5")]).toEqual([isUsed, false]);
      const ejected = events.filter(({ type }) => type === "ejected");
      expect(ejected).toHaveLength(isUsed ? 1 : 0);
    },
  );

  it.each([
    [{}, 3],
    [{ maxEjectionPercent: 10 }, 1],
  ])(
    "with a standby and %j, round robin ejects %i of 3 primaries that keep failing",
    async (outlierDetection, count) => {
      const endpoints = [0, 0, 0, 1].map((priority, at) => endpoint(`e${at}`, { priority }));
      const { balancer, clock, events } = setUp(endpoints, {
        policy: "round-robin",
        outlierDetection,
      });
      for (let sent = 0; sent < 50; sent++) {
        const pick = balancer.pick();
        pick.done(pick.endpoint.priority === 0 ? FAILURE : SUCCESS);
        await clock.advance(100);
      }
      const ejected = events.filter(({ type }) => type === "ejected");
      expect(new Set(ejected.map((event) => event.endpoint.id)).size).toBe(count);
    },
  );

  it.each([
    ["standbys that fail too", (id) => id !== "e1" && id !== "e2"],
    ["an outage of the primaries that lasts 2 s", (id, sent) => id < "e3" && sent < 200],
  ])("working primaries keep their traffic despite %s", async (_, fails) => {
    const endpoints = [0, 0, 0, 1, 1, 1].map((priority, at) => endpoint(`e${at}`, { priority }));
    const { balancer, clock } = setUp(endpoints, { policy: "round-robin" });
    let moved = 0;
    for (let sent = 0; sent < 2_000; sent++) {
      const pick = balancer.pick();
      moved += pick.endpoint.priority;
      pick.done(fails(pick.endpoint.id, sent) ? FAILURE : SUCCESS);
      await clock.advance(10);
    }
    expect(moved).toBeLessThan(400);
  });

  it.each([
    ["stays with a single primary if the standby has the same errors", ["e0", "e1"], 0],
    ["leaves a single primary that alone has them", ["e0"], 1],
  ])("with a broken route, traffic %s", (_, broken, standbyShare) => {
    const { balancer } = setUp([0, 1].map((priority) => endpoint(`e${priority}`, { priority })));
    let moved = 0;
    for (let sent = 0; sent < 3_000; sent++) {
      const pick = balancer.pick();
      const isBadRoute = sent % 3 === 0 || (sent >= 60 && sent < 65);
      moved += pick.endpoint.priority;
      pick.done(isBadRoute && broken.includes(pick.endpoint.id) ? FAILURE : SUCCESS);
    }
    expect(moved / 3_000).toBeCloseTo(standbyShare, 1);
  });

  it("a standby that has seen only retries of a broken route takes over, and explain() says why", async () => {
    const { balancer, clock } = setUp(
      [0, 1].map((priority) => endpoint(`e${priority}`, { priority })),
    );
    for (let sent = 0; sent < 600; sent++) {
      balancer.pick().done(sent % 10 === 0 ? FAILURE : SUCCESS);
      if (sent % 10 === 1) balancer.pick({ exclude: new Set(["e0"]) }).done(FAILURE);
      await clock.advance(200);
    }
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["healthy", "healthy"]);
    let failures = 0;
    for (let sent = 0; sent < 100; sent++) {
      const pick = balancer.pick();
      pick.done(pick.endpoint.id === "e0" && ++failures ? FAILURE : SUCCESS);
      await clock.advance(100);
    }
    expect(failures).toBeLessThan(20);
    expect(balancer.explain()).toEqual([expect.stringMatching(/^e0 /)]);
  });

  it("retries leave a broken standby for the next one", async () => {
    const { balancer, clock } = setUp(
      [0, 1, 2].map((priority) => endpoint(`e${priority}`, { priority })),
    );
    let failures = 0;
    for (let sent = 0; sent < 100; sent++) {
      balancer.pick().done(SUCCESS);
      const retry = balancer.pick({ exclude: new Set(["e0"]) });
      retry.done(retry.endpoint.id === "e1" && ++failures ? FAILURE : SUCCESS);
      await clock.advance(100);
    }
    expect(failures).toBeLessThan(20);
  });

  it("primaries that a standby has replaced return when it fails too", async () => {
    const endpoints = [0, 0, 0, 1].map((priority, at) => endpoint(`e${at}`, { priority }));
    const outlierDetection = { unavailableEjectionMs: 60_000 };
    const { balancer, clock } = setUp(endpoints, { policy: "round-robin", outlierDetection });
    for (const brokenPriority of [0, 1]) {
      let failures = 0;
      for (let sent = 0; sent < 100; sent++) {
        const pick = balancer.pick();
        pick.done(pick.endpoint.priority === brokenPriority && ++failures ? FAILURE : SUCCESS);
        await clock.advance(100);
      }
      expect(failures).toBeLessThan(30);
    }
  });

  it("explain() names a lost preference, and does not take a priority for speed", () => {
    const { balancer } = setUp([0, 1].map((priority) => endpoint(`e${priority}`, { priority })));
    for (let sent = 0; sent < 30; sent++) balancer.pick().done(SUCCESS);
    expect(balancer.explain()).toEqual([]);
    for (let sent = 0; sent < 3; sent++) balancer.pick().done(FAILURE);
    expect(balancer.explain()).toEqual([expect.stringContaining("no preference")]);
  });

  it("a key returns to its primary even if the hash gave that no request meanwhile", async () => {
    const endpoints = [0, 1, 1, 1].map((priority, at) => endpoint(`e${at}`, { priority }));
    const { balancer, clock } = setUp(endpoints, { policy: "ring-hash" });
    const ownerOf = (hashKey: string): string => balancer.pick({ hashKey }).endpoint.id;
    for (let sent = 0; sent < 3; sent++) balancer.pick({ hashKey: "a" }).done(FAILURE);
    const moved = ["a", "b", "c", "d"].find((key) => ownerOf(key) !== "e0");
    expect(moved).toBeDefined();
    await clock.advance(40_000);
    expect(ownerOf(moved!)).toBe("e0");
  });

  it("zones: requests stay local while healthy, and spill over by the factor 1.4", () => {
    const zones = ["here", "here", "there", "there"];
    const { balancer } = setUp(
      zones.map((zone, at) => endpoint(`e${at}`, { zone })),
      { policy: "random", localZone: "here", outlierDetection: { maxEjectionPercent: 100 } },
    );
    expect(Object.keys(shares(balancer)).toSorted()).toEqual(["e0", "e1"]);
    fail(balancer, "e0", 5);
    const after = shares(balancer, 10_000);
    expect(after["e1"]! / 10_000).toBeCloseTo(0.7, 1);
    expect(after["e2"]! / 10_000).toBeCloseTo(0.15, 1);
  });

  it.each([
    ["the local zone", "here"],
    ["the other zone", "there"],
  ])("zones: an outage of %s causes no panic, even if it has most endpoints", (_, zone) => {
    const large = ["a", "b", "c", "d", "e"].map((id) => endpoint(id, { zone }));
    const small = ["x", "y"].map((id) =>
      endpoint(id, { zone: zone === "here" ? "there" : "here" }),
    );
    const { balancer } = setUp([...large, ...small], {
      policy: "round-robin",
      localZone: "here",
      outlierDetection: { consecutiveErrors: 5, maxEjectionPercent: 100 },
    });
    for (const { id } of large) fail(balancer, id, 5);
    expect(shares(balancer)).toEqual({ x: 500, y: 500 });
    expect(balancer.metrics().panic).toBe(false);
    for (const { id } of small) fail(balancer, id, 5);
    balancer.pick();
    expect(balancer.metrics().panic).toBe(true);
  });

  it("zones: failed endpoints of a later priority cause no panic in an earlier one", () => {
    const failed = [
      ...["a", "b", "c"].map((id) => endpoint(id, { zone: "here" })),
      ...["d", "e"].map((id) => endpoint(id, { zone: "there", priority: 1 })),
    ];
    const { balancer } = setUp([...failed, endpoint("x", { zone: "there" })], {
      policy: "round-robin",
      localZone: "here",
      outlierDetection: { consecutiveErrors: 5, maxEjectionPercent: 100 },
    });
    for (const { id } of failed) fail(balancer, id, 5);
    expect(shares(balancer)).toEqual({ x: 1_000 });
    expect(balancer.metrics().panic).toBe(false);
  });

  it("slow start ramps a new endpoint from a tenth of its share to all of it", async () => {
    const options = { policy: "weighted-random", slowStart: { windowMs: 20_000 } } as const;
    const { balancer, clock } = setUp([endpoint("a")], options);
    balancer.update([endpoint("a"), endpoint("b")]);
    expect((shares(balancer, 10_000)["b"] ?? 0) / 10_000).toBeCloseTo(0.1 / 1.1, 1);
    await clock.advance(10_000);
    expect(shares(balancer, 10_000)["b"]! / 10_000).toBeCloseTo(0.5 / 1.5, 1);
    await clock.advance(10_000);
    expect(shares(balancer, 10_000)["b"]! / 10_000).toBeCloseTo(0.5, 1);
  });

  it("a circuit opens, allows exactly one trial, and closes when that succeeds", async () => {
    const { balancer, clock, events } = setUp([endpoint("a")], {
      circuitBreaker: { failures: 3, openMs: 1_000 },
      outlierDetection: false,
    });
    fail(balancer, "a", 3);
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "circuit-open" }));
    await clock.advance(1_000);
    const trial = balancer.pick();
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "circuit-open" }));
    trial.done(SUCCESS);
    expect(shares(balancer, 5)).toEqual({ a: 5 });
    expect(events.map(({ type }) => type)).toEqual([
      "circuit-open",
      "circuit-half-open",
      "circuit-closed",
    ]);
  });
});

describe("unavailable endpoints", () => {
  const two = [endpoint("a"), endpoint("b")];
  const REFUSED: Outcome = { kind: "failure", reason: "connect" };

  it("are ejected for 1 s, and for 2 s if the next request fails too", async () => {
    const { balancer, clock } = setUp(two);
    for (let at = 0; at < 5; at++) balancer.pick({ affinity: "a" }).done(REFUSED);
    expect(balancer.explain()).toEqual(["a is ejected for 1000 ms more"]);
    await clock.advance(1_000);
    balancer.pick({ affinity: "a" }).done(REFUSED);
    expect(balancer.explain()).toEqual(["a is ejected for 2000 ms more"]);
  });

  it("are ejected for 30 s after connect timeouts", async () => {
    const { balancer, clock } = setUp(two);
    const picks = Array.from({ length: 5 }, () => balancer.pick({ affinity: "a" }));
    await clock.advance(10_000);
    for (const pick of picks) pick.done(REFUSED);
    expect(balancer.explain()).toEqual(["a is ejected for 30000 ms more"]);
  });

  it("are readmitted by a success, unless the request predates the ejection", async () => {
    const { balancer, clock } = setUp(two);
    const old = balancer.pick({ affinity: "a" });
    await clock.advance(1);
    for (let at = 0; at < 5; at++) balancer.pick({ affinity: "a" }).done(REFUSED);
    old.done(SUCCESS);
    expect(balancer.endpoints[0]?.state).toBe("ejected");
    balancer.pick({ exclude: new Set(["b"]) }).done(SUCCESS);
    expect(balancer.endpoints[0]?.state).toBe("healthy");
  });

  it("are skipped in panic mode while another endpoint is reachable", () => {
    const { balancer } = setUp([...two, endpoint("c")], {
      policy: "round-robin",
      panicThresholdPercent: 50,
    });
    for (const affinity of "aaaaabbbbb") balancer.pick({ affinity }).done(REFUSED);
    expect(shares(balancer, 9)).toEqual({ c: 9 });
    expect(balancer.metrics().panic).toBe(true);
  });
});

describe("lifecycle", () => {
  it("without start(), the first request starts the health checks", async () => {
    const check = async ({ id }) => new Response("", { status: id === "a" ? 503 : 200 });
    const { balancer, clock } = setUp([endpoint("a"), endpoint("b")], { healthCheck: { check } });
    balancer.pick().done(SUCCESS);
    await clock.advance(20_000);
    expect(balancer.endpoints.map(({ state }) => state)).toEqual(["unhealthy", "healthy"]);
    await balancer.stop();
  });

  it("stop() releases a waiting start(), and lets a request in flight finish", async () => {
    const never = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => {}) }) };
    const { balancer } = setUp(never);
    balancer.update([endpoint("a")]);
    const starting = balancer.start();
    const running = balancer.execute(async () => "finished");
    await balancer.stop();
    expect(await Promise.all([starting, running])).toEqual([undefined, "finished"]);
  });

  it("no health check runs after stop(), even if start() or update() is called", async () => {
    const check = vi.fn<() => Promise<void>>(async () => {});
    const { balancer, clock } = setUp([endpoint("a")], { healthCheck: { check } });
    await balancer.start();
    await balancer.stop();
    await balancer.start();
    balancer.update([endpoint("b")]);
    await clock.advance(60_000);
    expect(check).not.toHaveBeenCalled();
  });

  it("no health check runs after a listener has called stop() at a verdict", async () => {
    const check = vi.fn<() => Promise<boolean>>(async () => false);
    const healthCheck = { check, unhealthyThreshold: 1 };
    const { balancer, clock } = setUp([endpoint("a")], { healthCheck });
    balancer.onChange(() => void balancer.stop());
    await balancer.start();
    await clock.advance(60_000);
    expect(check).toHaveBeenCalledOnce();
  });

  it("a listener that throws causes a warning and leaks no concurrency", () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { balancer } = setUp([endpoint("a")], { concurrency: { limit: 1 } });
    balancer.onChange(() => {
      throw new Error("bug");
    });
    fail(balancer, "a", 5);
    expect(balancer.metrics().inFlight).toBe(0);
    expect(warn).toHaveBeenCalledOnce();
  });

  it("a listener that rejects causes the same warning", async () => {
    const warned = new Promise((resolve) => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(resolve);
      onTestFinished(() => warn.mockRestore());
    });
    const { balancer } = setUp([endpoint("a")]);
    balancer.onChange((): unknown => Promise.reject(new Error("bug")));
    fail(balancer, "a", 5);
    expect(await warned).toBe("an onChange listener of a load balancer threw: bug");
  });
});

describe("limits", () => {
  it("at the limit, pick() throws and acquire() waits in a bounded FIFO queue", async () => {
    const { balancer, clock } = setUp([endpoint("a")], {
      concurrency: { limit: 1 },
      pending: { max: 2, timeoutMs: 100 },
    });
    const first = balancer.pick();
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "overloaded" }));
    const order: string[] = [];
    const second = balancer.acquire().then((pick) => (order.push("second"), pick));
    const third = balancer.acquire();
    await expect(balancer.acquire()).rejects.toMatchObject({ code: "overloaded" });
    await clock.advance(40);
    first.done(SUCCESS);
    (await second).done(CANCELLED);
    expect(order).toEqual(["second"]);
    // The third request now holds the place that the second released.
    const late = balancer.acquire(undefined, { timeoutMs: 10 });
    const tooLate = expect(late).rejects.toMatchObject({ code: "deadline" });
    await clock.advance(10);
    await tooLate;
    (await third).done(SUCCESS);
    expect(balancer.metrics()).toMatchObject({ inFlight: 0, pending: 0, deadlines: 1 });
  });

  it("a request that is aborted in the queue holds no place", async () => {
    const { balancer } = setUp([endpoint("a")], { concurrency: { limit: 1 } });
    const first = balancer.pick();
    const gone = new AbortController();
    const waiting = balancer.acquire(undefined, { signal: gone.signal });
    gone.abort(new Error("gone"));
    await expect(waiting).rejects.toThrow("gone");
    first.done(SUCCESS);
    balancer.pick().done(SUCCESS);
    expect(balancer.metrics().inFlight).toBe(0);
  });

  it("less important requests are shed first", () => {
    const { balancer } = setUp([endpoint("a")], {
      concurrency: { limit: 10 },
      shedAbove: [1, 0.5],
    });
    for (let at = 0; at < 5; at++) balancer.pick({ priority: 1 });
    expect(() => balancer.pick({ priority: 1 })).toThrow(expect.objectContaining({ code: "shed" }));
    expect(() => balancer.pick({ priority: 7 })).toThrow(expect.objectContaining({ code: "shed" }));
    for (let at = 0; at < 5; at++) balancer.pick();
    expect(balancer.metrics()).toMatchObject({ shed: 2, inFlight: 10 });
  });
});

describe("execute", () => {
  const three = ["a", "b", "c"].map((id) => endpoint(id));

  it("an idempotent request is retried elsewhere; the first success wins", async () => {
    const { balancer } = setUp(three);
    const tried: string[] = [];
    const result = await balancer.execute(
      async ({ endpoint: { id } }, { number }) => {
        tried.push(id);
        if (number === 1) throw new Error("lost");
        return number;
      },
      { idempotent: true },
    );
    expect(result).toBe(2);
    expect(new Set(tried).size).toBe(2);
    expect(balancer.metrics().retries).toBe(1);
  });

  it("a request that is not idempotent is retried only after a failure to connect", async () => {
    const { balancer, clock } = setUp(three);
    let calls = 0;
    const failing = (code: string) => async (): Promise<never> => {
      calls++;
      throw Object.assign(new Error(code), { code });
    };
    await expect(balancer.execute(failing("ECONNRESET"), { singleRequest: true })).rejects.toThrow(
      "ECONNRESET",
    );
    expect(calls).toBe(1);
    const refused = balancer.execute(
      async (_pick, { number }) => {
        if (number < 3) await failing("ECONNREFUSED")();
        return number;
      },
      { singleRequest: true },
    );
    await clock.advance(1_000);
    expect(await refused).toBe(3);
    expect(balancer.metrics().retries).toBe(2);
  });

  it("a result classified as a failure is retried, and the last one is returned", async () => {
    const { balancer, clock } = setUp(three);
    const running = balancer.execute(async () => 500, {
      idempotent: true,
      classify: (status) => (status === 500 ? FAILURE : SUCCESS),
    });
    await clock.advance(1_000);
    expect(await running).toBe(500);
    expect(balancer.metrics()).toMatchObject({ retries: 2, picks: 3, inFlight: 0 });
  });

  it("when all attempts fail, the budget limits retries to a fifth of the requests", async () => {
    const { balancer, clock } = setUp(three, {
      retry: { budget: { ratio: 0.2, minPerSecond: 0 } },
      outlierDetection: false,
    });
    let calls = 0;
    for (let request = 0; request < 100; request++) {
      const running = balancer.execute(async () => Promise.reject(new Error(`${++calls}`)), {
        idempotent: true,
      });
      const ended = expect(running).rejects.toThrow(/\d/);
      await clock.advance(50);
      await ended;
    }
    expect(calls).toBe(120);
    expect(balancer.metrics().budgetExhausted).toBeGreaterThan(0);
  });

  it("a hedge is sent after the percentile, and the loser is cancelled", async () => {
    const { balancer, clock } = setUp(three, { hedge: { percentile: 50 } });
    for (let at = 0; at < 30; at++) {
      const pick = balancer.pick();
      await clock.advance(10);
      pick.done(SUCCESS);
    }
    let aborted = 0;
    const running = balancer.execute(
      (_pick, { isHedge, signal }) =>
        isHedge
          ? Promise.resolve("hedge")
          : new Promise<string>((_resolve, reject) =>
              signal.addEventListener("abort", () => {
                aborted++;
                reject(new Error("aborted"));
              }),
            ),
      { idempotent: true },
    );
    await clock.advance(9);
    expect(balancer.metrics().hedges).toBe(0);
    await clock.advance(2);
    expect(await running).toBe("hedge");
    expect(aborted).toBe(1);
    const { hedges, hedgeWins, inFlight, endpoints } = balancer.metrics();
    expect({ hedges, hedgeWins, inFlight }).toEqual({ hedges: 1, hedgeWins: 1, inFlight: 0 });
    expect(endpoints.reduce((sum, { cancelled }) => sum + cancelled, 0)).toBe(1);
    expect(endpoints.reduce((sum, { failures }) => sum + failures, 0)).toBe(0);
  });

  it("an abort by the caller aborts the attempt and rejects with the caller's reason", async () => {
    const { balancer } = setUp(three);
    const gone = new AbortController();
    let seen: AbortSignal | undefined;
    const running = balancer.execute(
      (_pick, { signal }) => {
        seen = signal;
        return new Promise<never>(() => undefined);
      },
      { signal: gone.signal, idempotent: true },
    );
    await Promise.resolve();
    await Promise.resolve();
    gone.abort(new Error("gone"));
    await expect(running).rejects.toThrow("gone");
    expect(seen?.aborted).toBe(true);
    expect(balancer.metrics().inFlight).toBe(0);
  });
});

describe("metrics", () => {
  it("latency is split into queue, processing and transmission time", async () => {
    const { balancer, clock } = setUp([endpoint("a")], { concurrency: { limit: 1 } });
    const first = balancer.pick();
    const waiting = balancer.acquire();
    await clock.advance(30);
    first.done(SUCCESS);
    const pick = await waiting;
    await clock.advance(20);
    pick.firstByte?.(5);
    await clock.advance(10);
    pick.done(SUCCESS);
    const [metrics] = balancer.metrics().endpoints;
    expect(metrics?.queue.maxMs).toBe(35);
    expect(metrics?.processing.maxMs).toBe(30);
    expect(metrics?.transmission.maxMs).toBe(10);
    expect(metrics?.latency).toMatchObject({ count: 2, maxMs: 60, meanMs: 45 });
    expect(metrics?.latency.p99Ms).toBeCloseTo(60, 0);
    expect(metrics?.throughputPerSecond).toBeCloseTo(2 / 0.06, 5);
  });
});
