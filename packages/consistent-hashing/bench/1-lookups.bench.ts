import {
  type Bench,
  type BenchOptions,
  defineBench,
  measured,
  type Row,
  type Sample,
} from "@quorate/bench";
import { type Make, nodeNames, OURS, PEERS } from "./contenders.ts";
import { rate } from "./timing.ts";

/** Goals in millions of lookups per second. The ring must also be 40 times as fast as hashring. */
const GOALS: Readonly<Record<string, number>> = { ring: 12, maglev: 15, jump: 6, memento: 5 };
const TIMES_HASHRING = 40;
const PEERS_OF = {
  ring: ["hashring", "consistent-hash"],
  jump: ["jumphash"],
} as const satisfies Partial<Record<keyof typeof OURS, readonly (keyof typeof PEERS)[]>>;

function lookups(options: BenchOptions, make: Make, nodes: number): () => Promise<Sample> {
  let made: ReturnType<Make> | undefined;
  return async () => {
    made ??= make(nodeNames(nodes));
    const locator = made;
    return rate(options, (key) => locator.locate(key));
  };
}

function mementoWithRemovals(nodes: readonly string[]): ReturnType<Make> {
  const memento = OURS.memento(nodes);
  for (let index = 0; index < nodes.length; index += 10) memento.remove(nodes[index] as string);
  return memento;
}

const bench: Bench = defineBench(async (options) => {
  const rows: (Row | undefined)[] = [];
  for (const nodes of [10, 1_000]) {
    for (const [name, make] of Object.entries<Make>(OURS)) {
      const against: readonly (keyof typeof PEERS)[] =
        PEERS_OF[name as keyof typeof PEERS_OF] ?? [];
      const minimum = GOALS[name];
      rows.push(
        await measured<string>(options, {
          case: `lookups, ${name}, ${nodes.toLocaleString("en-US")} nodes`,
          unit: "M/s",
          ours: lookups(options, make, nodes),
          peers: Object.fromEntries(
            against.map((peer) => [peer, lookups(options, PEERS[peer], nodes)]),
          ),
          ...(minimum !== undefined && {
            goal: ({ ours, peers }) => {
              const goal = Math.max(minimum, TIMES_HASHRING * (peers["hashring"] ?? 0));
              return { goal, met: ours >= goal };
            },
          }),
        }),
      );
    }
  }
  rows.push(
    await measured(options, {
      case: "lookups, memento, 1,000 nodes with 100 removed",
      unit: "M/s",
      ours: lookups(options, mementoWithRemovals, 1_000),
    }),
  );
  return rows;
});
export default bench;
