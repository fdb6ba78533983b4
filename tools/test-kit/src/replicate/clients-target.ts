/**
 * Simulates the clients, timers and listeners of `replicate()`. Depending on the seed, a new version
 * is rolled out or started after all nodes were stopped or killed, a node takes a backup, nodes serve
 * early local reads, and the state is so large and the disks so slow that calls run during snapshots.
 */
import { ReplicationError, type StateMachine } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import { connect, type Replicated, type ReplicatedClient } from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { pause, pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { skipPreallocation } from "../skip-preallocation.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import {
  checkListeners,
  checkPrefix,
  checkTimers,
  type Journal,
  journal,
  type JournalEvent,
  type View,
} from "./journal.ts";
import { nodesInReach } from "./nodes-in-reach.ts";
import { withWallTime } from "./with-wall-time.ts";

type Client = ReplicatedClient<typeof journal>;

interface Listener {
  readonly name: string;
  readonly events: JournalEvent[];
}

interface Instance extends Listener {
  readonly node: Replicated<Journal, typeof journal.actions>;
  readonly version: number;
  hasServed: boolean;
}

const CLIENTS = ["c1", "c2"];
const CLIENT_PROTOCOL = "quorate.replicate/client";
/** Longer than the shortest timeout of a call, but too short for a request to fail. */
const SLOW_REPLY_MS = 1_200;
/** More than a node of release 0.3.0 takes in one batch. */
const BURST_CALLS = 140;
const DURATION_MS = 8_000;
/** More than one block of a snapshot, so that the steps are encoded after a write to the disk. */
const PADDING = "x".repeat(260 * 1024);
/** Later than any wrong clock. All clocks move here when the faults end, so every timer falls due. */
const HEALED_TIME_MS = 4e12;
/** The time on a node that has restored a backup, which is later still. */
const RESTORED_TIME_MS = 5e12;
/** Time for which the core alone tries to complete a node's first start. */
const FIRST_START_MS = 5_000;

class ClientsRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  readonly #deployment: "none" | "rolling" | "stop-all" | "kill-all";
  readonly #isLarge: boolean;
  readonly #readsEarly: boolean;
  readonly #snapshotAfterBytes: number;
  /** The outcome is the acknowledged position, or undefined if it is unknown. */
  readonly #calls: { readonly client: string; outcome?: number | "rejected" }[] = [];
  readonly #views: [source: string, view: View][] = [];
  readonly #listeners: Listener[] = [];
  /** The nodes that have had a state at some point. */
  readonly #initialized = new Set<string>();
  #needsBackup: boolean;
  #acknowledgedCount = 0;
  #finishedClients = 0;
  #version = 1;
  #healedAtMs: number | undefined;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    const { random } = context;
    this.#context = context;
    this.#consensus = consensus;
    this.#deployment = pick(random, ["none", "rolling", "stop-all", "kill-all"] as const);
    this.#isLarge = random.next() < 0.25;
    this.#readsEarly = random.next() < 0.5;
    this.#needsBackup = this.#isLarge || random.next() < 0.3;
    this.#snapshotAfterBytes = pick(random, [2_000, 1e6]);
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, clock, random, fileSystem, transport } = environment;
    const { world, swarm } = this.#context;
    const version = this.#version;
    skipPreallocation(fileSystem);
    const wallTime = (): number =>
      this.#context.core ? HEALED_TIME_MS + world.clock.now() : clock.wallTime();
    const node = await replicateWith<Journal, typeof journal.actions>(
      this.#isLarge ? this.#checkingSnapshots() : this.#consensus,
      {
        ...journal,
        state: { count: 0, padding: this.#isLarge ? PADDING : "", steps: [] },
        version,
        migrate: (state: Journal) => state,
        directory: "/data",
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        log: {
          snapshotAfterBytes: this.#snapshotAfterBytes,
          snapshotAfterPercent: 0,
          catchUpEntries: 5,
          heartbeatMs: 200,
          electionTimeoutMs: 800,
        },
        timeoutMs: 4_000,
        serveClients: true,
        readLocalBeforeReady: this.#readsEarly,
      },
      {
        clock: withWallTime(clock, wallTime),
        random,
        fileSystem,
        createTransport: () => withAddresses(transport),
      },
    );
    node.onError((error) => world.fail(error));
    this.#readEarly(node);
    this.#takeBackup(node, environment).catch((error: unknown) => world.fail(error));
    return { ...this.#listen(name, node), node, version, hasServed: false };
  }

  /** Starts the clients, and then cuts off replies to them and deploys. */
  async startUsers(): Promise<never> {
    const { world, random, swarm, nodes } = this.#context;
    const slowDisk = { ...swarm.disk, latencyMs: { min: 5, max: 30 } };
    if (this.#isLarge) for (const { disk } of nodes) disk.setFaults(slowDisk);
    for (const name of CLIENTS) {
      const use = (environment: NodeEnvironment): void =>
        void this.#use(environment).catch((error: unknown) => world.fail(error));
      void world.node(name, use).start();
    }
    const deployAtMs = world.clock.now() + DURATION_MS * (0.3 + 0.5 * random.next());
    const cutRate = pick(random, [0, 0.1, 0.4]);
    for (;;) {
      await world.sleep(500);
      if (!this.#context.core && random.next() < cutRate) {
        const link = [pick(random, swarm.names), pick(random, CLIENTS)] as const;
        world.network.block(...link);
        world.clock.setTimer(3_000 * random.next(), () => world.network.unblock(...link));
      }
      if (this.#deployment !== "none" && world.clock.now() >= deployAtMs) await this.#deploy();
    }
  }

  /** Replaces one node of the first version, or all of them, with or without `stop()`. */
  async #deploy(): Promise<void> {
    const { world, random } = this.#context;
    const old = this.#context.running().filter(({ instance }) => instance!.version === 1);
    const batch = old.slice(0, this.#deployment === "rolling" ? 1 : undefined);
    const stop = async (simulated: SimulatedNode<Instance>): Promise<void> => {
      await world.sleep(300 * random.next());
      const { state, instance } = simulated;
      if (state === "running" && instance!.version === 1) await instance!.node.stop();
    };
    // The `stop()` of a node that crashes never settles.
    if (this.#deployment !== "kill-all")
      await Promise.race([Promise.allSettled(batch.map(stop)), world.sleep(5_000)]);
    if (this.#version === 1 && this.#deployment === "stop-all")
      this.#context.cover("stops of all nodes");
    this.#version = 2;
    for (const { name } of batch) this.#context.replace(name, ({ version }) => version === 1);
    if (batch.length > 0) await world.sleep(1_000);
  }

  check(): void {
    for (const { name, instance } of this.#context.running()) {
      const { version, isReady } = instance!.node.status();
      if (version > 0) this.#initialized.add(name);
      if (isReady) instance!.hasServed = true;
      else if (!instance!.hasServed) this.#readEarly(instance!.node);
    }
  }

  leader(): string | undefined {
    return this.#context.running().find(({ instance }) => instance!.node.status().isLeader)?.name;
  }

  describe({ node }: Instance): string {
    return `${JSON.stringify(node.status())} ${node.explain().join("; ")}`;
  }

  /** Whether the clients have finished, no timer is pending, and every listener is up to date. */
  isSettled(core: readonly SimulatedNode<Instance>[]): boolean {
    const { world, nemesis, nodes } = this.#context;
    if (this.#healedAtMs === undefined)
      world.network.calm([...CLIENTS, ...core.map(({ name }) => name)]);
    this.#healedAtMs ??= world.clock.now();
    // A node's first start may need all its peers.
    const isOverdue = world.clock.now() - this.#healedAtMs >= FIRST_START_MS;
    if (isOverdue && !core.every(({ name }) => this.#initialized.has(name))) {
      world.network.heal();
      nemesis.heal(nodes);
    }
    const instances = this.#inReach(core);
    const version = this.#deployment === "none" ? 1 : 2;
    const isIdle = (one: Instance | undefined): one is Instance =>
      one?.version === version && one.node.status().isReady && one.node.metrics().timers === 0;
    if (this.#finishedClients < CLIENTS.length || !instances.every(isIdle)) return false;
    const counts = instances.map(({ node }) => node.readLocal(({ count }) => count));
    if (counts.some((count) => count !== counts[0] || count < this.#acknowledgedCount))
      return false;
    const actions = this.#listeners.flatMap(({ events }) => events).filter(isAction);
    const lastIndex = Math.max(...actions.map(({ index }) => index));
    const live = [...instances, ...this.#listeners.filter(({ name }) => CLIENTS.includes(name))];
    return live.every(({ events }) => (events.at(-1)?.index ?? -1) >= lastIndex);
  }

  checkEnd(core: readonly SimulatedNode<Instance>[]): void {
    const replicas = this.#inReach(core).map((one) => one!.node.readLocal(journal.queries.view));
    const { steps } = replicas[0]!;
    const lastIds = new Map<string, number>();
    for (const { action, id } of steps) {
      if (action === "expire") continue;
      const { client, outcome } = this.#calls[id]!;
      if (outcome === "rejected") throw new Error(`call ${id} was rejected and applied`);
      if (id <= (lastIds.get(client) ?? -1))
        throw new Error(`call ${id} was applied twice or out of order`);
      lastIds.set(client, id);
    }
    for (const [id, { outcome }] of this.#calls.entries()) {
      if (typeof outcome === "number" && steps[outcome]?.id !== id)
        throw new Error(`call ${id} is not at position ${outcome}`);
    }
    for (const view of replicas) checkPrefix("a replica", view, steps);
    for (const [source, view] of this.#views) checkPrefix(source, view, steps);
    checkTimers("the cluster", steps);
    checkListeners(this.#listeners, steps);
    const fired = steps.filter(
      ({ action, nowMs }) => action === "expire" && nowMs < HEALED_TIME_MS,
    );
    this.#context.cover("timers run during faults", fired.length);
    this.#context.cover("cancelled timers", steps.filter((step) => step.wasPending).length);
    this.#context.cover("migrations", this.#version - 1);
  }

  #inReach(core: readonly SimulatedNode<Instance>[]): (Instance | undefined)[] {
    return nodesInReach(this.#context, core, this.leader()).map(({ instance }) => instance);
  }

  /**
   * Makes overlapping calls until the faults end, and then calls until one succeeds. The node that
   * the client uses at that point may become permanently slow.
   */
  async #use({ name, clock, random, transport }: NodeEnvironment): Promise<void> {
    const nodes = this.#context.swarm.names.map(addressOf);
    const options = { nodes, timeoutMs: pick(random, [1_000, 4_000, 8_000]) };
    const addressed = withAddresses(transport);
    // In liveness mode, the slow node could be the only one that can serve.
    const meetsSlowNode = this.#context.mode === "safety" && options.timeoutMs < SLOW_REPLY_MS;
    const context = this.#context;
    let isLastCall = false;
    let slowNode: string | undefined;
    // A failed `connect()` stops its transport, which this client needs for the next attempt.
    const createTransport = (): Transport => ({
      ...addressed,
      async request(to, protocol, ...rest) {
        if (Buffer.from(rest[0]).includes("many-calls")) context.cover("batches of many calls");
        const reply = await addressed.request(to, protocol, ...rest);
        if (meetsSlowNode && isLastCall && protocol === CLIENT_PROTOCOL) slowNode ??= to;
        if (to === slowNode) await pause(clock, SLOW_REPLY_MS);
        return reply;
      },
      start: async () => {},
      stop: async () => {},
    });
    await transport.start();
    let client: Client | undefined;
    while (!client) {
      client = await connect<typeof journal>(options, { clock, random, createTransport }).catch(
        ignoreClusterError,
      );
    }
    this.#listen(name, client);
    const pending: Promise<unknown>[] = [];
    while (!this.#context.core) {
      await pause(clock, pick(random, [0, 50, 1_000]) * random.next());
      const action = pick(random, [
        "append",
        "hold",
        "hold",
        "release",
        "holdThenThrow",
        "query",
      ] as const);
      const timer = `t${pick(random, [1, 2, 3])}`;
      const delayMs = pick(random, [100, 2_000]) * random.next();
      const done =
        action === "query"
          ? this.#query(client)
          : this.#call(name, (id) => client.actions[action](id, timer, delayMs));
      const isBurst = name === CLIENTS[0] && pending.length === 8 && this.#readsEarly;
      const burst = Array.from({ length: isBurst ? BURST_CALLS : 0 }, () =>
        this.#call(name, (id) => client.actions.append(id, "")),
      );
      pending.push(
        Promise.all([done, ...burst]).catch((error: unknown) => context.world.fail(error)),
      );
    }
    await Promise.all(pending);
    isLastCall = true;
    while (!(await this.#call(name, (id) => client.actions.append(id, ""))))
      await pause(clock, 100);
    if (slowNode) this.#context.cover("nodes slower than a client's timeout");
    this.#finishedClients++;
  }

  /** Resolves to whether the call was acknowledged. */
  async #call(client: string, send: (id: number) => Promise<number>): Promise<boolean> {
    const id = this.#calls.push({ client }) - 1;
    try {
      const position = await send(id);
      this.#calls[id]!.outcome = position;
      this.#acknowledgedCount = Math.max(this.#acknowledgedCount, position + 1);
      this.#context.operations++;
      return true;
    } catch (error) {
      if ((error as Error).name !== "RangeError") ignoreClusterError(error);
      const { code } = error as ReplicationError;
      if (code !== "outcome-unknown") this.#calls[id]!.outcome = "rejected";
      if (code) this.#context.cover(code === "outcome-unknown" ? "unknown outcomes" : "rejections");
      return false;
    }
  }

  async #query(client: Client): Promise<void> {
    const expected = this.#acknowledgedCount;
    const view = await client.queries.view().catch(ignoreClusterError);
    if (view) this.#saw("a query", view, expected);
  }

  #saw(source: string, view: View, expected: number): void {
    if (view.count < expected)
      throw new Error(`${source} has ${view.count} of ${expected} acknowledged steps`);
    this.#views.push([source, view]);
  }

  #listen(name: string, source: Pick<Client, "onChange">): Listener {
    const events: JournalEvent[] = [];
    const listener = (event: JournalEvent): void => {
      if (events.push(event) > 1 && !isAction(event)) this.#context.cover("gaps");
    };
    source.onChange(listener, { eachAction: true });
    this.#listeners.push({ name, events });
    return { name, events };
  }

  #readEarly(node: Instance["node"]): void {
    if (!this.#readsEarly) return;
    try {
      this.#saw("an early read", node.readLocal(journal.queries.view), 0);
      this.#context.cover("early reads");
    } catch (error) {
      ignoreClusterError(error);
    }
  }

  async #takeBackup(node: Instance["node"], environment: NodeEnvironment): Promise<void> {
    const { clock, random, fileSystem } = environment;
    await pause(clock, DURATION_MS * random.next());
    if (!this.#needsBackup || this.#context.core || !node.status().isReady) return;
    this.#needsBackup = false;
    const path = "/backup";
    const expected = this.#acknowledgedCount;
    if (!(await node.backup(path).then(() => true, ignoreClusterError))) return;
    const countAfter = this.#acknowledgedCount;
    const network = createMemoryNetwork({}, { clock, random });
    const state: Journal = { count: 0, padding: "", steps: [] };
    await using copy = await replicateWith(
      this.#consensus,
      {
        ...journal,
        state,
        version: 2,
        migrate: (old: Journal) => old,
        directory: "/copy",
        timeoutMs: 60_000,
      },
      {
        clock: withWallTime(clock, () => RESTORED_TIME_MS + clock.now()),
        random,
        fileSystem,
        createTransport: (address): Transport => network.transport(address),
      },
    );
    await copy.restore(path);
    while (copy.metrics().timers !== 0) await pause(clock, 100);
    const { count, steps } = await copy.read(journal.queries.view);
    checkTimers("a backup", steps);
    const saved = steps.filter(({ nowMs }) => nowMs < RESTORED_TIME_MS);
    const timers = steps.length - saved.length;
    this.#saw("a backup", { count: count - timers, steps: saved }, expected);
    this.#context.cover("timers in backups", timers);
    if (saved.length < countAfter) this.#context.cover("backups during calls");
  }

  /** Compares each snapshot with one that starts at the same moment and waits for no disk. */
  #checkingSnapshots(): Consensus {
    const context = this.#context;
    async function* compared(
      chunks: AsyncIterable<Uint8Array>,
      twin: AsyncIterable<Uint8Array>,
      count: () => number,
    ): AsyncIterable<Uint8Array> {
      const expected: Uint8Array[] = [];
      for await (const chunk of twin) expected.push(chunk);
      const countBefore = count();
      for await (const chunk of chunks) {
        if (Buffer.compare(chunk, expected.shift() ?? new Uint8Array()) !== 0)
          context.world.fail(new Error("a snapshot is not the state at one index"));
        yield chunk;
        if (chunk.length > PADDING.length && count() > countBefore)
          context.cover("snapshots during calls");
      }
    }
    return {
      name: this.#consensus.name,
      createNode: (options, dependencies) => {
        const machine = dependencies.machine as StateMachine as Machine;
        const snapshot = (Object.getPrototypeOf(machine) as Machine).snapshot.bind(machine);
        machine.snapshot = () => compared(snapshot(), snapshot(), () => machine.state.count);
        return this.#consensus.createNode(options, dependencies);
      },
    };
  }
}

/** The replica behind a node. */
interface Machine extends StateMachine {
  readonly state: Journal;
  snapshot(): AsyncIterable<Uint8Array>;
}

function isAction(event: JournalEvent): boolean {
  return event.kind === "action";
}

function ignoreClusterError(error: unknown): undefined {
  if (!(error instanceof ReplicationError)) throw error;
}

export function clientsTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: [
      "unknown outcomes",
      "rejections",
      "batches of many calls",
      "nodes slower than a client's timeout",
      "timers run during faults",
      "cancelled timers",
      "gaps",
      "early reads",
      "snapshots during calls",
      "backups during calls",
      "timers in backups",
      "migrations",
      "stops of all nodes",
    ],
    clusterSizes: [3, 3, 3, 3, 3, 5],
    durationMs: DURATION_MS,
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "clock-jump", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new ClientsRun(context, consensus),
  });
}
