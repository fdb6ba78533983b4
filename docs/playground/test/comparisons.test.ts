import { describe, expect, it } from "vitest";
import {
  DURATION_MS,
  measure,
  MEASURED_MS,
  POLICIES,
  type Policy,
} from "../src/balancing/experiment.ts";
import { describeSpread, hasMoved, placeKeys } from "../src/hashing/placement.ts";

describe("the hashing playground", () => {
  const four = ["A", "B", "C", "D"];

  it.each([1, 8, 160])("moves keys only to a new node, with %i virtual nodes", (virtualNodes) => {
    const { ring, modulo } = placeKeys({ before: four, after: [...four, "E"], virtualNodes });
    expect(new Set(ring.filter(hasMoved).map(({ to }) => to))).toEqual(new Set(["E"]));
    expect(ring.filter(hasMoved).length).toBeLessThan(modulo.filter(hasMoved).length);
  });

  it("draws each key in an arc of its node", () => {
    const { ring, arcs } = placeKeys({ before: four, after: four.slice(1), virtualNodes: 8 });
    const owners = ring.map(({ hash }) => arcs.find(({ end }) => hash < end)?.to);
    expect(owners).toEqual(ring.map(({ to }) => to));
  });

  it.each([
    [[300], "The only node has all 300 keys."],
    [[150, 150], "each node has 150 keys."],
    [[160, 140], "each node has 140 to 160 keys;"],
  ])("gives a range of keys only if the nodes differ: %j", (counts, text) => {
    expect(describeSpread(counts)).toContain(text);
  });
});

describe("the balancing playground", () => {
  const conditions = { slowdowns: [10, 1, 1, 1, 1], requestsPerSecond: 100, seed: 1 };

  it.each(Object.keys(POLICIES) as Policy[])(
    "replays the requests that it measured with %s",
    (policy) => {
      const { servers, p50Ms } = measure(policy, conditions);
      const latencies = servers
        .flatMap(({ requests }) => requests)
        .filter(({ startMs }) => startMs >= DURATION_MS - MEASURED_MS)
        .map(({ startMs, endMs }) => endMs - startMs)
        .sort((a, b) => a - b);
      expect(latencies[Math.floor(latencies.length / 2)]).toBeCloseTo(p50Ms, 6);
    },
  );

  it.each(Object.keys(POLICIES) as Policy[])(
    "overloads a slow server only if %s is blind to load",
    (policy) => {
      const [slow] = measure(policy, conditions).servers;
      expect(slow!.isOverloaded).toBe(policy === "round-robin" || policy === "random");
    },
  );

  it.each([1, 2, 3, 4, 5])(
    "calls no busy server with a short queue overloaded: seed %i",
    (seed) => {
      const busy = { slowdowns: [5, 1, 1, 1, 1], requestsPerSecond: 250, seed };
      const { servers } = measure("least-requests", busy);
      expect(servers.map(({ isOverloaded }) => isOverloaded)).not.toContain(true);
    },
  );

  it.each(Object.keys(POLICIES) as Policy[])(
    "reports an overload with %s if the traffic exceeds the capacity of all servers",
    (policy) => {
      const excessive = { slowdowns: [10, 10, 10, 10, 10], requestsPerSecond: 100, seed: 1 };
      const { servers } = measure(policy, excessive);
      expect(servers.map(({ isOverloaded }) => isOverloaded)).toContain(true);
    },
  );
});
