import { type Bench, defineBench, measured } from "@quorate/bench";
import { nodeNames, OURS, PEERS } from "./contenders.ts";
import { fastestMs } from "./timing.ts";

const TIMES = 15;
const PEER_TIMES = 2;
const NEW = "10.1.0.0:11211";
const KEY = "session:00000001";

const bench: Bench = defineBench(async (options) => {
  const nodes = nodeNames(options.quick ? 20 : 1_000);
  const size = nodes.length.toLocaleString("en-US");
  return [
    await measured(options, {
      case: `add a node to ${size} nodes, ring`,
      unit: "ms",
      ours: async () => {
        const ring = OURS.ring(nodes);
        ring.add(NEW);
        return fastestMs(
          TIMES,
          () => ring.remove(NEW),
          () => {
            ring.add(NEW);
            ring.locate(KEY);
          },
        );
      },
      peers: {
        hashring: async () =>
          fastestMs(
            PEER_TIMES,
            () => PEERS.hashring(nodes),
            (ring) => ring.add(NEW),
          ),
        "consistent-hash": async () =>
          fastestMs(
            PEER_TIMES,
            () => PEERS["consistent-hash"](nodes),
            (ring) => {
              ring.add(NEW);
              ring.locate(KEY);
            },
          ),
      },
      goal: ({ ours }) => ({ goal: 1, met: ours <= 1 }),
    }),
    await measured(options, {
      case: `add a node to ${size} nodes, Maglev (includes rebuilding the table)`,
      unit: "ms",
      ours: async () => {
        const maglev = OURS.maglev(nodes);
        const setUp = (): void => {
          maglev.remove(NEW);
          maglev.locate(KEY);
        };
        maglev.add(NEW);
        return fastestMs(TIMES, setUp, () => {
          maglev.add(NEW);
          maglev.locate(KEY);
        });
      },
      goal: ({ ours }) => ({ goal: 8, met: ours <= 8 }),
    }),
    await measured(options, {
      case: `create a ring of ${size} nodes`,
      unit: "ms",
      ours: async () => fastestMs(TIMES, () => nodes, OURS.ring),
      peers: {
        hashring: async () => fastestMs(PEER_TIMES, () => nodes, PEERS.hashring),
        "consistent-hash": async () =>
          fastestMs(
            PEER_TIMES,
            () => nodes,
            (names) => PEERS["consistent-hash"](names).locate(KEY),
          ),
      },
    }),
  ];
});
export default bench;
