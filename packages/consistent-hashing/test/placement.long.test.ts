import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ALL, names } from "./all-algorithms.ts";
import { located, movesNotFrom, movesNotTo, nodeSets, REMOVABLE } from "./key-moves.ts";

describe.each(REMOVABLE)("%s, minimal disruption", (_name, create) => {
  it("removing a node moves only its keys, and adding it again restores them", async () => {
    await fc.assert(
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

  it("after any sequence of changes, keys move only to added nodes and from removed ones", async () => {
    const changes = fc.array(fc.record({ join: fc.boolean(), pick: fc.nat() }), { maxLength: 15 });
    await fc.assert(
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
});

describe.each(Object.entries(ALL))("%s", (name, create) => {
  it("locateAll starts with the primary node, has no duplicates and can return every node", async () => {
    await fc.assert(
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
});

// The first three number their buckets by history, and Envoy's ring depends on the node order.
const ORDER_FREE = Object.entries(ALL).filter(
  ([name]) => !["jump", "anchor", "memento", "envoy-ring"].includes(name),
);

describe.each(ORDER_FREE)("%s, order independence", (_name, create) => {
  it("placement depends only on the final nodes and weights", async () => {
    await fc.assert(
      fc.property(nodeSets, fc.iterator(fc.nat(), { minLength: Infinity }), (nodes, order) => {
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
