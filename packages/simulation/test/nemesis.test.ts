import { describe, expect, it } from "vitest";
import { createSimulation, type Fault, Nemesis } from "../src/index.ts";

const NODES = ["a", "b", "c"];

describe("leader-cut-off", () => {
  it.each([
    ["both", ["a→b", "a→c", "b→a", "c→a"]],
    ["from-leader", ["a→b", "a→c"]],
    ["to-leader", ["b→a", "c→a"]],
  ] as const)(
    "%s: isolates the current leader for the duration of the fault",
    async (direction, blocked) => {
      await using world = createSimulation({ seed: 1 });
      for (const name of NODES) world.node(name, () => {});
      let leader: string | undefined = "b";
      const nemesis = new Nemesis(world, {
        disk: {},
        mayRot: () => false,
        onStartFailed: () => "leave",
        leader: () => leader,
      });
      const fault: Fault = { kind: "leader-cut-off", among: NODES, direction, forMs: 500 };
      nemesis.start([
        { number: 0, atMs: 100, fault },
        { number: 1, atMs: 1_000, fault },
      ]);
      leader = "a";
      await world.run(200);
      leader = undefined;
      expect(faultyLinks(world)).toEqual(blocked);
      await world.run(500);
      expect(faultyLinks(world)).toEqual([]);
      await world.run(500);
      expect(faultyLinks(world)).toEqual([]); // there was no leader when the second fault started
    },
  );
});

function faultyLinks({ network }: ReturnType<typeof createSimulation>): string[] {
  const links = NODES.flatMap((from) => NODES.map((to) => [from, to] as const));
  return links.filter(([from, to]) => !network.isClear(from, to)).map((link) => link.join("→"));
}
