import { pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "../src/index.ts";

/** One node of a replicated counter whose first node is always the leader. */
export interface CounterNode {
  readonly value: () => number;
  /** Resolves to the new value when the increment is acknowledged. */
  readonly increment: () => Promise<number>;
}

const EMPTY = new Uint8Array(0);

/**
 * A toy system: the leader writes its count to disk and replicates it to all other nodes.
 * Acknowledging "before replication" is the planted bug.
 */
export function counterTarget(
  acknowledge: "after replication" | "before replication",
): SimulationTarget {
  return swarmTarget<CounterNode>({
    name: "counter",
    coverage: ["increments", "takeovers"],
    clusterSizes: [3],
    durationMs: 10_000,
    faults: ["partition", "crash", "pause"],
    begin: (context) => new CounterRun(context, acknowledge),
  });
}

class CounterRun implements SwarmRun<CounterNode> {
  readonly #context: SwarmContext<CounterNode>;
  readonly #acknowledge: "after replication" | "before replication";
  #acknowledged = 0;

  constructor(
    context: SwarmContext<CounterNode>,
    acknowledge: "after replication" | "before replication",
  ) {
    this.#context = context;
    this.#acknowledge = acknowledge;
  }

  async boot({ name, transport, fileSystem }: NodeEnvironment): Promise<CounterNode> {
    const file = await fileSystem.open("/count").catch(async () => {
      const created = await fileSystem.open("/count", { create: "new" });
      await fileSystem.syncDirectory("");
      return created;
    });
    const found = new Uint8Array(4);
    await file.read(found, 0);
    let value = new DataView(found.buffer).getUint32(0);
    const persist = async (count: number): Promise<void> => {
      if (count <= value) return;
      value = count;
      const bytes = new Uint8Array(4);
      new DataView(bytes.buffer).setUint32(0, count);
      await file.writeDurably(bytes, 0);
    };
    transport.onRequest("persist", async (_, message) => {
      await persist(new DataView(message.buffer, message.byteOffset).getUint32(0));
      return EMPTY;
    });
    await transport.start();
    const others = this.#context.swarm.names.filter((other) => other !== name);
    const increment = async (): Promise<number> => {
      const count = value + 1;
      const message = new Uint8Array(4);
      new DataView(message.buffer).setUint32(0, count);
      await persist(count);
      const replications = others.map((to) => transport.request(to, "persist", message));
      if (this.#acknowledge === "after replication") await Promise.all(replications);
      else for (const replication of replications) replication.catch(() => {});
      return count;
    };
    return { value: () => value, increment };
  }

  startUsers(): void {
    void this.#increment();
  }

  check(): void {}

  isSettled(core: readonly SimulatedNode<CounterNode>[]): boolean {
    return core.every(({ state }) => state === "running");
  }

  /** Any node that could take over from the leader must have every acknowledged increment. */
  checkEnd(core: readonly SimulatedNode<CounterNode>[]): void {
    this.#context.cover("takeovers");
    const { random } = this.#context;
    const followers = core.filter(({ name }) => name !== "n1");
    const successor = pick(random, followers);
    const value = successor.instance!.value();
    if (value >= this.#acknowledged) return;
    throw new Error(
      `${successor.name} counted ${value}, and ${this.#acknowledged} was acknowledged`,
    );
  }

  async #increment(): Promise<never> {
    const { world, nodes } = this.#context;
    for (;;) {
      await world.sleep(20);
      const [leader] = nodes;
      if (leader?.state !== "running" || this.#context.core) continue;
      // A leader that crashes never responds.
      const timeout = world.sleep(1_000).then(() => undefined);
      const response = leader.instance!.increment().catch(() => undefined);
      const value = await Promise.race([response, timeout]);
      if (value === undefined) continue;
      this.#acknowledged = Math.max(this.#acknowledged, value);
      this.#context.operations++;
      this.#context.cover("increments");
    }
  }
}
