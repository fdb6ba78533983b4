import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import * as hashing from "../src/index.ts";
import { createRangeMap, rangeMapFromJSON } from "../src/ranges/index.ts";
import { ALL, names } from "./all-algorithms.ts";

const { boundLoads, compare, createAnchor, createJump, createMemento, createRing } = hashing;
const { fromJSON } = hashing;
const nodes = names(3);

/** Passes a value that only a JavaScript caller could pass. */
const untyped = (value: unknown): never => value as never;

function error(code: string, text: string): unknown {
  return expect.objectContaining({ code, message: expect.stringContaining(text) as unknown });
}

describe("options", () => {
  it.each([
    ["createRing", "servers", "nodes"],
    ["createRing", "vnodes", "pointsPerWeight"],
    ["createRing", "replicas", "pointsPerWeight"],
    ["createRing", "pointPerWeight", "pointsPerWeight"],
    ["createRing", "algorithm", "hash"],
    ["createRendezvous", "sead", "seed"],
    ["createMemento", "hashFunction", "hash"],
    ["createJump", "roundng", "rounding"],
    ["createMaglev", "size", "tableSize"],
    ["createMultiProbe", "probe", "probes"],
    ["createAnchor", "capcity", "capacity"],
    ["createKetama", "compatibility", "client"],
    ["createEnvoyRing", "minimum_ring_size", "minimumRingSize"],
    ["createEnvoyMaglev", "table_size", "tableSize"],
  ] as const)("%s rejects %s and lists %s", (factory, wrong, right) => {
    const exported = { ...hashing };
    const options = right === "nodes" ? { [wrong]: nodes } : { nodes, [wrong]: 7 };
    expect(() => exported[factory](untyped(options))).toThrow(
      error("invalid-option", `unknown option "${wrong}"`),
    );
    expect(() => exported[factory](untyped(options))).toThrow(
      new RegExp(`valid options: .*\\b${right}\\b`),
    );
  });

  it.each<[string, () => unknown]>([
    ["takes an options object, not", () => createRing(untyped(nodes))],
    ["takes an options object", () => createRing(untyped(null))],
    ['unknown option "weights"', () => createRing(untyped({ nodes, weights: [1, 2, 3] }))],
    ['not "160"', () => createRing({ pointsPerWeight: untyped("160") })],
    ["capacity must be", () => createAnchor(untyped(undefined))],
    ['not "0.25"', () => boundLoads(createRing(), { epsilon: untyped("0.25") })],
    ["locator must be", () => boundLoads(untyped(nodes), { epsilon: 1 })],
    ["name must be", () => boundLoads(createRing(), { epsilon: 1 }).release(untyped(undefined))],
    ["keys must be", () => compare(untyped({ nodes }))],
    ["key must be", () => hashing.jumpHash(untyped("5"), 10)],
    ["seed must be an integer", () => hashing.xxh32("key", untyped("1"))],
    ["seed must be an integer", () => hashing.murmur3("key", NaN)],
    ["seed must be an integer", () => hashing.fnv1a("key", untyped(1n))],
    ["seed must be a bigint", () => hashing.xxh64("key", untyped(1))],
    ["hash must be", () => createRing({ nodes }).locateHash(untyped(Object.create(null)))],
  ])("invalid-option names the cause: %s", (text, call) => {
    expect(call).toThrow(error("invalid-option", text));
  });

  const typo = untyped({ typo: 1 });
  it.each<[string, () => unknown]>([
    ["boundLoads", () => boundLoads(createRing(), untyped({ epsilon: 1, typo: 1 }))],
    ["compare", () => compare(untyped({ nodes, keys: ["k"], typo: 1 }))],
    [
      "locateAll",
      () => createRing({ nodes }).locateAll("k", 2, untyped({ distinctBy: () => 1, typo: 1 })),
    ],
    ["split", () => createRangeMap("a").split("m", typo)],
    ["merge", () => createRangeMap("a").merge("m", typo)],
    ["move", () => createRangeMap("a").move("m", "b", typo)],
  ])("%s rejects an unknown option", (_, call) => {
    expect(call).toThrow(error("invalid-option", 'unknown option "typo"; valid options: '));
  });

  it("undefined selects the default", () => {
    const ring = createRing(untyped({ nodes, hash: undefined, pointsPerWeight: undefined }));
    expect(ring.toJSON()).toEqual(createRing({ nodes }).toJSON());
  });

  it("compare rejects an invalid weight instead of skipping every algorithm", () => {
    expect(() => compare({ nodes: ["a", { name: "b", weight: 0 }], keys: ["k"] })).toThrow(
      error("invalid-weight", 'node "b"'),
    );
  });
});

describe.each(Object.entries(ALL))("%s", (name, create) => {
  it("accepts a server's record, but no node without a name or hole in the list", () => {
    const record = { name: "a", host: "10.0.0.1", port: 11211 };
    expect(create([record]).toJSON()).toEqual(create(["a"]).toJSON());
    expect(() => create([]).add(untyped({ host: "a" }))).toThrow(error("invalid-node", "name"));
    const sparse = ["a"];
    sparse[2] = "b";
    expect(() => create(sparse)).toThrow(error("invalid-node", "not undefined"));
  });

  it("rejects callbacks that are missing, misspelled or asynchronous", () => {
    const locator = create(nodes);
    const asynchronous = untyped(async () => false);
    expect(() => locator.locateWhere("k", untyped(undefined))).toThrow("accept must be a function");
    expect(() => locator.locateWhere("k", asynchronous)).toThrow("must be synchronous");
    expect(() => locator.locateAll("k", 2, { distinctBy: asynchronous })).toThrow("synchronous");
    expect(() => locator.locateAll("k", 2, untyped({ distinct: () => 1 }))).toThrow("distinctBy");
    expect(() =>
      locator.locateAll(
        "k",
        2,
        untyped(() => 1),
      ),
    ).toThrow("options object");
  });

  it("accepts a Uint8Array from another realm, as in Jest", () => {
    const locator = create(nodes);
    expect(locator.hashOf(untyped(runInNewContext("Uint8Array.of(97)")))).toBe(locator.hashOf("a"));
  });

  it("is not affected by changes to the results of nodes and toJSON", () => {
    const locator = create(nodes);
    const before = JSON.stringify(locator);
    const state = locator.toJSON();
    for (const result of [state.options, ...state.nodes, ...locator.nodes()]) {
      Object.assign(result, { weight: 9 });
    }
    expect(JSON.stringify(locator)).toBe(before);
  });

  // Jump hashing cannot remove arbitrary nodes.
  if (name === "jump") return;
  it("locateWhere lets the callback remove the nodes that it rejects", () => {
    for (const healthy of [...nodes, undefined]) {
      const locator = create(nodes);
      const found = locator.locateWhere("key", (node) => {
        if (node !== healthy) locator.remove(node);
        return node === healthy;
      });
      expect(found).toBe(healthy);
    }
  });
});

describe("corrupt states", () => {
  const ring = createRing({ nodes, seed: 7, pointsPerWeight: 10 }).toJSON();
  const one = { nodes: ["a"] };
  const emptyLast = { buckets: ["a", null], removed: [1] };
  const emptyFirst = { buckets: [null, "a"], removed: [0] };

  it.each<[string, unknown]>([
    ["call JSON.parse", JSON.stringify(ring)],
    ["seed is missing", { ...ring, seed: undefined }],
    ["hash is missing", { ...ring, hash: undefined }],
    ["options.pointsPerWeight is missing", { ...ring, options: {} }],
    ["does not support options.probes", { ...ring, options: { ...ring.options, probes: 3 } }],
    ["nodes[0] must have a name and a weight", { ...ring, nodes: [{ name: "a" }] }],
    ["does not support seed", { ...hashing.createKetama(one).toJSON(), seed: 1 }],
    ["exceed the capacity", { ...createAnchor({ ...one, capacity: 1 }).toJSON(), ...emptyFirst }],
    ["jump hashing cannot", { ...createJump(one).toJSON(), ...emptyFirst }],
    ["MementoHash cannot", { ...createMemento(one).toJSON(), ...emptyLast }],
    ["not an empty bucket", { ...createMemento(one).toJSON(), ...emptyFirst, removed: ["0"] }],
  ])("fromJSON names the cause: %s", (text, state) => {
    expect(() => fromJSON(untyped(state))).toThrow(error("invalid-state", text));
  });

  it("rangeMapFromJSON rejects a range that is not an object", () => {
    const state = { ...createRangeMap("a").toJSON(), ranges: [null] };
    expect(() => rangeMapFromJSON(untyped(state))).toThrow(error("invalid-state", "ranges[0]"));
  });
});

describe("range map", () => {
  it.each([[1], [{ epoh: 1 }], [{ ifEpoch: 1 }], [{ epoch: "1" }]])(
    "rejects %j instead of skipping the epoch check",
    (options) => {
      const map = createRangeMap("a");
      expect(() => map.move("k", "b", untyped(options))).toThrow(error("invalid-option", "epoch"));
      expect(() => map.split("k", untyped(options))).toThrow(error("invalid-option", "epoch"));
      expect(() => map.merge("k", untyped(options))).toThrow(error("invalid-option", "epoch"));
    },
  );

  it("copies a Buffer key, so that the caller can reuse it", () => {
    const map = createRangeMap("a");
    const key = Buffer.from("m");
    map.split(key);
    map.move(key, "b");
    key.write("c");
    expect(map.locate("d")).toBe("a");
  });

  it("scan rejects an invalid key before the first iteration", () => {
    expect(() => createRangeMap("a").scan(untyped(5))).toThrow(error("invalid-key", "not 5"));
  });
});

describe("documented limits", () => {
  it("ketama can change a weight at its limit of 104,857 nodes", () => {
    const locator = hashing.createKetama({ nodes: names(104_857) });
    locator.setWeight("node-0", 2);
    expect(() => locator.add("extra")).toThrow(error("full", "points"));
  });
});

it("add rejects a weight in a second argument, and adds no node", () => {
  const ring = hashing.createRing({ nodes: ["a"] });
  expect(() => ring.add("b", { weight: 9 })).toThrow("as in add({ name, weight })");
  expect(ring.has("b")).toBe(false);
});
