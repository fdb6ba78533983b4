import { createSimulation, type SimulatedNode, type Simulation } from "@quorate/simulation";
import {
  createRegisterNode,
  LogRegisterStorage,
  type RegisterNode,
  type RegisterOptions,
  type RegisterOutcome,
} from "../src/register/index.ts";

const MEMBERS = ["n1", "n2", "n3"];
/** Simulated time after which a scenario counts as stuck. */
const MAX_SCENARIO_MS = 1_000_000;

export interface Conditions {
  readonly bytesPerSecond?: number;
  /** Also limits the size of a page of keys. */
  readonly maxMessageBytes?: number;
  readonly options?: Partial<RegisterOptions>;
}

/** The members n1 to n3 and the spare nodes n4 and n5, on a simulated network. */
export class SimulatedRegister {
  readonly world: Simulation;
  readonly machines: Map<string, SimulatedNode<RegisterNode>> = new Map();

  constructor({ bytesPerSecond, maxMessageBytes = 2 ** 24, options }: Conditions) {
    this.world = createSimulation({ seed: 1, network: { maxMessageBytes } });
    const names = [...MEMBERS, "n4", "n5"];
    for (const nodeId of names) {
      const base = { members: MEMBERS, directory: "/data", bootstrap: MEMBERS.includes(nodeId) };
      const machine = this.world.node(nodeId, async ({ transport, clock, random, fileSystem }) => {
        await transport.start();
        const log = { ...base, nodeId, segmentBytes: 256 * 1024, slackRecords: 200 };
        const storage = new LogRegisterStorage(log, fileSystem, random);
        const dependencies = { transport, storage, clock, random };
        const node = createRegisterNode({ ...base, ...options }, dependencies);
        await node.start();
        return node;
      });
      this.machines.set(nodeId, machine);
    }
    for (const from of names) {
      for (const to of names) if (from !== to) this.world.network.slow(from, to, bytesPerSecond);
    }
  }

  node(name: string): RegisterNode {
    return this.machines.get(name)!.instance!;
  }

  /** Starts the nodes, and advances time until `scenario` has finished. */
  async run<T>(scenario: () => Promise<T>): Promise<T> {
    const started = Promise.all([...this.machines.values()].map((machine) => machine.start()));
    const finished = started.then(() => this.world.sleep(500)).then(scenario);
    return this.world.settled(finished, { withinMs: MAX_SCENARIO_MS });
  }
}

export async function committed<R>(outcome: Promise<RegisterOutcome<R>>): Promise<R> {
  const ended = await outcome;
  if (ended.kind === "committed") return ended.result;
  throw new Error(`${ended.kind}: ${ended.reason}`);
}

/** Calls `each` concurrently with the numbers below `count`. */
export function times<R>(count: number, each: (at: number) => Promise<R>): Promise<R[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => each(at)));
}
