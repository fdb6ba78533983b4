import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createRing, fromJSON, type Locator } from "../src/index.ts";
import { ALGORITHMS, ALL, COMPATIBLE, type Create, keys, names } from "./all-algorithms.ts";
import {
  KEYS,
  located,
  moves,
  movesNotFrom,
  movesNotTo,
  nodeSets,
  REMOVABLE,
} from "./key-moves.ts";

describe.each(REMOVABLE)("%s, minimal disruption", (_name, create) => {
  it("raising a weight only moves keys to the node, and lowering it only moves keys away", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), fc.integer({ min: 1, max: 5 }), (low, more) => {
        const locator = create(names(6).map((name) => ({ name, weight: low })));
        const before = located(locator);
        locator.setWeight("node-3", low + more);
        const heavier = located(locator);
        expect(movesNotTo(before, heavier, "node-3")).toEqual([]);
        locator.setWeight("node-3", low);
        const again = located(locator);
        expect(movesNotFrom(heavier, again, "node-3")).toEqual([]);
      }),
      { numRuns: 20 },
    );
  });
});

describe("jump, minimal disruption", () => {
  it("a new node only receives keys, and removing it restores the previous placement", () => {
    const create = ALGORITHMS["jump"] as (nodes: string[]) => Locator;
    const locator = create(names(3));
    for (let next = 3; next < 40; next++) {
      const before = located(locator);
      locator.add(`node-${next}`);
      const after = located(locator);
      expect(movesNotTo(before, after, `node-${next}`)).toEqual([]);
      locator.remove(`node-${next}`);
      expect(located(locator)).toEqual(before);
      locator.add(`node-${next}`);
    }
  });
});

describe("maglev, nearly minimal disruption", () => {
  it("under 1% of keys move unnecessarily when one of 10 to 100 nodes is removed", () => {
    for (const count of [10, 30, 100]) {
      const locator = (ALGORITHMS["maglev"] as (nodes: string[]) => Locator)(names(count));
      const sample = keys(50_000);
      const before = sample.map((key) => locator.locate(key));
      locator.remove("node-5");
      const after = sample.map((key) => locator.locate(key));
      const needless = moves(before, after).filter(([from]) => from !== "node-5");
      expect(needless.length / sample.length).toBeLessThan(0.01);
    }
  });
});

describe.each(Object.entries(ALL))("%s", (name, create) => {
  it("locateAll with distinctBy returns the most preferred node of each zone", () => {
    const zones = ["a", "b", "c"];
    const nodes = names(12).map((one, index) => ({ name: one, zone: zones[index % 3] as string }));
    const locator = create(nodes);
    const zoneOf = new Map(nodes.map((node) => [node.name, node.zone]));
    for (const key of KEYS.slice(0, 200)) {
      const replicas = locator.locateAll(key, 3, { distinctBy: (node) => node.zone });
      expect(new Set(replicas.map((one) => zoneOf.get(one)))).toEqual(new Set(zones));
      const order = locator.locateAll(key, 12);
      const firsts = zones.map((zone) => order.find((one) => zoneOf.get(one) === zone));
      expect(new Set(replicas)).toEqual(new Set(firsts));
      expect(locator.locateAll(key, 9, { distinctBy: (node) => node.zone })).toHaveLength(3);
    }
  });

  it("locateWhere offers every node before it returns undefined", () => {
    const locator = create(names(20));
    const offered = new Set<string>();
    const found = locator.locateWhere("key", (node) => {
      offered.add(node);
      return false;
    });
    expect(found).toBeUndefined();
    expect(offered.size).toBe(20);
    expect(locator.locateWhere("key", (node) => node === "node-7")).toBe("node-7");
  });

  it("a string and its bytes are the same key, as are an integer and its bigint", () => {
    const locator = create(names(9));
    for (let value = -50; value < 50; value++) {
      const text = `кл-${value}`;
      expect(locator.locate(new TextEncoder().encode(text))).toBe(locator.locate(text));
      expect(locator.locate(BigInt(value))).toBe(locator.locate(value));
    }
  });

  it("locateHash(hashOf(key)) equals locate(key)", () => {
    const locator = create(names(9));
    for (const key of KEYS) {
      expect(locator.locateHash(locator.hashOf(key))).toBe(locator.locate(key));
    }
  });

  it("a single node owns every key, also after the locator was empty", () => {
    const locator = create([]);
    locator.add("only");
    expect(new Set(located(locator))).toEqual(new Set(["only"]));
    locator.remove("only");
    expect(locator.size).toBe(0);
    expect(locator.nodes()).toEqual([]);
    locator.add("next");
    expect(locator.locate("key")).toBe("next");
  });

  it("passing nodes at creation equals adding them one by one in the same order", async () => {
    await fc.assert(
      fc.property(nodeSets, (nodes) => {
        const sorted = nodes.toSorted((a, b) => (a.name < b.name ? -1 : 1));
        const joined = create([]);
        for (const node of sorted) joined.add(node);
        expect(located(joined)).toEqual(located(create(sorted)));
      }),
      { numRuns: 15 },
    );
  });

  it("reports its version, nodes and memory use", () => {
    const locator = create(["b", { name: "a", weight: 2, zone: "z" }]);
    expect(locator.algorithm).toBe(name);
    expect(locator.nodes()).toEqual([
      { name: "a", weight: 2, zone: "z" },
      { name: "b", weight: 1 },
    ]);
    const { version } = locator;
    locator.add("c");
    locator.setWeight("c", 3);
    locator.setWeight("c", 3);
    locator.remove("c");
    expect(locator.version).toBe(version + 3);
    expect([locator.has("a"), locator.has("c"), locator.size]).toEqual([true, false, 2]);
    expect(locator.memoryBytes()).toBeGreaterThanOrEqual(0);
  });
});

const envoyRing = ALL["envoy-ring"] as Create;

describe("envoy-ring with fractional shares of points", () => {
  it("places keys identically for the same node order, and after fromJSON", async () => {
    await fc.assert(
      fc.property(nodeSets, (nodes) => {
        const ring = envoyRing([]);
        for (const node of nodes) ring.add(node);
        expect(located(ring)).toEqual(located(envoyRing(nodes)));
        expect(located(fromJSON(ring.toJSON()))).toEqual(located(ring));
      }),
      { numRuns: 20 },
    );
  });
});

describe("bugs known from other libraries", () => {
  it("no key moves unnecessarily at any node count (unlike hashring)", () => {
    const ring = createRing({ nodes: names(1) });
    let before = located(ring);
    for (let count = 1; count < 80; count++) {
      ring.add(`node-${count}`);
      const after = located(ring);
      expect(movesNotTo(before, after, `node-${count}`)).toEqual([]);
      before = after;
    }
  });

  it("equal rings agree and similar keys are spread (unlike consistent-hash and hash-ring)", () => {
    const located1 = located(createRing({ nodes: names(10) }));
    expect(located(createRing({ nodes: names(10) }))).toEqual(located1);
    expect(new Set(located1).size).toBe(10);
    const similar = ["a", "aa", "aaa", "aaaa", "b", "bb", "c", "d", "e", "f"].map((key) =>
      createRing({ nodes: names(3) }).locate(key),
    );
    expect(new Set(similar).size).toBe(3);
  });

  it("every algorithm locates the empty key", () => {
    for (const create of Object.values({ ...ALGORITHMS, ...COMPATIBLE })) {
      const locator = create(names(4));
      expect(names(4)).toContain(locator.locate(""));
      expect(locator.locate(new Uint8Array())).toBe(locator.locate(""));
    }
  });
});

it.each(Object.keys(ALGORITHMS))(
  "only a ring and rendezvous hashing promote the replicas of a removed node: %s",
  (name) => {
    const locator = ALGORITHMS[name]!(names(10));
    const moved = keys(10_000).filter((key) => locator.locate(key) === "node-9");
    const replicas = moved.map((key) => locator.locateAll(key, 2)[1]);
    expect(moved.map((key) => locator.locateWhere(key, (node) => node !== "node-9"))).toEqual(
      replicas,
    );
    locator.remove("node-9");
    const promoted = moved.filter((key, at) => locator.locate(key) === replicas[at]);
    const [share, digits] = ["ring", "rendezvous"].includes(name) ? [1, 9] : [1 / 9, 1];
    expect(promoted.length / moved.length).toBeCloseTo(share, digits);
  },
);
