/**
 * Simulates the topics of `replicate()`. Nodes and clients subscribe and unsubscribe while calls and
 * timers emit events. Depending on the seed, a migration is rolled out, actions are random,
 * events fill pages and overflow the history, and clients lose replies.
 */
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import { connect, type Replicated } from "@quorate/replication/replicate";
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
import type { Transport } from "@quorate/transport";
import { skipPreallocation } from "../skip-preallocation.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { nodesInReach } from "./nodes-in-reach.ts";
import {
  PostIndices,
  ROOMS,
  type Rooms,
  roomsWith,
  type RoomTopics,
  Subscriber,
  UNFOLLOWED,
} from "./rooms.ts";
import { withWallTime } from "./with-wall-time.ts";

interface Instance {
  readonly node: Replicated<Rooms["state"], Rooms["actions"]>;
  readonly version: number;
  readonly subscribers: Set<Subscriber>;
}

const CLIENTS = ["c1", "c2"];
const DURATION_MS = 8_000;
/** Time after which the nodes outside the core are healed too. */
const CORE_ALONE_MS = 5_000;

class TopicsRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  readonly #migrates: boolean;
  readonly #noiseRate: number;
  readonly #extra: "none" | "padding" | "bulk";
  readonly #indices = new PostIndices();
  readonly #everSubscribed: Subscriber[] = [];
  readonly #ofClients = new Set<Subscriber>();
  #version = 1;
  #lastId = 0;
  #finishedClients = 0;
  #healedAtMs: number | undefined;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    const { random } = context;
    this.#context = context;
    this.#consensus = consensus;
    this.#migrates = random.next() < 0.4;
    this.#noiseRate = pick(random, [0, 0.03, 0.5]);
    this.#extra = pick(random, ["none", "padding", "bulk"] as const);
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, clock, random, fileSystem, transport } = environment;
    const { world, swarm } = this.#context;
    const version = this.#version;
    skipPreallocation(fileSystem);
    const rooms = roomsWith(() => (random.next() < this.#noiseRate ? ` on ${name}` : ""));
    const node = await replicateWith(
      this.#consensus,
      {
        ...rooms,
        version,
        directory: "/data",
        listen: addressOf(name),
        peers: swarm.names.map(addressOf),
        log: { snapshotAfterBytes: pick(random, [2_000, 1e6]), catchUpEntries: 5 },
        timeoutMs: 4_000,
        serveClients: true,
      },
      {
        clock: withWallTime(clock, () => world.clock.now()),
        random,
        fileSystem,
        createTransport: () => withAddresses(transport),
      },
    );
    node.onError((error) => world.fail(error));
    const subscribers = new Set<Subscriber>();
    this.#churn(node, subscribers, environment).catch((error: unknown) => world.fail(error));
    return { node, version, subscribers };
  }

  /** Starts the clients, and then cuts off replies to them and deploys. */
  async startUsers(): Promise<never> {
    const { world, random, swarm } = this.#context;
    for (const name of CLIENTS) {
      const use = (environment: NodeEnvironment): void =>
        void this.#use(environment).catch((error: unknown) => world.fail(error));
      void world.node(name, use).start();
    }
    const deployAtMs = world.clock.now() + DURATION_MS * (0.3 + 0.5 * random.next());
    const cutRate = pick(random, [0, 0.1, 0.4]);
    for (;;) {
      await world.sleep(500);
      const isCalm = this.#context.core !== undefined;
      if (!isCalm && random.next() < cutRate) {
        const link = [pick(random, swarm.names), pick(random, CLIENTS)] as const;
        world.network.block(...link);
        world.clock.setTimer(3_000 * random.next(), () => world.network.unblock(...link));
      }
      if (this.#migrates && world.clock.now() >= deployAtMs) this.#version = 2;
      const running = this.#context.running();
      const old = running.find(({ instance }) => instance!.version < this.#version);
      if (old) this.#context.replace(old.name, ({ version }) => version === 1);
    }
  }

  check(): void {}

  leader(): string | undefined {
    return this.#context.running().find(({ instance }) => instance!.node.status().isLeader)?.name;
  }

  describe({ node }: Instance): string {
    return `${JSON.stringify(node.status())} ${node.explain().join("; ")}`;
  }

  /** Whether the clients have finished, no timer is pending, and every subscriber is up to date. */
  isSettled(core: readonly SimulatedNode<Instance>[]): boolean {
    const { world, nemesis, nodes } = this.#context;
    if (this.#healedAtMs === undefined)
      world.network.calm([...CLIENTS, ...core.map(({ name }) => name)]);
    this.#healedAtMs ??= world.clock.now();
    // A client may stay with a node outside the core, whose state lags.
    if (world.clock.now() - this.#healedAtMs >= CORE_ALONE_MS) {
      world.network.heal();
      nemesis.heal(nodes);
    }
    const instances = this.#inReach(core);
    const isIdle = (one: Instance | undefined): one is Instance =>
      one?.version === (this.#migrates ? 2 : 1) &&
      one.node.status().isReady &&
      one.node.metrics().timers === 0;
    if (this.#finishedClients < CLIENTS.length || !instances.every(isIdle)) return false;
    const states = instances.map(({ node }) => node.readLocal(({ rooms }) => rooms));
    if (new Set(states.map((rooms) => JSON.stringify([...rooms]))).size > 1) return false;
    const live = [this.#ofClients, ...instances.map(({ subscribers }) => subscribers)];
    return live.every((all) =>
      [...all].every((one) => one.hasAll(states[0]!.get(one.room)!.length)),
    );
  }

  async checkEnd(core: readonly SimulatedNode<Instance>[]): Promise<void> {
    const { node } = this.#inReach(core)[0]!;
    const rooms = await node.read((state) => state.rooms, { timeoutMs: 60_000 });
    for (const subscriber of this.#everSubscribed) {
      subscriber.check(rooms.get(subscriber.room));
      this.#context.cover("later gaps", Math.max(0, subscriber.gaps - 1));
    }
    this.#context.cover("migrations", this.#version - 1);
  }

  #inReach(core: readonly SimulatedNode<Instance>[]): (Instance | undefined)[] {
    return nodesInReach(this.#context, core, this.leader()).map(({ instance }) => instance);
  }

  /** Changes the subscriptions until the faults end, also from inside their listeners. */
  async #churn(
    source: RoomTopics,
    live: Set<Subscriber>,
    { clock, random }: NodeEnvironment,
  ): Promise<void> {
    const context = this.#context;
    const own: Subscriber[] = [];
    const updated = (error?: unknown): void => {
      if (error) context.world.fail(error);
      else if (!context.core && random.next() < 0.03) change();
    };
    const change = (): void => {
      if (own.length >= pick(random, [1, 3, 6])) {
        const [ended] = own.splice(Math.floor(own.length * random.next()), 1);
        ended!.unsubscribe();
        live.delete(ended!);
        if (random.next() < 0.5) return;
      }
      const hasQuery = random.next() < 0.7;
      const added = new Subscriber(source, pick(random, ROOMS), hasQuery, this.#indices, updated);
      for (const list of [own, this.#everSubscribed]) list.push(added);
      live.add(added);
      context.cover("subscriptions");
    };
    const maxPauseMs = pick(random, [100, 1_000, 5_000]);
    do {
      change();
      await pause(clock, pick(random, [0, 5, maxPauseMs]) * random.next());
    } while (!context.core);
  }

  async #use(environment: NodeEnvironment): Promise<void> {
    const { clock, random, transport } = environment;
    const context = this.#context;
    const addressed = withAddresses(transport);
    // A failed `connect()` stops its transport, which this client needs for the next attempt.
    const createTransport = (): Transport => ({
      ...addressed,
      async request(...request) {
        const reply = await addressed.request(...request);
        if (Buffer.from(reply).includes(UNFOLLOWED))
          context.world.fail(new Error("an event of another topic has reached a client"));
        // Replies overtake each other, and events pile up meanwhile.
        if (!context.core && random.next() < 0.2) await pause(clock, 500 * random.next());
        return reply;
      },
      start: async () => {},
      stop: async () => {},
    });
    await transport.start();
    const options = { nodes: context.swarm.names.map(addressOf), timeoutMs: 4_000 };
    const attempt = () =>
      connect<Rooms>(options, { clock, random, createTransport }).catch(ignoreExpectedError);
    let client = await attempt();
    while (!client) client = await attempt();
    const { actions } = client;
    const churning = this.#churn(client, this.#ofClients, environment);
    const pending: Promise<unknown>[] = [churning];
    while (!context.core) {
      await pause(clock, pick(random, [0, 50, 300]) * random.next());
      const rooms = Array.from({ length: pick(random, [1, 1, 3]) }, () => pick(random, ROOMS));
      const extra = pick(random, ["none", "none", "error", this.#extra] as const);
      const id = ++this.#lastId;
      const call =
        random.next() < 0.15 ? actions.postLater(rooms, id) : actions.post(rooms, id, extra);
      pending.push(call.then(() => context.operations++, ignoreExpectedError));
    }
    await Promise.all(pending);
    // Every subscription must still get events.
    while (!(await actions.post(ROOMS, 0, "none").then(() => true, ignoreExpectedError)))
      await pause(clock, 100);
    this.#finishedClients++;
  }
}

function ignoreExpectedError(error: unknown): undefined {
  if (!(error instanceof ReplicationError) && (error as Error).name !== "RangeError") throw error;
}

export function topicsTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: ["subscriptions", "later gaps", "migrations"],
    clusterSizes: [3, 3, 3, 5],
    durationMs: DURATION_MS,
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new TopicsRun(context, consensus),
  });
}
