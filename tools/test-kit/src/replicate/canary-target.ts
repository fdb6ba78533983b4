/**
 * Checks that a connected majority with the same code serves without an operator. A minority is
 * restarted with an edited constant, takes calls, fails, and is rolled back. Disks are briefly full.
 * No run calls `repair()`.
 *
 * An edited leader defines the state, so the majority must serve only once it has been stopped.
 */
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import type { Replicated } from "@quorate/replication/replicate";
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
import { withFixedSource } from "./with-fixed-source.ts";
import { withWallTime } from "./with-wall-time.ts";

interface State {
  readonly charges: string[];
}

function charging(fee: number) {
  return {
    charge(state: State, id: number): [position: number, charge: string] {
      const charge = `${id} pays ${fee}`;
      return [state.charges.push(charge) - 1, charge];
    },
  };
}

interface Instance {
  readonly node: Replicated<State, ReturnType<typeof charging>>;
  /** A member replaces its log during its first start. */
  readonly log: () => ReturnType<Consensus["createNode"]>;
}

type Host = SimulatedNode<Instance>;

const SERVES_WITHIN_MS = 10_000;

class CanaryRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  readonly #alwaysConfirms: boolean;
  readonly #showsEdit: boolean;
  /** The nodes that start with the edited constant. */
  readonly #edited = new Set<string>();
  /** The nodes that are under load. */
  readonly #loaded = new Set<string>();
  /** The nodes that must stay in sync. */
  readonly #protected = new Set<string>();
  readonly #results: [position: number, charge: string][] = [];
  #lastId = 0;
  #isDone = false;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    this.#context = context;
    this.#consensus = consensus;
    this.#showsEdit = context.random.fork("source").next() < 0.5;
    this.#alwaysConfirms = context.random.next() < 0.3;
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, random, fileSystem, transport } = environment;
    const { swarm, world } = this.#context;
    const clock = withWallTime(environment.clock, () => world.clock.now());
    skipPreallocation(fileSystem);
    let log!: ReturnType<Instance["log"]>;
    const createNode: Consensus["createNode"] = (options, dependencies) =>
      (log = this.#consensus.createNode(options, dependencies));
    const node = await replicateWith(
      { ...this.#consensus, createNode },
      {
        directory: "/data",
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        state: { charges: [] },
        actions: withFixedSource(
          charging(this.#edited.has(name) ? 2 : 1),
          this.#edited.has(name) && this.#showsEdit,
        ),
        confirmResults: this.#alwaysConfirms ? "always" : undefined,
      },
      { clock, random, fileSystem, createTransport: () => withAddresses(transport) },
    );
    node.onError((error) => {
      if (error.code === "out-of-sync" && !this.#protected.has(name))
        this.#context.cover("divergences");
      else if (error.code !== "storage-failed") world.fail(error);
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
    this.#loaded.clear();
    this.#isDone = true;
  }

  async #editFollowers(): Promise<void> {
    const { nodes, random, world } = this.#context;
    const count = pick(random, [1, (nodes.length - 1) / 2]);
    const canaries = shuffled(random, this.#followers).slice(0, count);
    const majority = nodes.filter((host) => !canaries.includes(host));
    for (const { name } of majority) this.#protected.add(name);
    for (const canary of canaries) await this.#deploy(canary, "edited", random.next() < 0.5);
    this.#context.cover("edited followers");
    await this.#repairWithout(majority[0]!, canaries[0]!);
    for (const { name } of pick(random, [canaries, nodes])) this.#loaded.add(name);
    await world.sleep(1_000 + 3_000 * random.next());
    if (random.next() < 0.3) await this.#fillDisk(canaries[0]!);
    if (random.next() < 0.6) {
      for (const canary of canaries) canary.kill();
      this.#context.cover("killed canaries");
    }
    await this.#requireService(majority);
    for (const canary of canaries) await this.#deploy(canary, "original", true);
  }

  /** The first source of a repair still responds to the canary, but cannot reach the leader. */
  async #repairWithout(source: Host, canary: Host): Promise<void> {
    const { nodes, world } = this.#context;
    const leader = nodes.find(({ instance }) => instance!.node.status().isLeader);
    if (!leader || leader === source || nodes.length < 5) return;
    await canary.instance!.node.ready();
    world.network.partition([
      [source.name, leader.name],
      [leader.name, source.name],
    ]);
    await this.#call(canary.instance!.node);
    await canary.instance!.node.ready({ timeoutMs: SERVES_WITHIN_MS });
    world.network.heal();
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
    if (random.next() < 0.5) {
      // A kill during a copy leaves its transfer open.
      const isCopying = (): boolean => canary.instance!.node.explain().join().includes("suspended");
      for (let ms = 0; ms < 1_000 && !isCopying(); ms += 2) await world.sleep(2);
      await this.#deploy(canary, "edited", false);
      await canary.instance!.node.ready({ timeoutMs: 2 * SERVES_WITHIN_MS });
    }
    await canary.instance!.node.stop();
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
      "divergences",
    ],
    // The run injects its own faults while it settles, so that no healing interferes with them.
    durationMs: 1,
    faults: [],
    begin: (context) => new CanaryRun(context, consensus),
  });
}
