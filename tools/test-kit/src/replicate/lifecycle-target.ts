/**
 * Simulates `startMember` under an orchestrator that only ever passes `peers`. The cluster forms,
 * grows from three nodes to five, and has volumes replaced or left unmounted. In some runs the first
 * three nodes lose their volumes together, and an operator recovers one of the other two, or by
 * mistake both.
 */
import type { StateMachine } from "@quorate/replication";
import type { RecoverDependencies, RecoverOptions } from "@quorate/replication/driver";
import {
  type Consensus,
  type Member,
  type MemberOptions,
  startMember,
} from "@quorate/replication/member";
import { pause, pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { type Transport, TransportError } from "@quorate/transport";
import { skipPreallocation } from "../skip-preallocation.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { NodeWatch } from "./node-watch.ts";

interface Pod {
  readonly watch: NodeWatch;
  /** Undefined while the node is starting, or is not scheduled. */
  member?: Member<StateMachine & { length: number }>;
  /** Whether the node has started its log as an initial voter. */
  isInitialVoter?: () => boolean;
  /** For each survivor, the time since which the waiting node has had a clear link to it. */
  readonly reachableSinceMs: Map<string, number>;
  /** Whether a survivor has had enough time to reach the node while it was waiting. */
  isInformed?: boolean;
}

/** The time from the loss of all initial voters' volumes until a survivor has been recovered. */
interface Disaster {
  readonly clusterId: string | undefined;
  /** Nodes that the orchestrator does not start yet. */
  readonly held: Set<string>;
  /** Set once the operator has chosen the node to recover. */
  survivor?: string;
  isRecovered?: boolean;
  /** The other survivor, while it is recovered too. */
  rival?: string | undefined;
  /** While set, consensus messages without a cluster ID are lost, so the empty nodes stay empty. */
  isElectionStalled?: boolean;
}

type Recover = (options: RecoverOptions, dependencies: RecoverDependencies) => Promise<unknown>;
type MessageFilter = (message: Uint8Array) => boolean;

/** Carries the consensus messages of nodes without a cluster ID. */
const PLAIN_PROTOCOL = /^quorate\/[^/]+@[^/]+$/;
/** A frame of `ClusterGate` starts with its kind and the cluster ID. */
const FRAME_HEAD_BYTES = 9;
const CONSENSUS_FRAME = 0;
/** Snapshots take seconds, and the log can be retained for all of that time. */
const SLOW_SNAPSHOTS = {
  snapshotAfterBytes: 50,
  catchUpEntries: 0,
  catchUpBytes: 1_000_000,
  maxSnapshotBytesPerSecond: 100,
};
const INITIAL_SIZE = 3;
const MAX_START_DELAY_MS = 1_000;
/** Enough for a poll that times out and one that succeeds. */
const INFORMED_AFTER_MS = 3_000;
/** One of the empty nodes starts late, or the survivors cannot reach them, or neither. */
const DISASTER_COURSES = [
  "late-start",
  "late-start",
  "cut-off",
  "cut-off",
  "cut-off",
  "plain",
] as const;

class LifecycleRun implements SwarmRun<Pod> {
  readonly #context: SwarmContext<Pod>;
  readonly #consensus: Consensus;
  readonly #recover: Recover;
  readonly #announcesEra: MessageFilter | undefined;
  /** Whether `peers` grows with the cluster, or keeps naming the first nodes. */
  #peersGrow: boolean;
  #isDisasterDue: boolean;
  /** Whether the cluster has no ID until the disaster, like the data of an early release. */
  readonly #withholdsId: boolean;
  /**
   * Whether the initial voters' storage IDs are also kept from the later members. These then know
   * only each other, and cannot tell that the nodes of a second cluster were wiped.
   */
  readonly #withholdsStorageIds: boolean;
  /** Time for which a recovered node's announcements of its era to each peer are lost. */
  readonly #eraDelayMs: number;
  /** With a short log, nodes that join receive a snapshot. */
  readonly #log: NonNullable<MemberOptions["log"]>;
  #disaster: Disaster | undefined;
  #hasRecovered = false;
  /** The commands in the order in which the first node to reach each position applied them. */
  readonly #history: string[] = [];
  /** The directory that stands for each node's current volume. */
  #volumes = new Map<string, string>();
  #size = INITIAL_SIZE;
  #maxStartDelayMs = MAX_START_DELAY_MS;
  #lastId = 0;
  #isOperating = true;

  constructor(
    context: SwarmContext<Pod>,
    consensus: Consensus,
    recover: Recover,
    announcesEra?: MessageFilter,
  ) {
    this.#context = context;
    this.#consensus = consensus;
    this.#recover = recover;
    this.#announcesEra = announcesEra;
    this.#isDisasterDue = context.random.next() < 0.7;
    this.#withholdsId = this.#isDisasterDue && context.random.next() < 0.3;
    this.#withholdsStorageIds =
      this.#withholdsId && context.random.fork("known voter").next() < 0.5;
    this.#peersGrow = context.random.next() < (this.#isDisasterDue ? 0.1 : 0.6);
    this.#eraDelayMs = pick(context.random, [0, 500, 1_000]);
    this.#log = pick(context.random, [
      { snapshotAfterBytes: 2_000, catchUpEntries: 10 },
      { snapshotAfterBytes: 50, catchUpEntries: 0, catchUpBytes: 1 },
      SLOW_SNAPSHOTS,
    ]);
  }

  async boot(environment: NodeEnvironment): Promise<Pod> {
    skipPreallocation(environment.fileSystem);
    const pod: Pod = { watch: new NodeWatch(), reachableSinceMs: new Map() };
    this.#run(pod, environment).catch((error: unknown) => this.#failed(environment.name, error));
    return pod;
  }

  async startUsers(): Promise<void> {
    const context = this.#context;
    const { world, random } = context;
    for (; !context.core; await world.sleep(2_000 * random.next())) {
      const choice = random.next();
      const wantsGrowth = this.#size === INITIAL_SIZE && (choice < 0.1 || this.#isDisasterDue);
      if (wantsGrowth && (!this.#peersGrow || this.#isHealthy)) {
        this.#size = context.nodes.length;
        context.cover("scale-ups");
      } else if (choice < 0.7 && this.#isDisasterDue && this.#isHealthy) {
        if (this.#withholdsStorageIds && !this.#haveLaterMembersMet) continue;
        this.#isDisasterDue = false;
        await this.#loseInitialVoters();
      } else if (choice < 0.7 && this.#isHealthy) {
        this.#emptyVolumes([pick(random, this.#scheduled)]);
        context.cover("replaced volumes");
      } else if (this.#isHealthy) {
        await this.#unmountMajority();
      }
    }
    this.#isOperating = false;
  }

  check(): void {
    const { nodes, world } = this.#context;
    const hasEntries = (address: string): boolean =>
      nodes.some(
        ({ name, instance }) => addressOf(name) === address && instance?.watch.status?.().lastIndex,
      );
    for (const { state, instance } of nodes) {
      instance?.watch.checkForwarding(world.clock.now(), state === "running");
      if (this.#log === SLOW_SNAPSHOTS) instance?.watch.checkRetention(hasEntries);
    }
    const disaster = this.#disaster;
    if (!disaster || disaster.survivor) return;
    for (const node of this.#scheduled.slice(0, INITIAL_SIZE)) {
      const pod = node.instance;
      if (!pod?.member) continue;
      const { clusterId } = pod.member.log.status();
      if (clusterId !== undefined && clusterId === disaster.clusterId) {
        throw new Error(`${node.name} has the ID of a cluster that cannot have added it`);
      }
      if (!pod.isInitialVoter?.()) this.#trackSurvivors(node, pod);
      else if (pod.isInformed) {
        throw new Error(`${node.name} created a cluster although a member with data reached it`);
      }
    }
  }

  leader(): string | undefined {
    return this.#context
      .running()
      .find(({ instance }) => instance!.member?.log.status().role === "leader")?.name;
  }

  describe({ member }: Pod): string {
    return member
      ? `${JSON.stringify(member.log.status())} ${member.explain().join("; ")}`
      : "starting";
  }

  /** A part of the nodes need not be a majority of the voters, so only all of them must recover. */
  isSettled(core: readonly SimulatedNode<Pod>[]): boolean {
    if (core.length < this.#context.nodes.length) return true;
    const lengths = this.#scheduled.map(({ instance }) => instance?.member?.log.machine.length);
    return (
      !this.#isOperating &&
      this.#isHealthy &&
      lengths.every((length) => length === this.#history.length)
    );
  }

  checkEnd(): void {}

  get #scheduled(): readonly SimulatedNode<Pod>[] {
    return this.#context.nodes.slice(0, this.#size);
  }

  get #isHealthy(): boolean {
    return this.#scheduled.every(
      ({ state, instance }) => state === "running" && instance!.member?.health().isCaughtUp,
    );
  }

  /** A member that knows neither a cluster ID nor a peer's storage ID accepts any removal. */
  get #haveLaterMembersMet(): boolean {
    const later = this.#scheduled.slice(INITIAL_SIZE);
    return later.every(({ instance }) =>
      later.every(({ name }) => instance!.member!.log.storageIdOf?.(addressOf(name))),
    );
  }

  /**
   * All nodes but one start without their volumes, which return later. That one is either cut off,
   * or is the leader and receives requests to join that it cannot commit.
   */
  async #unmountMajority(): Promise<void> {
    const { world, random } = this.#context;
    const candidates = this.#scheduled.slice(0, INITIAL_SIZE);
    const sparesLeader = !this.#isDisasterDue && !this.#hasRecovered && random.next() < 0.7;
    const leader = candidates.find(({ name }) => sparesLeader && name === this.leader());
    const survivor = leader ?? pick(random, candidates);
    const others = this.#scheduled.filter((node) => node !== survivor);
    const original = new Map(this.#volumes);
    if (!leader) for (const { name } of others) world.network.clog(survivor.name, name, 6_000);
    // The requests must arrive before the leader steps down, and be pending when it is re-elected.
    if (leader) this.#maxStartDelayMs = 50;
    this.#emptyVolumes(others);
    await world.sleep(leader ? pick(random, [2_000, 4_000, 8_000]) : 8_000);
    this.#maxStartDelayMs = MAX_START_DELAY_MS;
    this.#volumes = original;
    this.#restart(others);
    this.#context.cover("unmounted majorities");
  }

  /** The first three nodes lose their volumes. Later, an operator recovers one of the others. */
  async #loseInitialVoters(): Promise<void> {
    const { world, random } = this.#context;
    const lost = this.#scheduled.slice(0, INITIAL_SIZE);
    const survivors = this.#scheduled.slice(INITIAL_SIZE);
    const { clusterId } = survivors[0]!.instance!.member!.log.status();
    const applied = survivors.map(({ instance }) => instance!.member!.log.machine.length);
    const disaster: Disaster = { clusterId, held: new Set() };
    this.#disaster = disaster;
    const course = clusterId === undefined ? "cut-off" : pick(random, DISASTER_COURSES);
    if (course === "late-start") disaster.held.add(pick(random, lost).name);
    this.#emptyVolumes(lost);
    if (course === "late-start") await world.sleep(INFORMED_AFTER_MS + 2_000);
    else if (course === "cut-off") await this.#cutOffUntilCreated(survivors, lost);
    disaster.held.clear();
    await world.sleep(4_000);
    const hasSecondCluster = lost.some(({ instance }) => instance?.isInitialVoter?.());
    this.#context.cover(hasSecondCluster ? "second clusters" : "lost majorities that wait");
    if (hasSecondCluster && clusterId === undefined)
      this.#context.cover("second clusters before the first has an ID");

    // Nodes that are waiting for a survivor need no help. The others get new volumes and `peers`.
    const survivor = pick(random, survivors);
    disaster.survivor = survivor.name;
    // A recovery commits the rest of its log, where a later leader may have had other commands.
    this.#history.length = applied[survivors.indexOf(survivor)]!;
    this.#peersGrow = true;
    if (random.next() < 0.5) await this.#recoverBoth(survivors, lost);
    const isWaiting = !hasSecondCluster && lost.every(({ instance }) => instance?.isInformed);
    this.#emptyVolumes(
      this.#scheduled.filter((node) => {
        return node !== survivor && !(isWaiting && lost.includes(node));
      }),
    );
    this.#restart([survivor]);
    while (!disaster.isRecovered || !survivor.instance?.member?.health().isCaughtUp) {
      await world.sleep(100);
    }
    // Commands that only the lost nodes had are no longer part of the history.
    this.#history.length = survivor.instance.member.log.machine.length;
    this.#disaster = undefined;
    this.#hasRecovered = true;
    this.#context.cover("recoveries");
  }

  /** The operator notices the mistake only when both survivors report it. */
  async #recoverBoth(
    survivors: readonly SimulatedNode<Pod>[],
    lost: readonly SimulatedNode<Pod>[],
  ): Promise<void> {
    const disaster = this.#disaster!;
    disaster.rival = survivors.find(({ name }) => name !== disaster.survivor)!.name;
    for (const { name } of lost) disaster.held.add(name);
    this.#restart(this.#scheduled);
    const reports = ({ instance }: SimulatedNode<Pod>): boolean =>
      /separate recoveries/.test(instance?.member?.explain().join() ?? "");
    while (!survivors.every(reports)) await this.#context.world.sleep(100);
    disaster.rival = undefined;
    disaster.held.clear();
    this.#context.cover("rival recoveries");
  }

  /** Heals the links at about the time of the empty nodes' first election, or after five seconds. */
  async #cutOffUntilCreated(
    survivors: readonly SimulatedNode<Pod>[],
    lost: readonly SimulatedNode<Pod>[],
  ): Promise<void> {
    const { world, random } = this.#context;
    const links = survivors.flatMap((from) => lost.map((to) => [from.name, to.name] as const));
    world.network.partition(links);
    const disaster = this.#disaster!;
    disaster.isElectionStalled = disaster.clusterId !== undefined && random.next() < 0.6;
    const deadlineMs = world.clock.now() + 5_000;
    const isCreated = (): boolean => lost.every(({ instance }) => instance?.isInitialVoter?.());
    while (!isCreated() && world.clock.now() < deadlineMs) await world.sleep(20);
    await world.sleep(1_000 * random.next() ** 3);
    for (const link of links) world.network.unblock(...link);
    if (disaster.isElectionStalled) await world.sleep(2_000);
    disaster.isElectionStalled = false;
  }

  #trackSurvivors(node: SimulatedNode<Pod>, pod: Pod): void {
    const { network, clock } = this.#context.world;
    for (const { name, state, instance } of this.#scheduled.slice(INITIAL_SIZE)) {
      const isUp = state === "running" && node.state === "running" && instance?.member;
      if (isUp && network.isClear(name, node.name) && network.isClear(node.name, name)) {
        const sinceMs = pod.reachableSinceMs.get(name) ?? clock.now();
        pod.reachableSinceMs.set(name, sinceMs);
        pod.isInformed ||= clock.now() - sinceMs >= INFORMED_AFTER_MS;
      } else pod.reachableSinceMs.delete(name);
    }
  }

  /** Fails the run, unless the error is one that the documentation announces. */
  #failed(name: string, error: unknown): void {
    const { world, swarm, nodes } = this.#context;
    const isSurvivor = this.#disaster && swarm.names.indexOf(name) >= INITIAL_SIZE;
    const isOutvoted = isSurvivor && /Either they lost their data/.test(String(error));
    if (isOutvoted && !this.#disaster?.isRecovered) return;
    // The operator has changed `peers`, and some empty nodes still run with the old list.
    const hasNewPeers = this.#disaster?.survivor !== undefined || this.#hasRecovered;
    if (!hasNewPeers || !/Give all nodes the same peers/.test(String(error)))
      return world.fail(error);
    const { instance } = nodes.find((node) => node.name === name)!;
    this.#context.replace(name, (pod) => pod === instance);
  }

  get #isIdWithheld(): boolean {
    return this.#withholdsId && this.#isDisasterDue && !this.#context.core;
  }

  #losingMessages(name: string, transport: Transport): Transport {
    const { clock } = this.#context.world;
    const firstSentMs = new Map<string, number>();
    const isRecovered = this.#disaster?.survivor === name;
    const isLost = (to: string, protocol: string, frame: Uint8Array): boolean => {
      if (this.#context.core) return false;
      if (PLAIN_PROTOCOL.test(protocol)) return this.#disaster?.isElectionStalled ?? false;
      if (!protocol.endsWith("/cluster")) return false;
      if (!isRecovered || frame[0] !== CONSENSUS_FRAME) return false;
      if (!this.#announcesEra?.(frame.subarray(FRAME_HEAD_BYTES))) return false;
      if (!firstSentMs.has(to)) firstSentMs.set(to, clock.now());
      return clock.now() - firstSentMs.get(to)! < this.#eraDelayMs;
    };
    return {
      ...transport,
      send: (to, protocol, frame, ...rest) =>
        isLost(to, protocol, frame) || transport.send(to, protocol, frame, ...rest),
      request: (to, protocol, ...rest) =>
        protocol.endsWith("/birth") && this.#isStorageIdLost(transport.nodeId, to)
          ? Promise.reject(new TransportError("unreachable", "the storage ID is withheld"))
          : transport.request(to, protocol, ...rest),
    };
  }

  #isStorageIdLost(from: string, to: string): boolean {
    const { core, swarm } = this.#context;
    if (core || !this.#isDisasterDue || !this.#withholdsStorageIds) return false;
    const initial = swarm.names.slice(0, INITIAL_SIZE).map(addressOf);
    return initial.includes(from) && !initial.includes(to);
  }

  #mayStart(name: string): boolean {
    return this.#scheduled.some((node) => node.name === name) && !this.#disaster?.held.has(name);
  }

  #emptyVolumes(nodes: readonly SimulatedNode<Pod>[]): void {
    for (const { name } of nodes) this.#volumes.set(name, `/data-${++this.#lastId}`);
    this.#restart(nodes);
  }

  #restart(nodes: readonly SimulatedNode<Pod>[]): void {
    for (const node of nodes.filter(({ state }) => state !== "down")) {
      node.kill();
      this.#context.nemesis.boot(node);
    }
  }

  async #run(
    pod: Pod,
    { name, clock, random, fileSystem, transport }: NodeEnvironment,
  ): Promise<void> {
    const { swarm } = this.#context;
    do await pause(clock, this.#maxStartDelayMs * random.next());
    while (!this.#mayStart(name));
    const directory = this.#volumes.get(name) ?? "/data";
    const disaster = this.#disaster;
    const isRival = disaster?.rival === name;
    if (isRival || (disaster?.survivor === name && !disaster.isRecovered)) {
      await this.#recover({ directory, nodeId: addressOf(name) }, { fileSystem, random });
      disaster.isRecovered ||= !isRival;
    }
    const member = await startMember(
      {
        directory,
        listen: addressOf(name),
        peers: swarm.names.slice(0, this.#peersGrow ? this.#size : INITIAL_SIZE).map(addressOf),
        log: this.#log,
      },
      {
        consensus: observed(this.#consensus, pod, () => this.#isIdWithheld),
        machine: checkedMachine(isRival ? [] : this.#history),
        clock,
        random,
        fileSystem,
        createTransport: () =>
          pod.watch.observe(this.#losingMessages(name, withAddresses(transport))),
      },
    );
    member.onError((error) => this.#failed(name, error));
    pod.member = member;
    for (; !this.#context.core; await pause(clock, 500 * random.next())) {
      if (this.#disaster) continue; // A second cluster would have a history of its own.
      const outcome = await member.log.propose(Buffer.from(String(++this.#lastId)), {
        forward: true,
      });
      pod.watch.proposalEnded();
      if (outcome.kind === "committed") this.#context.operations++;
    }
  }
}

/** Lets `pod` report its status, and whether its node has started as an initial voter. */
function observed(consensus: Consensus, pod: Pod, withholdsId: () => boolean): Consensus {
  return {
    name: consensus.name,
    createNode(options, dependencies) {
      const node = consensus.createNode(options, dependencies);
      node.withholdsClusterId = withholdsId;
      pod.isInitialVoter = () => !options.joined && node.status().role !== "stopped";
      pod.watch.status = () => node.status();
      return node;
    },
  };
}

/** Fails if it applies another command at a position than any other machine did. */
function checkedMachine(history: string[]): StateMachine & { length: number } {
  return {
    length: 0,
    apply(entries) {
      return entries.map(({ command }) => {
        const id = Buffer.from(command).toString();
        const first = (history[this.length++] ??= id);
        if (first !== id) throw new Error(`a second history has ${id} in place of ${first}`);
        return new Uint8Array();
      });
    },
    async *snapshot() {
      yield Buffer.from(String(this.length));
    },
    async restore(chunks) {
      let digits = "";
      for await (const chunk of chunks) digits += Buffer.from(chunk).toString();
      this.length = Number(digits);
    },
  };
}

/**
 * @param announcesEra Selects the consensus messages that reveal a recovery to an empty node. Some
 * runs lose the first of them, so that a snapshot arrives earlier.
 */
export function lifecycleTarget(
  name: string,
  consensus: Consensus,
  recover: Recover,
  announcesEra?: MessageFilter,
): SimulationTarget {
  return swarmTarget<Pod>({
    name,
    clusterSizes: [5],
    coverage: [
      "scale-ups",
      "replaced volumes",
      "unmounted majorities",
      "lost majorities that wait",
      "second clusters",
      "second clusters before the first has an ID",
      "recoveries",
      "rival recoveries",
    ],
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "disconnect", "leader-cut-off"],
    begin: (context) => new LifecycleRun(context, consensus, recover, announcesEra),
  });
}
