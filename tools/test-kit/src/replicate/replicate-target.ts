/**
 * Simulates `replicate()`. Every node appends unique IDs to a list and reads it. Depending on the
 * seed, one action is nondeterministic, one clock is wrong, nodes restore and take backups, and a
 * deployment adds an action, edits one, or has a new version with or without a migration. That
 * version is rolled out, or started after all nodes have stopped. Some calls set a timer that fails.
 */
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import type { Replicated, TimerContext } from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { type Clock, pause, pick } from "@quorate/runtime";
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
import { OVERHEAD_BYTES_PER_SECOND } from "../slow-links-target.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { DrainWatch } from "./drain-watch.ts";
import { nodesInReach } from "./nodes-in-reach.ts";
import { SurveyWatch } from "./survey-watch.ts";
import { withFixedSource } from "./with-fixed-source.ts";
import { withWallTime } from "./with-wall-time.ts";

interface State {
  readonly ids: number[];
  /** The version of the code that appended each ID. */
  readonly versions: number[];
  /** Written from the action's time and random numbers. */
  stamp: number;
  /** Written nondeterministically. */
  noise: string;
  migrations: number;
  /** The path of the backup that was restored, if any. */
  readonly origin: string;
}

function initialState(version: number, origin = ""): State {
  return { ids: [], versions: [], stamp: 0, noise: "", migrations: version - 1, origin };
}

const hasTimer = (id: number): boolean => id % 16 === 0;

function actionsOn(
  node: string,
  version: number,
  hasNewAction: boolean,
  refuses: (id: number) => boolean,
) {
  const isEdited = node.charCodeAt(node.length - 1) % 2 === 0;
  function append(this: TimerContext, state: State, id: number) {
    // Some nodes run edited code with the same effect, which reads the state in another order.
    if (isEdited && !state.ids) throw new Error("unreachable");
    if (refuses(id)) throw new RangeError("refused");
    if (hasTimer(id)) this.schedule(`${id}`, 0, "fail");
    state.stamp = this.now + this.random();
    state.versions.push(version);
    return { position: state.ids.push(id) - 1, timeMs: this.now };
  }
  return {
    append,
    ...((hasNewAction ? { newAppend: append } : {}) as { newAppend: typeof append }),
    appendThenThrow(state: State, id: number): number {
      state.ids.push(id);
      throw new RangeError("planned");
    },
    fail(): never {
      throw new RangeError(`planned on ${node}`);
    },
    makeNoise(state: State, id: number): void {
      state.noise = `${node}/${id}`;
    },
  };
}

interface Instance {
  readonly node: Replicated<State, ReturnType<typeof actionsOn>>;
  readonly version: number;
  /** Whether the node runs the code of the deployment. */
  readonly isDeployed: boolean;
  /** Whether a call was acknowledged before the node started. */
  readonly followsCalls: boolean;
  readonly hasRunMigration: () => boolean;
  /** The members that have reported their code to this node. */
  readonly knownPeers: ReadonlySet<string>;
  readonly survey: SurveyWatch;
  readonly drain: DrainWatch;
}

function notingPeers(
  transport: Transport,
  knownPeers: Set<string>,
  survey: SurveyWatch,
  onDownload: () => void,
): Transport {
  return {
    ...transport,
    openStream(to, protocol, ...rest) {
      if (protocol === "quorate.replicate/state") onDownload();
      return transport.openStream(to, protocol, ...rest);
    },
    async request(to, protocol, ...rest) {
      const response = await transport.request(to, protocol, ...rest);
      if (protocol === "quorate.replicate/version") knownPeers.add(to);
      survey.responded(to, protocol, response);
      return response;
    },
  };
}

/** Calls `dies` before each installation of a transfer, and drops the entry if it returns true. */
function dyingBeforeInstall(consensus: Consensus, dies: () => boolean): Consensus {
  const createNode: Consensus["createNode"] = (options, dependencies) => {
    const node = consensus.createNode(options, dependencies);
    const propose = node.propose.bind(node);
    node.propose = (command, ...rest) =>
      Buffer.from(command.subarray(0, 40)).includes("install") && dies()
        ? new Promise(() => {})
        : propose(command, ...rest);
    return node;
  };
  return { ...consensus, createNode };
}

const CALLERS_PER_NODE = 3;
const HOUR_MS = 3_600_000;
const MAX_TIME_ERROR_MS = 15_000;
const CLOCK_PHASE_MS = 7_000;
/** A node that has not stopped within this time is killed. */
const STOP_GRACE_MS = 5_000;
/** Time for which the core alone tries to complete a node's first start. */
const FIRST_START_MS = 20_000;

class ReplicateRun implements SwarmRun<Instance> {
  readonly #context: SwarmContext<Instance>;
  readonly #consensus: Consensus;
  readonly #noiseRate: number;
  readonly #deployment: "none" | "action" | "edit" | "version";
  readonly #migrates: boolean;
  readonly #alwaysConfirms: boolean;
  readonly #showsEdit: boolean;
  /**
   * Edited code refuses some IDs above this. By default, only the results that follow the restart
   * of the first node are confirmed.
   */
  #editedFromId: number;
  /** If set, all other clocks are right. Otherwise any clock may jump. */
  readonly #wrongClock: string | undefined;
  readonly #usesBackups: boolean;
  /** Whether the operator stops all nodes before starting the new version. */
  readonly #stopsAll: boolean;
  /** Whether the operator waits for all members before a repair, even if one has crashed. */
  readonly #isPatient: boolean;
  /** The nodes whose last run of the first version has served, and ended with `stop()`. */
  readonly #stoppedCleanly = new Set<string>();
  /** Whether each restore with a known outcome succeeded, by path. */
  readonly #restores = new Map<string, boolean>();
  readonly #snapshotAfterBytes: number;
  /** The position that each acknowledged call returned, and the version of the caller's code. */
  readonly #acknowledged = new Map<number, { position: number; version: number }>();
  /** A manual repair accepts calls as other code has replayed them. */
  #wasRepaired = false;
  readonly #rejected = new Set<number>();
  /** Whether the next node that is about to install a transfer after a call crashes instead. */
  #killsSender: boolean;
  #acknowledgedLength = 0;
  #lastId = 0;
  #isDeployed = false;
  #agreedSinceMs: number | undefined;
  /** The nodes that have had a state at some point. */
  readonly #initialized = new Set<string>();
  readonly #haveServed = new Set<Instance>();
  #healedAtMs: number | undefined;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    this.#context = context;
    this.#consensus = consensus;
    const { random, swarm } = context;
    const deployment = pick(random, ["none", "action", "version"] as const);
    const code = random.fork("code");
    const isEdit = code.next() < 0.25;
    this.#migrates = code.next() < 0.7;
    this.#alwaysConfirms = isEdit && code.next() < 0.4;
    this.#showsEdit = random.fork("source").next() < 0.5;
    this.#editedFromId = this.#alwaysConfirms ? 0 : Infinity;
    this.#stopsAll = !isEdit && deployment !== "action" && random.fork("stops-all").next() < 0.4;
    this.#isPatient = this.#stopsAll && code.next() < 0.7;
    this.#killsSender = !this.#stopsAll && random.fork("sender").next() < 0.5;
    this.#deployment = this.#stopsAll ? "version" : isEdit ? "edit" : deployment;
    const noiseRate =
      isEdit || this.#deployment === "action" ? 0 : pick(random, [0, 0, 0.01, 0.05]);
    this.#noiseRate = this.#stopsAll ? 0 : noiseRate;
    this.#wrongClock =
      random.next() < 0.6 && swarm.names.length > 1 ? pick(random, swarm.names) : undefined;
    this.#usesBackups = random.next() < 0.5;
    // A log that takes a snapshot within the calls that a stop has left behind needs a repair.
    this.#snapshotAfterBytes = pick(random, this.#stopsAll ? [50_000] : [2_000, 50_000]);
  }

  get #mayDiverge(): boolean {
    return this.#noiseRate > 0 || (this.#deployment === "edit" && this.#isDeployed);
  }

  /** A manual repair accepts that edited code has refused calls in its replay. */
  get #hasAcceptedEdit(): boolean {
    return this.#deployment === "edit" && this.#wasRepaired;
  }

  get #version(): number {
    return this.#isDeployed && this.#deployment === "version" ? 2 : 1;
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, random, fileSystem } = environment;
    skipPreallocation(fileSystem);
    const clock = this.#clockOf(environment);
    const knownPeers = new Set<string>();
    const survey = new SurveyWatch();
    const downloaded = (): void => this.#context.cover("downloads");
    const transport = notingPeers(
      withAddresses(environment.transport),
      knownPeers,
      survey,
      downloaded,
    );
    const version = this.#version;
    const isDeployed = this.#isDeployed;
    const isEdited = isDeployed && this.#deployment === "edit";
    const refuses = (id: number): boolean => isEdited && id > this.#editedFromId && id % 5 === 0;
    const followsCalls = this.#acknowledged.size > 0;
    let hasRunMigration = !this.#migrates;
    if (!isDeployed) this.#stoppedCleanly.delete(name);
    const dies = (): boolean => {
      if (!this.#killsSender || this.#acknowledged.size === 0) return false;
      this.#killsSender = false;
      this.#context.cover("senders killed before the installation");
      this.#context.world.clock.setTimer(0, () => this.#context.replace(name, () => true));
      return true;
    };
    const node = await replicateWith(
      dyingBeforeInstall(this.#consensus, dies),
      {
        directory: "/data",
        listen: addressOf(name),
        peers: this.#context.swarm.names.map(addressOf),
        log: { snapshotAfterBytes: this.#snapshotAfterBytes, catchUpEntries: 10 },
        timeoutMs: 4_000,
        state: initialState(version),
        actions: withFixedSource(
          actionsOn(name, version, isDeployed && !isEdited, refuses),
          isEdited && this.#showsEdit,
        ),
        confirmResults: this.#alwaysConfirms ? "always" : undefined,
        version,
        migrate: !this.#migrates
          ? undefined
          : (state: State) => {
              hasRunMigration = true;
              return Object.assign(state, { migrations: state.migrations + 1 });
            },
      },
      { clock, random, fileSystem, createTransport: () => transport },
    );
    const instance = {
      node,
      version,
      isDeployed,
      knownPeers,
      survey,
      followsCalls,
      drain: new DrainWatch(node, clock, () => this.#context.cover("reads during a stop")),
      hasRunMigration: () => hasRunMigration,
    };
    node.onError((error) => {
      if (error.code === "out-of-sync" && this.#mayDiverge) this.#context.cover("divergences");
      else this.#context.world.fail(error);
    });
    this.#use(instance, environment).catch((error: unknown) => this.#context.world.fail(error));
    return instance;
  }

  /** The operator: deploys new code at some point, and repairs a cluster that asks for it. */
  async startUsers(): Promise<never> {
    const { world, random } = this.#context;
    const upgradeAtMs = this.#deployment === "none" ? Infinity : 5_000 + 15_000 * random.next();
    const upgradeIntervalMs = pick(random, this.#deployment === "edit" ? [4_000] : [1_000, 4_000]);
    const upgradesAtOnce = pick(random, this.#deployment === "edit" ? [1] : [1, 5]);
    const stopsCleanly = random.next() < 0.5;
    const isQuiet = this.#deployment === "none" && this.#noiseRate === 0 && !this.#usesBackups;
    if (isQuiet && this.#wrongClock !== undefined) void this.#cutOff(this.#wrongClock);
    for (let elapsedMs = 0; ; elapsedMs += 1_000) {
      await world.sleep(1_000);
      const isTime = elapsedMs >= upgradeAtMs;
      if (this.#stopsAll && !this.#isDeployed && (isTime || this.#areAllServing)) {
        await this.#stopAll();
      }
      if (isTime) this.#isDeployed = true;
      const running = this.#context.running();
      const isDue = this.#isDeployed && elapsedMs % upgradeIntervalMs === 0;
      const old = running.filter(({ instance }) => isDue && !instance!.isDeployed);
      for (const { name, instance } of old.slice(0, upgradesAtOnce)) {
        const replace = (): void => this.#context.replace(name, (now) => now === instance);
        if (stopsCleanly) instance!.drain.stop().then(replace, replace);
        else replace();
      }
      this.#repairIfAsked();
    }
  }

  get #areAllServing(): boolean {
    const serving = this.#context
      .running()
      .filter(({ instance }) => instance!.node.status().isReady);
    return serving.length === this.#context.nodes.length && this.#acknowledged.size > 0;
  }

  /**
   * Stops the nodes a moment apart while calls arrive, and then starts the new version on them. In
   * some runs, one node is killed instead.
   */
  async #stopAll(): Promise<void> {
    const { world, random, nodes } = this.#context;
    const spreadMs = pick(random, [5, 300, 1_000]);
    const leader = this.leader();
    const killed = random.next() < 0.45 ? leader : undefined;
    const last = random.next() < 0.8 ? leader : undefined;
    const stop = async (simulated: SimulatedNode<Instance>, delayMs: number): Promise<void> => {
      await world.sleep(delayMs);
      const { name, state, instance } = simulated;
      if (state !== "running") return;
      if (name === killed) return simulated.kill();
      const hasServed = this.#haveServed.has(instance!);
      await instance!.drain.stop();
      if (hasServed && simulated.instance === instance) this.#stoppedCleanly.add(name);
    };
    // The `stop()` of a node that crashes never settles.
    const waitFor = (stops: Promise<void>[]): Promise<unknown> =>
      Promise.race([Promise.allSettled(stops), world.sleep(STOP_GRACE_MS)]);
    const others = nodes.filter(({ name }) => name !== last);
    await waitFor(others.map((one) => stop(one, spreadMs * random.next())));
    const rest = nodes.filter(({ name }) => name === last);
    await waitFor(rest.map((one) => stop(one, 200 * random.next())));
    if (this.#haveAllStoppedCleanly) this.#context.cover("stops of all nodes");
    this.#isDeployed = true;
    for (const { instance, name } of this.#context.running()) {
      const replace = (): void => this.#context.replace(name, (now) => now === instance);
      world.clock.setTimer(name === last ? 0 : 4_000 * random.next(), replace);
    }
    const down = nodes.find(({ name }) => name === killed);
    if (down) this.#context.nemesis.boot(down);
    await world.sleep(4_000);
  }

  /** Isolates a node until it has long been without the others' times, and its own clock is fast. */
  async #cutOff(name: string): Promise<void> {
    const { world, swarm, random } = this.#context;
    const links = swarm.names.flatMap((other) => [[name, other] as const, [other, name] as const]);
    await world.sleep(2 * CLOCK_PHASE_MS - world.clock.now());
    world.network.partition(links.filter(([from, to]) => from !== to));
    await world.sleep(CLOCK_PHASE_MS * (1.2 + 0.6 * random.next()));
    for (const link of links) world.network.unblock(...link);
  }

  get #haveAllStoppedCleanly(): boolean {
    return this.#stoppedCleanly.size === this.#context.nodes.length;
  }

  #repairIfAsked(): void {
    const { random, mode, core } = this.#context;
    const stuck = this.#context
      .running()
      .map(({ instance }) => ({ node: instance!.node, advice: instance!.node.explain()[0] ?? "" }))
      .filter(({ advice }) => advice.includes("call repair() on"));
    if (stuck.length === 0) return;
    const { node, advice } = pick(random, stuck);
    if (!this.#mayDiverge && this.#version === 1) throw new Error("a repair is needed");
    if (advice.includes("Start the code")) {
      if (this.#haveAllStoppedCleanly) {
        throw new Error(`all nodes were stopped with stop(), but a repair is needed: ${advice}`);
      }
    } else if (this.#haveAllStoppedCleanly || this.#isPatient) {
      // The node waits for a member, which returns unless it is outside the core.
      if (!core || mode === "safety") return;
    }
    this.#reconnectIfNamed(advice);
    this.#context.cover("manual repairs");
    this.#wasRepaired = true;
    node.repair().catch(() => {});
  }

  /** Only the node with the newest state can repair, so the operator lets it reach the leader. */
  #reconnectIfNamed(advice: string): void {
    const { core, world } = this.#context;
    const named = core?.find(({ name }) => advice.includes(`call repair() on ${addressOf(name)}`));
    if (named && this.#context.isBeyondReach(named, this.leader())) world.network.heal();
  }

  check(): void {
    for (const { name, instance } of this.#context.running()) {
      const { version, isReady } = instance!.node.status();
      if (version > 0) this.#initialized.add(name);
      if (isReady) this.#haveServed.add(instance!);
      if (isReady && instance!.isDeployed && instance!.followsCalls)
        this.#editedFromId = Math.min(this.#editedFromId, this.#lastId);
    }
    if (this.#version === 1) return;
    for (const { name, instance } of this.#context.running()) {
      const { node, version, hasRunMigration, survey } = instance!;
      const mustWait =
        this.#stopsAll && !this.#wasRepaired && survey.needsOperator(this.#context.nodes.length);
      if (mustWait && node.status().version === this.#version) {
        throw new Error(`${name} has migrated without calls that a crashed node may have served`);
      }
      if (!hasRunMigration() && node.status().version < version && node.health().isCaughtUp) {
        throw new Error(`${name} lets the deployment continue without having tried its migration`);
      }
    }
  }

  leader(): string | undefined {
    return this.#context.running().find(({ instance }) => instance!.node.status().isLeader)?.name;
  }

  describe({ node }: Instance): string {
    return `${JSON.stringify(node.status())} ${node.explain().join("; ")}`;
  }

  /** Whether all replicas have been ready and equal for longer than a checkpoint takes. */
  isSettled(core: readonly SimulatedNode<Instance>[]): boolean {
    this.#completeFirstStart(core);
    this.#speedUpIfAsked(core);
    const states = nodesInReach(this.#context, core, this.leader()).map(({ instance }) =>
      instance?.isDeployed === this.#isDeployed &&
      instance.node.health().isCaughtUp &&
      instance.node.status().isReady
        ? instance.node.readLocal((state) => JSON.stringify(state))
        : undefined,
    );
    const nowMs = this.#context.world.clock.now();
    const agree = states[0] !== undefined && states.every((state) => state === states[0]);
    this.#agreedSinceMs = agree ? (this.#agreedSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#agreedSinceMs ?? nowMs) >= 5_000;
  }

  checkEnd(core: readonly SimulatedNode<Instance>[]): void {
    const [first] = nodesInReach(this.#context, core, this.leader());
    const { ids, versions, migrations, origin } = first!.instance!.node.readLocal((state) => state);
    if (new Set(ids).size !== ids.length) throw new Error("a call was applied twice");
    const { timers, failedTimers } = first!.instance!.node.metrics();
    if (timers + failedTimers !== ids.filter(hasTimer).length)
      throw new Error("a timer has vanished or was duplicated");
    this.#context.cover("failed timers", failedTimers);
    if (this.#hasAcceptedEdit) return;
    if (this.#deployment === "edit" && this.#isDeployed) this.#context.cover("edited actions");
    const rejected = ids.find((id) => this.#rejected.has(id));
    if (rejected) throw new Error(`call ${rejected} was rejected and applied`);
    for (const [id, { position, version }] of this.#acknowledged) {
      if (versions[position] !== version && ids[position] === id && !this.#wasRepaired) {
        throw new Error(`call ${id} of version ${version} has the effect of another version`);
      }
      if (ids[position] !== id) throw new Error(`call ${id} is not at position ${position}`);
    }
    for (const [path, isRestored] of this.#restores) {
      if (isRestored !== (path === origin))
        throw new Error(`restoring ${path} had a wrong outcome`);
    }
    if (!this.#migrates) return this.#context.cover("versions without migrate", this.#version - 1);
    if (migrations !== this.#version - 1) throw new Error(`${migrations} migrations have run`);
    this.#context.cover("migrations", migrations);
  }

  /**
   * A leader outside the core keeps leading while a majority responds, however late. If it has no
   * majority on healthy links and a node reports waiting reads, the operator gives its faulty links
   * twice the overhead of a leader. That must be enough, whereas a link of 1 kB/s carries less than
   * the heartbeats and polls, and so never clears its backlog.
   */
  #speedUpIfAsked(core: readonly SimulatedNode<Instance>[]): void {
    const leader = this.leader();
    const { world, swarm } = this.#context;
    if (leader === undefined) return;
    const healthy = this.#context
      .running()
      .filter((node) => node.name === leader || !this.#context.isBeyondReach(node, leader));
    if (healthy.length > swarm.names.length / 2 || core.some(({ name }) => name === leader)) return;
    const advice = nodesInReach(this.#context, core, leader).flatMap(
      ({ instance }) => instance?.node.explain() ?? [],
    );
    if (!advice.some((line) => line.includes("reads are waiting for"))) return;
    const granted = 2 * OVERHEAD_BYTES_PER_SECOND;
    for (const other of swarm.names.filter((name) => name !== leader)) {
      if (!world.network.isClear(leader, other)) world.network.slow(leader, other, granted);
      if (!world.network.isClear(other, leader)) world.network.slow(other, leader, granted);
    }
  }

  /** A node's first start may need all its peers, so they are healed if it cannot do without. */
  #completeFirstStart(core: readonly SimulatedNode<Instance>[]): void {
    const { world, nemesis, nodes } = this.#context;
    this.#healedAtMs ??= world.clock.now();
    if (world.clock.now() - this.#healedAtMs < FIRST_START_MS) return;
    if (core.every(({ name }) => this.#initialized.has(name))) return;
    world.network.heal();
    nemesis.heal(nodes);
  }

  /** The wrong clock cycles through being fast, right and slow. */
  #clockOf({ name, clock }: NodeEnvironment): Clock {
    if (this.#wrongClock === undefined) return clock;
    return withWallTime(clock, () => {
      const nowMs = this.#context.world.clock.now();
      const hours = name === this.#wrongClock ? 1 - (Math.floor(nowMs / CLOCK_PHASE_MS) % 3) : 0;
      return nowMs + hours * HOUR_MS;
    });
  }

  async #use(instance: Instance, environment: NodeEnvironment): Promise<void> {
    const mayRestore = this.#usesBackups && this.#acknowledged.size === 0;
    if (mayRestore && environment.random.next() < 0.6) await this.#restore(instance, environment);
    await Promise.all(
      Array.from({ length: CALLERS_PER_NODE }, () => this.#call(instance, environment)),
    );
  }

  async #call(instance: Instance, environment: NodeEnvironment): Promise<void> {
    const { node } = instance;
    const { clock, random } = environment;
    while (!this.#context.core) {
      await pause(clock, 200 * random.next());
      const id = ++this.#lastId;
      const choice = random.next();
      try {
        if (choice < this.#noiseRate) await node.actions.makeNoise(id);
        else if (choice < 0.2) await node.actions.appendThenThrow(id);
        else if (choice < 0.4) await this.#read(instance);
        else if (choice < 0.42 && this.#usesBackups) await this.#backup(instance, environment);
        else if (choice < 0.44) await this.#rerunTimer(instance);
        else await this.#append(instance, id, choice > 0.8);
        this.#context.operations++;
      } catch (error) {
        if (!(error instanceof ReplicationError || error instanceof RangeError)) throw error;
        const isUnknown = error instanceof ReplicationError && error.code === "outcome-unknown";
        if (isUnknown) this.#context.cover("unknown outcomes");
        else this.#rejected.add(id);
      }
    }
  }

  async #append(instance: Instance, id: number, prefersNewAction: boolean): Promise<void> {
    const { node, version, isDeployed, knownPeers } = instance;
    const { swarm, world } = this.#context;
    // A member that this node has never reached may go out of sync.
    const isNew =
      prefersNewAction &&
      isDeployed &&
      this.#deployment !== "edit" &&
      knownPeers.size === swarm.names.length - 1;
    const { position, timeMs } = await node.actions[isNew ? "newAppend" : "append"](id);
    this.#acknowledged.set(id, { position, version });
    this.#acknowledgedLength = Math.max(this.#acknowledgedLength, position + 1);
    if (isNew) this.#context.cover("new actions");
    if (this.#wrongClock !== undefined && timeMs > world.clock.now() + MAX_TIME_ERROR_MS) {
      throw new Error("one wrong clock has moved this.now into the future");
    }
  }

  async #rerunTimer({ node, drain }: Instance): Promise<void> {
    const [timer] = await drain.watch(node.timers.list({ failed: true }));
    if (timer && (await node.timers.rerun(timer.name))) this.#context.cover("reruns");
  }

  /** Races with the restores and the calls of the other nodes. */
  async #restore({ node }: Instance, environment: NodeEnvironment): Promise<void> {
    const path = `/backups/${++this.#lastId}`;
    await using source = await this.#startAlone(environment, 1, path);
    try {
      await source.backup(path);
      await source.stop();
      await node.restore(path);
      this.#restores.set(path, true);
      this.#context.cover("restores");
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      if (error.code !== "outcome-unknown") this.#restores.set(path, false);
    }
  }

  async #backup({ node, version, drain }: Instance, environment: NodeEnvironment): Promise<void> {
    const path = `/backups/${++this.#lastId}`;
    const expected = this.#acknowledgedLength;
    await drain.watch(node.backup(path));
    await using copy = await this.#startAlone(environment, version);
    await copy.restore(path);
    const length = copy.readLocal((state) => state.ids.length);
    if (length < expected && !this.#hasAcceptedEdit)
      throw new Error(`a backup has ${length} of ${expected} acknowledged IDs`);
    this.#context.cover("backups");
  }

  /** Starts a separate cluster of one node on the same disk. */
  #startAlone(
    { clock, random, fileSystem }: NodeEnvironment,
    version: number,
    origin?: string,
  ): Promise<Replicated<State, object>> {
    const directory = `/alone/${++this.#lastId}`;
    const options = { directory, state: initialState(version, origin), actions: {}, version };
    const network = createMemoryNetwork({}, { clock, random });
    const createTransport = (address: string): Transport => network.transport(address);
    return replicateWith(this.#consensus, options, { clock, random, fileSystem, createTransport });
  }

  async #read({ node, drain }: Instance): Promise<void> {
    const expected = this.#acknowledgedLength;
    const length = await drain.watch(node.read((state) => state.ids.length));
    if (length < expected && !this.#hasAcceptedEdit)
      throw new Error(`a read saw ${length} of ${expected} acknowledged IDs`);
  }
}

export function replicateTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: [
      "unknown outcomes",
      "divergences",
      "migrations",
      "downloads",
      "senders killed before the installation",
      "manual repairs",
      "stops of all nodes",
      "reads during a stop",
      "new actions",
      "edited actions",
      "versions without migrate",
      "failed timers",
      "reruns",
      "backups",
      "restores",
    ],
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "clock-jump", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new ReplicateRun(context, consensus),
  });
}
