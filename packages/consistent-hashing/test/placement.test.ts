import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createRing, fromJSON, type Locator } from "../src/index.ts";
import { ALGORITHMS, ALL, COMPATIBLE, type Create, keys, names } from "./all-algorithms.ts";

const KEYS = keys(1_000);

function located(locator: Locator): string[] {
  return KEYS.map((key) => locator.locate(key));
}

/** Returns [from, to] for each key that changed owner. */
function moves(before: readonly string[], after: readonly string[]): [string, string][] {
  return before.flatMap((from, index) => {
    const to = after[index] as string;
    return from === to ? [] : [[from, to] as [string, string]];
  });
}

/** Returns the moves whose source is not the `allowed` node. */
function movesNotFrom(before: readonly string[], after: readonly string[], allowed: string) {
  return moves(before, after).filter(([from]) => from !== allowed);
}

/** Returns the moves whose destination is not the `allowed` node. */
function movesNotTo(before: readonly string[], after: readonly string[], allowed: string) {
  return moves(before, after).filter(([, to]) => to !== allowed);
}

const MINIMAL = Object.entries(ALGORITHMS).filter(([name]) => name !== "maglev");
const REMOVABLE = MINIMAL.filter(([name]) => name !== "jump");

/** Generates nodes with integer weights and distinct names of any valid characters. */
const nodeSets = fc.uniqueArray(
  fc.record({
    name: fc.oneof(
      fc.string({ minLength: 1, maxLength: 12 }),
      fc.string({ unit: "grapheme", minLength: 1, maxLength: 6 }),
    ),
    weight: fc.integer({ min: 1, max: 4 }),
  }),
  { selector: ({ name }) => name, minLength: 2, maxLength: 12 },
);

describe.each(REMOVABLE)("%s, minimal disruption", (_name, create) => {
  it("removing a node moves only its keys, and adding it again restores them", () => {
    fc.assert(
      fc.property(nodeSets, fc.nat(), (nodes, pick) => {
        const leaving = nodes[pick % nodes.length] as (typeof nodes)[number];
        const locator = create(nodes);
        const before = located(locator);
        locator.remove(leaving.name);
        const without = located(locator);
        expect(movesNotFrom(before, without, leaving.name)).toEqual([]);
        expect(without).not.toContain(leaving.name);
        locator.add(leaving);
        expect(located(locator)).toEqual(before);
      }),
      { numRuns: 30 },
    );
  });

  it("after any sequence of changes, keys move only to added nodes and from removed ones", () => {
    const changes = fc.array(fc.record({ join: fc.boolean(), pick: fc.nat() }), { maxLength: 15 });
    fc.assert(
      fc.property(changes, (list) => {
        const locator = create(names(5));
        let next = 5;
        let before = located(locator);
        for (const { join, pick } of list) {
          const members = locator.nodes();
          const gone = members[pick % members.length]?.name as string;
          if (join) locator.add(`node-${next++}`);
          else if (members.length > 1) locator.remove(gone);
          else continue;
          const after = located(locator);
          if (join) expect(movesNotTo(before, after, `node-${next - 1}`)).toEqual([]);
          else expect(movesNotFrom(before, after, gone)).toEqual([]);
          before = after;
        }
      }),
      { numRuns: 25 },
    );
  });

  it("raising a weight only moves keys to the node, and lowering it only moves keys away", () => {
    fc.assert(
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
  it("locateAll starts with the primary node, has no duplicates and can return every node", () => {
    fc.assert(
      fc.property(nodeSets, fc.string(), fc.nat(14), (nodes, key, count) => {
        const locator = create(nodes);
        const all = locator.locateAll(key, count);
        expect(all).toHaveLength(Math.min(count, nodes.length));
        expect(new Set(all).size).toBe(all.length);
        if (count > 0) expect(all[0]).toBe(locator.locate(key));
        expect(locator.locateAll(key, nodes.length).slice(0, count)).toEqual(all);
      }),
      { numRuns: 40 },
    );
  });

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

  it("passing nodes at creation equals adding them one by one in the same order", () => {
    fc.assert(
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

// The first three number their buckets by history, and Envoy's ring depends on the node order.
const ORDER_FREE = Object.entries(ALL).filter(
  ([name]) => !["jump", "anchor", "memento", "envoy-ring"].includes(name),
);

const envoyRing = ALL["envoy-ring"] as Create;

describe("envoy-ring with fractional shares of points", () => {
  it("places keys identically for the same node order, and after fromJSON", () => {
    fc.assert(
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

describe.each(ORDER_FREE)("%s, order independence", (_name, create) => {
  it("placement depends only on the final nodes and weights", () => {
    fc.assert(
      fc.property(nodeSets, fc.infiniteStream(fc.nat()), (nodes, order) => {
        const picks = [...order.take(nodes.length)];
        const shuffled = nodes
          .map((node, index) => ({ node, pick: picks[index] as number }))
          .toSorted((a, b) => a.pick - b.pick)
          .map(({ node }) => node);
        const joined = create(["detour-1", "detour-2"]);
        for (const node of shuffled) joined.add({ ...node, weight: 1 });
        joined.remove("detour-1");
        for (const { name, weight } of nodes) joined.setWeight(name, weight);
        joined.remove("detour-2");
        expect(located(joined)).toEqual(located(create(nodes)));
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
