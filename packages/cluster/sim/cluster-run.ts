/**
 * Simulates a cluster on several machines, with the real nodes and the part of two gateways that
 * looks after them. An operator wipes and corrupts disks, stops nodes, changes the members and adds
 * a store.
 */
import { pause, pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { ClusterError } from "../src/cluster-error.ts";
import { COORDINATION } from "../src/nodes/coordination.ts";
import { createDefaultLog, type Replication } from "../src/nodes/create-shard.ts";
import { KnownNodes } from "../src/nodes/known-nodes.ts";
import { joinThrough } from "../src/nodes/machines/joined-nodes.ts";
import { MachineNode } from "../src/nodes/machines/machine-node.ts";
import type { Members } from "../src/nodes/machines/member-list.ts";
import { RemoteCluster } from "../src/nodes/machines/remote-cluster.ts";
import { fetchStanding, type ShardNode } from "../src/nodes/node-votes.ts";
import { toleratedLosses, type WantedChange } from "../src/nodes/plan-change.ts";
import { CONFIG } from "../src/nodes/shared-config.ts";
import { STOP_TIMEOUT_MS } from "../src/supervisor/supervised-program.ts";
import { checkHealth, requireHealthy } from "./health-check.ts";
import { ADDRESS, DATA, ownProcess, simulatedTransport } from "./simulated-process.ts";
import { Volume } from "./volume.ts";
import { Workload } from "./workload.ts";

interface Process {
  /** A node's logs, by name. */
  readonly logs: Map<string, ShardNode>;
  /** Set once a node has started. */
  node?: MachineNode<object>;
  /** Set once a gateway has found the cluster. */
  cluster?: RemoteCluster;
  /** True while the operator waits for a command that this gateway runs. */
  isBusy?: boolean;
}

/** Sequences that random steps rarely produce. Some runs start with one, on three nodes. */
const OPENINGS = [
  "restarts after all known nodes have left",
  "restarts of an empty replica after an initial voter has left",
  "cancelled replacements of a dead node",
  "cancelled joins of a leader",
  "replacements that wait for the new machine",
] as const;
export type Opening = (typeof OPENINGS)[number];

const SHARD = "shard";
const ADDED_STORE = "added";
const GATEWAYS = 2;
const MIN_NODES = 3;
const MAX_NODES = 5;
const OPERATOR_INTERVAL_MS = 1_500;
const STOP_INTERVAL_MS = 6_000;
/** Longer than `checkHealth` tolerates a wrong diagnosis. */
const OUTAGE_MS = 13_000;

class ClusterRun implements SwarmRun<Process> {
  readonly #context: SwarmContext<Process>;
  readonly #replication: Replication;
  readonly #workload: Workload;
  readonly #gateways: readonly string[];
  readonly #founders: readonly string[];
  /** Machines that have not been asked to join yet. */
  readonly #spares: string[];
  readonly #volumes = new Map<string, Volume>();
  /** The nodes in the cluster file of each machine that has been set up. */
  readonly #files = new Map<string, readonly string[]>();
  /** The nodes that the operator has damaged, until they vote everywhere again. */
  readonly #damaged = new Set<string>();
  readonly #opening: Opening | undefined;
  /** Whether the operator takes random steps after the opening. */
  readonly #disturbs: boolean;
  /** A node that receives no messages of the added store. */
  #unreached: string | undefined;
  /** A joining node that receives no messages of the last log, so that its join cannot finish. */
  #stuck: string | undefined;
  /** The nodes whose machines are switched off. */
  readonly #off = new Set<string>();
  /** A node that starts with the first cluster file. */
  #outdated: string | undefined;
  #members: Members;
  #wanted: WantedChange | undefined;
  #laterShards: readonly string[] = [];
  #isSettled = false;

  constructor(
    context: SwarmContext<Process>,
    replications: readonly Replication[],
    opening?: Opening,
  ) {
    const { swarm, random } = context;
    this.#context = context;
    this.#replication = pick(random, replications);
    this.#workload = new Workload(context);
    this.#gateways = swarm.names.slice(-GATEWAYS);
    this.#spares = swarm.names.slice(0, -GATEWAYS);
    this.#opening = opening ?? (random.next() < 0.5 ? pick(random, OPENINGS) : undefined);
    this.#disturbs = opening === undefined;
    const size = this.#opening ? MIN_NODES : pick(random, [MIN_NODES, 4, MAX_NODES]);
    this.#founders = this.#spares.splice(0, size);
    this.#members = { nodeIds: this.#founders, formerIds: [], addresses: {} };
    for (const name of this.#founders) this.#files.set(name, this.#founders);
    for (const name of swarm.names) this.#volumes.set(name, new Volume(`${DATA}/${name}`));
  }

  async boot(environment: NodeEnvironment): Promise<Process> {
    const process: Process = { logs: new Map() };
    const running = this.#gateways.includes(environment.name)
      ? this.#runGateway(process, environment)
      : this.#runNode(process, environment);
    running.catch((error: unknown) => this.#context.world.fail(error));
    return process;
  }

  async startUsers(): Promise<void> {
    const { world, random, nemesis, nodes } = this.#context;
    if (this.#disturbs) void this.#stopNodes().catch((error: unknown) => world.fail(error));
    if (this.#opening) await this.#open(this.#opening);
    for (; !this.#context.core; await world.sleep(2 * OPERATOR_INTERVAL_MS * random.next())) {
      const whole = await this.#wholeMembers();
      if (this.#disturbs && !this.#context.core) this.#disturb(whole);
      this.#runCommands();
    }
    // A part of the machines need not include a majority of the voters, so all of them recover.
    world.network.heal();
    nemesis.heal(nodes);
    for (; !this.#isSettled; await world.sleep(OPERATOR_INTERVAL_MS)) {
      const whole = await this.#wholeMembers();
      this.#runCommands();
      this.#isSettled =
        !this.#wanted &&
        !this.#members.change &&
        this.#laterShards.every((name) => this.#logNames.includes(name)) &&
        whole.length === this.#members.nodeIds.length &&
        this.#logsAgree();
    }
  }

  /** A node that has lost a log has no vote in it until it has received entries. */
  check(): void {
    for (const id of this.#damaged) {
      for (const name of [SHARD, COORDINATION]) {
        const status = this.#node(id).instance?.logs.get(name)?.status();
        if (!status || status.role === "stopped" || !status.isVoter || status.lastIndex > 0)
          continue;
        throw new Error(`${id} counts itself as a voter of ${name}, although its log is empty`);
      }
    }
  }

  leader(): string | undefined {
    const leads = ({ instance }: SimulatedNode<Process>): boolean =>
      instance!.logs.get(SHARD)?.status().role === "leader";
    return this.#context.running().find(leads)?.name;
  }

  describe({ logs, cluster }: Process): string {
    if (cluster) {
      const { directory, processes } = cluster.processes;
      const nodes = processes.map(({ id, downReason = "up" }) => `${id}: ${downReason}`);
      const { pending } = cluster.members;
      return JSON.stringify({ replication: this.#replication, directory, nodes, pending });
    }
    const lines = [...logs].map(([name, log]) => {
      const { role, term, leader, isVoter, voters, appliedIndex } = log.status();
      const status = { role, term, leader, isVoter, voters, appliedIndex };
      return `\n  ${name} ${JSON.stringify(status)} ${log.explain().join("; ")}`;
    });
    return lines.join("");
  }

  isSettled(): boolean {
    return this.#isSettled;
  }

  async checkEnd(): Promise<void> {
    const cluster = this.#runningGateways()[0]!.cluster!;
    await requireHealthy(this.#context, cluster);
    await this.#workload.check(cluster);
  }

  get #logNames(): readonly string[] {
    return [SHARD, COORDINATION, ...Object.keys(this.#members.addedStores ?? {})];
  }

  #node(name: string): SimulatedNode<Process> {
    return this.#context.nodes.find((node) => node.name === name)!;
  }

  #runningGateways(): readonly Process[] {
    return this.#context.running().flatMap(({ instance }) => (instance!.cluster ? instance! : []));
  }

  /** Returns the members that vote in every part and have received its data. */
  async #wholeMembers(): Promise<readonly string[]> {
    const { world, random } = this.#context;
    const gateways = this.#runningGateways();
    if (gateways.length === 0) return [];
    const { transport } = pick(random, gateways).cluster!.known;
    const acceptors = new Set<string>();
    for (const id of this.#members.nodeIds) {
      fetchStanding(transport, id, CONFIG).then(
        ({ votes }) => votes && acceptors.add(id),
        () => {},
      );
    }
    // The requests never settle if the gateway is killed.
    await world.sleep(200);
    // The register tolerates no further loss until it has left its joint configuration.
    const views = [this.#members, ...gateways.map(({ cluster }) => cluster!.processes.directory)];
    const whole = this.#members.nodeIds.filter(
      (id) =>
        views.every(({ change }) => change?.repairs !== id) &&
        acceptors.has(id) &&
        this.#logNames.every((name) => {
          const status = this.#node(id).instance?.logs.get(name)?.status();
          return status?.isVoter && status.leader !== undefined && status.appliedIndex > 0;
        }),
    );
    for (const id of this.#damaged) {
      if (whole.includes(id)) this.#context.cover("recovered nodes");
      if (whole.includes(id) || this.#members.formerIds.includes(id)) this.#damaged.delete(id);
    }
    return whole;
  }

  /** Whether all members have applied the same entries, and have exactly the members as voters. */
  #logsAgree(): boolean {
    const { nodeIds } = this.#members;
    return this.#logNames.every((name) => {
      const logs = nodeIds.map((id) => this.#node(id).instance!.logs.get(name)!);
      return logs.every(
        (log) =>
          log.machine.hash() === logs[0]!.machine.hash() &&
          log.status().voters.toSorted().join() === nodeIds.toSorted().join(),
      );
    });
  }

  async #open(opening: Opening): Promise<void> {
    if (!(await this.#operateUntil((whole) => whole.length === MIN_NODES))) return;
    const isComplete = await {
      "restarts after all known nodes have left": () => this.#restartWithOutdatedFile(),
      "restarts of an empty replica after an initial voter has left": () =>
        this.#restartEmptyReplica(),
      "cancelled replacements of a dead node": () => this.#cancelReplacement(),
      "cancelled joins of a leader": () => this.#cancelJoinOfLeader(),
      "replacements that wait for the new machine": () => this.#replaceSlowly(),
    }[opening]();
    this.#outdated = this.#unreached = this.#stuck = undefined;
    if (isComplete) this.#context.cover(opening);
  }

  /** The node must learn of a new store, although it is the only member left in its file. */
  async #restartWithOutdatedFile(): Promise<boolean> {
    const [id, ...others] = this.#founders as [string, ...string[]];
    for (const other of others) if (!(await this.#replace(other))) return false;
    this.#outdated = id;
    this.#restart(id);
    this.#addStore();
    return this.#operateUntil((whole) => whole.includes(id) && this.#hasAddedStore(id));
  }

  /** The node must vote in a new store, although not all of its initial voters can confirm it. */
  async #restartEmptyReplica(): Promise<boolean> {
    const [id, other] = this.#founders as [string, string];
    this.#unreached = id;
    this.#addStore();
    if (!(await this.#operateUntil(() => this.#hasAddedStore(id)))) return false;
    if (!(await this.#replace(other))) return false;
    this.#restart(id);
    return true;
  }

  /** The join is cancelled after it has taken the dead node's vote in one log. */
  async #cancelReplacement(): Promise<boolean> {
    const [dead, other] = this.#founders as [string, string];
    const newNode = this.#setUpSpare();
    this.#off.add(dead);
    this.#stuck = newNode.id;
    this.#restart(dead);
    this.#wanted = { joins: true, newNode, leaves: dead };
    const hasLostVote = (): boolean =>
      this.#node(other).instance?.logs.get(SHARD)?.status().voters.includes(dead) === false;
    if (!(await this.#operateUntil(hasLostVote)) || !this.#wanted) return false;
    await this.#cancelJoin(newNode.id);
    await this.#replace(dead);
    return true;
  }

  /** The join is cancelled while the new node leads one log, so only that node can end it. */
  async #cancelJoinOfLeader(): Promise<boolean> {
    const newNode = this.#setUpSpare();
    this.#stuck = newNode.id;
    this.#wanted = { joins: true, newNode };
    const transferOrFinish = (): boolean => {
      const leader = this.leader();
      if (leader === undefined || leader === newNode.id) return leader === newNode.id;
      const log = this.#node(leader).instance!.logs.get(SHARD)!;
      log.transferLeadership(newNode.id).catch(() => {}); // It may have no vote yet.
      return false;
    };
    // Faults would soon give the log another leader, so half of the runs wait for their end.
    if (this.#context.random.next() < 0.5) await this.#operateUntil(() => false);
    await this.#insistUntil(() => !this.#wanted || transferOrFinish());
    if (!this.#wanted) return false;
    await this.#cancelJoin(newNode.id);
    return true;
  }

  /** While the new machine is off, the other members are a majority until a second one fails. */
  async #replaceSlowly(): Promise<boolean> {
    const [dead, other] = this.#founders as [string, string];
    const { world } = this.#context;
    const newNode = this.#setUpSpare();
    this.#off.add(dead).add(newNode.id);
    this.#restart(dead);
    this.#wanted = { joins: true, newNode, leaves: dead };
    const isRecorded = await this.#operateUntil(() => this.#members.change !== undefined);
    if (isRecorded) {
      await world.sleep(OUTAGE_MS);
      this.#off.add(other);
      this.#restart(other);
      await world.sleep(OUTAGE_MS);
    }
    for (const id of [other, newNode.id]) this.#off.delete(id);
    return isRecorded;
  }

  /** Whether at least half of the members are off, and no joining node can have replaced one. */
  #isMajorityOff(): boolean {
    const { nodeIds, change } = this.#members;
    const isOff = (id: string): boolean => this.#off.has(id) || !this.#node(id).instance;
    if (change && !this.#off.has(change.joins ?? "")) return false;
    return 2 * nodeIds.filter(isOff).length >= nodeIds.length;
  }

  #cancelJoin(id: string): Promise<void> {
    this.#wanted = { joins: false, leaves: id };
    for (const name of this.#gateways) this.#restart(name);
    return this.#insistUntil(() => !this.#wanted);
  }

  /** Like `#operateUntil`, but heals all faults and continues when their period ends. */
  async #insistUntil(isDone: () => boolean): Promise<void> {
    if (await this.#operateUntil(isDone)) return;
    const { world, nemesis, nodes } = this.#context;
    world.network.heal();
    nemesis.heal(nodes);
    for (; !isDone(); await world.sleep(OPERATOR_INTERVAL_MS)) this.#runCommands();
  }

  #hasAddedStore(id: string): boolean {
    return this.#node(id).instance?.logs.has(ADDED_STORE) ?? false;
  }

  /** Resolves to whether the node was replaced before the fault period ended. */
  async #replace(leaves: string): Promise<boolean> {
    this.#wanted = { joins: true, newNode: this.#setUpSpare(), leaves };
    if (!(await this.#operateUntil(() => !this.#wanted && !this.#members.change))) return false;
    this.#restart(leaves); // A former member does not start its node again.
    return true;
  }

  /** Resolves to false if the fault period ends first. */
  async #operateUntil(isDone: (whole: readonly string[]) => boolean): Promise<boolean> {
    for (; !this.#context.core; await this.#context.world.sleep(100)) {
      if (isDone(await this.#wholeMembers())) return true;
      this.#runCommands();
    }
    return false;
  }

  #disturb(whole: readonly string[]): void {
    const { random } = this.#context;
    const { nodeIds } = this.#members;
    if (whole.length < nodeIds.length - this.#damaged.size) return;
    const choice = random.next();
    const size = nodeIds.length - (this.#wanted && !this.#wanted.joins ? 1 : 0);
    if (choice < 0.45) {
      if (this.#damaged.size >= toleratedLosses(size)) return;
      if (this.#damaged.size > 0 && this.#wanted) return;
      this.#damage(pick(random, random.next() < 0.5 ? whole.slice(-1) : whole), choice < 0.3);
    } else if (choice < 0.8) {
      if (!this.#wanted && !this.#members.change) this.#planChange();
    } else if (this.#laterShards.length === 0) {
      this.#addStore();
    }
  }

  /** In some runs, stops a node cleanly now and then, whatever it is doing, and starts it again. */
  async #stopNodes(): Promise<void> {
    const { world } = this.#context;
    const random = this.#context.random.fork("stops");
    if (random.next() >= 0.4) return;
    for (;;) {
      await world.sleep(2 * STOP_INTERVAL_MS * random.next());
      if (this.#context.core) return;
      const { name, state, instance } = this.#node(pick(random, this.#members.nodeIds));
      if (state !== "running" || !instance?.node) continue;
      // The stop of a node that crashes never settles.
      const stopped = instance.node.stop().then(() => this.#context.cover("clean stops"));
      await Promise.race([stopped, world.sleep(STOP_TIMEOUT_MS)]);
      this.#context.replace(name, (process) => process === instance);
    }
  }

  #addStore(): void {
    this.#laterShards = [ADDED_STORE];
    this.#restart(pick(this.#context.random, this.#gateways));
    this.#context.cover("added stores");
  }

  #damage(id: string, isWiped: boolean): void {
    const node = this.#node(id);
    const volume = this.#volumes.get(id)!;
    node.kill();
    if (isWiped) volume.wipe();
    if (isWiped || volume.corrupt(node.disk, this.#context.random)) {
      this.#damaged.add(id);
      this.#context.world.trace.record(id, "log", isWiped ? "wiped" : "corrupted");
      this.#context.cover(isWiped ? "wiped disks" : "corrupt disks");
    }
    this.#context.nemesis.boot(node);
  }

  #planChange(): void {
    const { random } = this.#context;
    const { nodeIds } = this.#members;
    const choice = random.next();
    const leaves = pick(random, nodeIds);
    if (choice < 0.3 && nodeIds.length > MIN_NODES) {
      this.#wanted = { joins: false, leaves };
      return;
    }
    if (this.#spares.length === 0) return;
    const isAdded = choice > 0.7 && nodeIds.length < MAX_NODES;
    this.#wanted = { joins: true, newNode: this.#setUpSpare(), ...(!isAdded && { leaves }) };
  }

  #setUpSpare(): NonNullable<WantedChange["newNode"]> {
    const id = this.#spares.shift()!;
    this.#files.set(id, [...this.#members.nodeIds, id]);
    return { id, address: ADDRESS };
  }

  /** Repeats the commands that have not succeeded yet, each on any gateway. */
  #runCommands(): void {
    const { world, random } = this.#context;
    for (const gateway of this.#runningGateways()) {
      const cluster = gateway.cluster!;
      // The gateways must repair wiped nodes, and finish recorded repairs, without the operator.
      const repairs = cluster.processes.processes
        .filter(({ halted, isLost }) => halted && !isLost && !this.#members.change?.repairs)
        .map(
          ({ id }) =>
            () =>
              cluster.members.repair(id),
        );
      const wanted = this.#wanted;
      const commands = [...repairs, ...(wanted ? [() => cluster.change(wanted)] : [])];
      if (gateway.isBusy || commands.length === 0 || random.next() < 0.3) continue;
      gateway.isBusy = true;
      pick<() => Promise<unknown>>(random, commands)()
        .catch((error: Error) => {
          world.trace.record(cluster.known.transport.nodeId, "log", error.message);
          if (!(error instanceof ClusterError || error.name === "KvError")) world.fail(error);
        })
        .finally(() => (gateway.isBusy = false));
    }
  }

  /** Follows the member list. Each gateway reports the versions that it reads, so some are old. */
  #observe(members: Members): void {
    const progress = ({ nodeIds, formerIds, addedStores = {} }: Members): number =>
      nodeIds.length + 2 * formerIds.length + Object.keys(addedStores).length;
    if (progress(members) < progress(this.#members)) return;
    this.#members = members;
    // The operator copies the cluster file to all machines. Processes read it when they start.
    for (const id of members.nodeIds) this.#files.set(id, members.nodeIds);
    if (!this.#wanted) return;
    const { newNode, leaves } = this.#wanted;
    const known = [...members.nodeIds, ...members.formerIds];
    // A gateway does not record the name of a cancelled node that it has never reached.
    const hasLeft = leaves === this.#stuck ? !members.change : members.formerIds.includes(leaves!);
    if (!(newNode ? known.includes(newNode.id) : hasLeft)) return;
    this.#wanted = undefined;
    this.#context.cover("membership changes");
  }

  #restart(name: string): void {
    const node = this.#node(name);
    node.kill();
    this.#context.nemesis.boot(node);
  }

  async #runNode(own: Process, environment: NodeEnvironment): Promise<void> {
    const { logs } = own;
    const { world } = this.#context;
    const { name, clock } = environment;
    const mayRun = (): boolean =>
      !this.#off.has(name) && this.#files.has(name) && !this.#members.formerIds.includes(name);
    while (!mayRun()) await pause(clock, OPERATOR_INTERVAL_MS);
    const fileSystem = this.#volumes.get(name)!.mount(environment.fileSystem);
    const exit = (): void => this.#context.replace(name, (process) => process.logs === logs);
    const file = name === this.#outdated ? this.#founders : this.#files.get(name)!;
    const node = new MachineNode(ownProcess(world, name, file), {
      settings: {},
      node: (start) => ({
        ...start,
        shards: [SHARD],
        replication: this.#replication,
        createLog: (context) => {
          const log = createDefaultLog(context);
          logs.set(context.name, log);
          return log;
        },
      }),
      createTransport: () => {
        const transport = simulatedTransport(world, environment, fileSystem);
        const send = transport.send.bind(transport);
        transport.send = (to, protocol, ...rest) =>
          (to === this.#unreached && protocol.includes(`@${ADDED_STORE}`)) ||
          (to === this.#stuck && protocol.includes(`@${COORDINATION}`)) ||
          send(to, protocol, ...rest);
        return transport;
      },
      fail: (error) => {
        // A voter that has not learned of the removal yet rejects the node's new storage ID.
        if (!this.#damaged.has(name) || !/recorded another storage ID/.test(error.message)) {
          return world.fail(new Error(`${name} failed: ${error.message}`, { cause: error }));
        }
        this.#context.cover("rejected storage IDs");
        exit();
      },
      leave: exit,
    });
    await node.start();
    own.node = node;
  }

  async #runGateway(process: Process, environment: NodeEnvironment): Promise<void> {
    const { world } = this.#context;
    const own = ownProcess(world, environment.name, this.#members.nodeIds);
    const transport = simulatedTransport(world, environment, environment.fileSystem);
    const laterShards = this.#laterShards;
    const nodes = new KnownNodes(transport, own.file.places.nodes);
    const joined = await joinThrough(nodes, own, () => laterShards);
    const cluster = new RemoteCluster(own, joined, { shards: [SHARD], laterShards });
    void joined.members.firstRead.then(() =>
      joined.members.onChange((members) => this.#observe(members)),
    );
    cluster.start();
    process.cluster = cluster;
    await Promise.all([
      this.#workload.run(cluster, environment),
      checkHealth(this.#context, cluster, environment, () => this.#isMajorityOff()),
    ]);
  }
}

/** @param opening Limits the operator to this sequence. By default, the seed chooses its steps. */
export function clusterTarget(
  name: string,
  replications: readonly Replication[],
  opening?: Opening,
): SimulationTarget {
  return swarmTarget<Process>({
    name,
    clusterSizes: [MAX_NODES + 1 + GATEWAYS],
    durationMs: 40_000,
    coverage: [
      "wiped disks",
      "corrupt disks",
      "recovered nodes",
      "clean stops",
      "membership changes",
      "added stores",
      "reported losses of a majority",
      ...OPENINGS,
    ],
    faults: ["crash", "kill", "pause", "partition", "clog", "disconnect", "leader-cut-off"],
    begin: (context) => new ClusterRun(context, replications, opening),
  });
}
