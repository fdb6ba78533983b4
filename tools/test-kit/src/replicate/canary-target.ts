/**
 * Checks that every node serves, and every result is true, while the nodes' code differs or is slow.
 * A minority is restarted with an edited constant and a new action, takes calls, fails, and is
 * rolled back. Disks are briefly full. An action blocks its node for several elections.
 */
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import type { Replicated, TimerContext } from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { pause, pick, shuffled } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { skipPreallocation } from "../skip-preallocation.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { blockable } from "./blockable.ts";
import { withWallTime } from "./with-wall-time.ts";

interface State {
  readonly charges: string[];
}

function charging(isEdited: boolean, block: (durationMs: number) => void) {
  function charge(state: State, id: number, takesMs = 0): [position: number, charge: string] {
    if (takesMs > 0) block(takesMs);
    const text = `${id} pays ${isEdited ? 2 : 1}`;
    return [state.charges.push(text) - 1, text];
  }
  function chargeLater(this: TimerContext, _state: State, id: number, takesMs: number): void {
    this.schedule("slow", this.now + 1_000, "charge", id, takesMs);
  }
  return {
    charge,
    chargeLater,
    ...((isEdited ? { newCharge: charge } : {}) as { newCharge: typeof charge }),
  };
}

interface Instance {
  readonly node: Replicated<State, ReturnType<typeof charging>>;
  /** A member replaces its log during its first start. */
  readonly log: () => ReturnType<Consensus["createNode"]>;
}

type Host = SimulatedNode<Instance>;

const SERVES_WITHIN_MS = 10_000;
const SLOW_TIMER_MS = 14_000;

class CanaryRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  /** The nodes that start with the edited constant. */
  readonly #edited = new Set<string>();
  /** The nodes that are under load. */
  readonly #loaded = new Set<string>();
  readonly #results: [position: number, charge: string][] = [];
  #lastId = 0;
  #isDone = false;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    this.#context = context;
    this.#consensus = consensus;
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, random, fileSystem, transport } = environment;
    const { swarm, world } = this.#context;
    const onTime = withWallTime(environment.clock, () => world.clock.now());
    const { clock, consensus, block } = blockable(this.#context, name, onTime, this.#consensus);
    skipPreallocation(fileSystem);
    let log!: ReturnType<Instance["log"]>;
    const createNode: Consensus["createNode"] = (options, dependencies) =>
      (log = consensus.createNode(options, dependencies));
    const node = await replicateWith(
      { ...this.#consensus, createNode },
      {
        directory: "/data",
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        state: { charges: [] },
        actions: charging(this.#edited.has(name), block),
      },
      { clock, random, fileSystem, createTransport: () => withAddresses(transport) },
    );
    node.onError((error) => {
      if (error.code !== "storage-failed") world.fail(error);
    });
    this.#load(node, environment).catch((error: unknown) => world.fail(error));
    return { node, log: () => log };
  }

  async startUsers(): Promise<void> {
    const { nodes, random } = this.#context;
    await Promise.all(nodes.map(({ instance }) => instance!.node.ready({ timeoutMs: 30_000 })));
    await this.#requireService(nodes);
    if (random.next() < 0.4) await this.#fillDisk(pick(random, nodes));
    await this.#requireService(nodes);
    await (random.next() < 0.7 ? this.#editFollowers() : this.#editLeader());
    await this.#requireService(nodes);
    await this.#callSlowly();
    await this.#requireService(nodes);
    this.#loaded.clear();
    this.#isDone = true;
  }

  async #editFollowers(): Promise<void> {
    const { nodes, random, world } = this.#context;
    const count = pick(random, [1, (nodes.length - 1) / 2]);
    const canaries = shuffled(random, this.#followers).slice(0, count);
    const majority = nodes.filter((host) => !canaries.includes(host));
    for (const canary of canaries) await this.#deploy(canary, "edited", random.next() < 0.5);
    this.#context.cover("edited followers");
    for (const { name } of pick(random, [canaries, nodes])) this.#loaded.add(name);
    await world.sleep(1_000 + 3_000 * random.next());
    for (const { instance } of canaries) {
      this.#results.push(await instance!.node.actions.newCharge(++this.#lastId));
      this.#context.cover("overtaken rounds", instance!.node.metrics().overtakenRounds);
    }
    if (random.next() < 0.3) await this.#fillDisk(canaries[0]!);
    if (random.next() < 0.6) {
      for (const canary of canaries) canary.kill();
      this.#context.cover("killed canaries");
    }
    await this.#requireService(majority);
    for (const canary of canaries) await this.#deploy(canary, "original", true);
  }

  /** The call must resolve, although the other nodes replace whichever node runs it. */
  async #callSlowly(): Promise<void> {
    const { nodes, random } = this.#context;
    if (random.next() < 0.3) this.#loaded.clear();
    else for (const { name } of nodes) this.#loaded.add(name);
    const { node } = pick(random, nodes).instance!;
    if (random.next() < 0.2) return this.#fireSlowly(node);
    const takesMs = pick(random, [300, 2_000, 4_000, 6_000]);
    this.#results.push(await node.actions.charge(++this.#lastId, takesMs));
    this.#context.cover("slow actions");
  }

  /** A timer has no timeout, so even an action that outlasts that of calls must be applied. */
  async #fireSlowly(node: Instance["node"]): Promise<void> {
    const { world } = this.#context;
    await node.actions.chargeLater(++this.#lastId, SLOW_TIMER_MS);
    const deadlineMs = world.clock.now() + 6 * SLOW_TIMER_MS;
    while (this.#context.nodes.some(({ instance }) => instance!.node.metrics().timers > 0)) {
      if (world.clock.now() > deadlineMs) throw new Error("a slow timer keeps being overtaken");
      await world.sleep(500);
    }
    this.#context.cover("slow timers");
  }

  async #editLeader(): Promise<void> {
    const { nodes, random, world } = this.#context;
    const canary = pick(random, this.#followers);
    await this.#deploy(canary, "edited", true);
    await canary.instance!.node.ready();
    while (!canary.instance!.node.status().isLeader) {
      const leader = nodes.find(({ instance }) => instance!.node.status().isLeader);
      await leader
        ?.instance!.log()
        .transferLeadership(addressOf(canary.name))
        .catch(() => {});
      await world.sleep(200);
    }
    this.#context.cover("edited leaders");
    for (const { name } of pick(random, [[canary], nodes])) this.#loaded.add(name);
    await world.sleep(1_000 + 3_000 * random.next());
    if (random.next() < 0.5) await canary.instance!.node.stop();
    canary.kill();
    await this.#requireService(nodes.filter((host) => host !== canary));
    await this.#deploy(canary, "original", false);
  }

  get #followers(): Host[] {
    return this.#context.nodes.filter(({ instance }) => !instance!.node.status().isLeader);
  }

  async #deploy(host: Host, code: "edited" | "original", stopsFirst: boolean): Promise<void> {
    if (code === "edited") this.#edited.add(host.name);
    else this.#edited.delete(host.name);
    if (host.state === "running") {
      if (stopsFirst) await host.instance!.node.stop();
      host.kill();
    }
    await host.start();
  }

  /** A node whose log meets the full disk stops, and its supervisor restarts it. */
  async #fillDisk(host: Host): Promise<void> {
    const { world, random } = this.#context;
    await world.sleep(200 * random.next());
    host.disk.fill(true);
    await world.sleep(2_000);
    host.disk.fill(false);
    this.#context.cover("full disks");
    if (host.instance!.node.health().isAlive) return;
    host.kill();
    await host.start();
  }

  async #requireService(hosts: readonly Host[]): Promise<void> {
    const { world } = this.#context;
    const deadlineMs = world.clock.now() + SERVES_WITHIN_MS;
    for (const { name, instance } of hosts) {
      while (!(await this.#call(instance!.node)) && world.clock.now() < deadlineMs)
        await world.sleep(100);
      if (world.clock.now() >= deadlineMs) throw new Error(`${name} did not serve in time`);
    }
  }

  async #load(node: Instance["node"], { name, clock, random }: NodeEnvironment): Promise<void> {
    const maxPauseMs = pick(random, [20, 200]);
    while (!this.#isDone) {
      await pause(clock, maxPauseMs * random.next());
      if (this.#loaded.has(name)) await this.#call(node);
    }
  }

  async #call(node: Instance["node"]): Promise<boolean> {
    try {
      this.#results.push(await node.actions.charge(++this.#lastId));
      this.#context.operations++;
      return true;
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      return false;
    }
  }

  check(): void {}

  describe({ node }: Instance): string {
    return `${JSON.stringify(node.status())} ${node.explain().join("; ")}`;
  }

  isSettled(): boolean {
    const isHealthy = ({ instance }: Host): boolean => instance!.node.explain().length === 0;
    return this.#isDone && this.#context.nodes.every(isHealthy);
  }

  async checkEnd(): Promise<void> {
    const results = [...this.#results];
    for (const { name, instance } of this.#context.nodes) {
      const charges = await instance!.node.read((state) => state.charges);
      const wrong = results.find(([position, charge]) => charges[position] !== charge);
      if (new Set(charges.map((text) => parseInt(text))).size < charges.length)
        throw new Error("a call was applied twice");
      if (wrong) throw new Error(`the result "${wrong[1]}" is false on ${name}`);
    }
  }
}

export function canaryTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: [
      "edited followers",
      "edited leaders",
      "killed canaries",
      "full disks",
      "overtaken rounds",
      "slow actions",
      "slow timers",
    ],
    // The run injects its own faults while it settles, so that no healing interferes with them.
    durationMs: 1,
    faults: [],
    begin: (context) => new CanaryRun(context, consensus),
  });
}
