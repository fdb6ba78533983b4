/**
 * Simulates `replicate()`. Every node appends unique IDs to a list and reads it. Each append also
 * stores a random text. Depending on the seed, some calls are slow or large, one clock is wrong,
 * nodes restore and take backups, and a deployment adds an action and a property, edits an action,
 * or has a new version with or without a migration. That version is rolled out, or started after all
 * nodes have stopped. Some calls set a timer that fails. Depending on the seed, all nodes repeat
 * calls that have an idempotency key, a few calls and timers never return, and some rounds reach the
 * log after their outcome was reported as unknown.
 */
import { isDeepStrictEqual } from "node:util";
import { ReplicationError } from "@quorate/replication";
import type { Consensus } from "@quorate/replication/member";
import {
  type Replicated,
  type TimerContext,
  withIdempotencyKey,
} from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { type Clock, pause, pick, type Random } from "@quorate/runtime";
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
import { withoutFrames } from "../without-frames.ts";
import { addressOf, withAddresses } from "./address-transport.ts";
import { blockable } from "./blockable.ts";
import { DrainWatch } from "./drain-watch.ts";
import { Hoard, HOARD_ACTIONS, type HoardState } from "./hoard.ts";
import { KeyedCalls } from "./keyed-calls.ts";
import { withLateProposals } from "./late-proposals.ts";
import { nodesInReach } from "./nodes-in-reach.ts";
import { withWallTime } from "./with-wall-time.ts";

interface State extends HoardState {
  readonly ids: number[];
  /** The version of the code that appended each ID. */
  readonly versions: number[];
  /** A text that differs between the runs of each append. */
  readonly noise: string[];
  /** Too large for one entry. Each byte is the last of the ID that wrote it. */
  file: Uint8Array;
  /** Declared by the deployment that adds an action, which counts its calls here. */
  newCalls?: number;
  migrations: number;
  /** The path of the backup that was restored, if any. */
  readonly origin: string;
}

function initialState(version: number, origin = ""): State {
  return {
    ids: [],
    versions: [],
    noise: [],
    file: new Uint8Array(),
    migrations: version - 1,
    origin,
  };
}

/** Due on every clock, also on one that has jumped to before 1970. */
const LONG_AGO_MS = -1e15;
const hasTimer = (id: number): boolean => id % 16 === 0;

interface Code {
  readonly node: string;
  readonly version: number;
  readonly hasNewAction: boolean;
  readonly refuses: (id: number) => boolean;
  readonly random: Random;
  readonly block: (durationMs: number) => void;
  readonly hang: (id: number, isTimer: boolean) => void;
}

interface Weight {
  readonly takesMs?: number;
  readonly fileBytes?: number;
  /** Whether its timer never returns. */
  readonly spins?: true;
}

function actionsOn({ node, version, hasNewAction, refuses, random, block, hang }: Code) {
  function append(this: TimerContext, state: State, id: number, weight: Weight) {
    const { takesMs, fileBytes, spins } = weight;
    if (takesMs) block(takesMs);
    if (refuses(id)) throw withoutFrames(new RangeError("refused"));
    if (hasTimer(id)) this.schedule(`${id}`, LONG_AGO_MS, spins ? "spin" : "fail", id, true);
    if (fileBytes) state.file = new Uint8Array(fileBytes).fill(id);
    const noise = `${node}/${Math.floor(1e6 * random.next())}`;
    state.noise.push(noise);
    state.versions.push(version);
    return { position: state.ids.push(id) - 1, timeMs: this.now, noise };
  }
  function newAppend(this: TimerContext, state: State, id: number, weight: Weight) {
    state.newCalls!++;
    return append.call(this, state, id, weight);
  }
  return {
    ...HOARD_ACTIONS,
    append,
    ...((hasNewAction ? { newAppend } : {}) as { newAppend: typeof append }),
    appendThenThrow(state: State, id: number): number {
      state.ids.push(id);
      throw withoutFrames(new RangeError("planned"));
    },
    spin(state: State, id: number, isTimer: boolean): never {
      state.ids.push(id);
      hang(id, isTimer);
      throw withoutFrames(new RangeError("the node is about to be killed"));
    },
    fail(): never {
      throw withoutFrames(new RangeError(`planned on ${node}`));
    },
  };
}

interface Instance {
  readonly node: Replicated<State, ReturnType<typeof actionsOn>>;
  readonly version: number;
  /** Whether the node runs the code of the deployment. */
  readonly isDeployed: boolean;
  readonly hasRunMigration: () => boolean;
  readonly drain: DrainWatch;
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
const MAX_COMMAND_BYTES = 512 * 1024;
/** Longer than any slow action. */
const ACTION_TIMEOUT_MS = 3_500;
/** The operator kills a node that has been frozen for this long. */
const LIVENESS_MS = 5_000;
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
  readonly #slowRate: number;
  /** The fraction of the rounds that reach the log late. */
  readonly #lateRate: number;
  /** The number of calls that may still write more than one entry holds. */
  #largeCalls: number;
  /** The number of calls and timers that may still be endless. */
  #endlessCalls: number;
  /** The node on which each endless call has had more than a trial, without an announcement. */
  readonly #blockedBy = new Map<number, string>();
  readonly #keyed: KeyedCalls | undefined;
  readonly #deployment: "none" | "action" | "edit" | "version";
  readonly #migrates: boolean;
  /** Present in the runs whose state reaches its quota. */
  readonly #hoard: Hoard | undefined;
  /** If set, all other clocks are right. Otherwise any clock may jump. */
  readonly #wrongClock: string | undefined;
  readonly #usesBackups: boolean;
  /** Whether the operator stops all nodes before starting the new version. */
  readonly #stopsAll: boolean;
  /** Whether each restore with a known outcome succeeded, by path. */
  readonly #restores = new Map<string, boolean>();
  readonly #snapshotAfterBytes: number;
  /** The result of each acknowledged call, and the version of the caller's code unless it has a key. */
  readonly #acknowledged = new Map<number, { position: number; noise: string; version?: number }>();
  readonly #rejected = new Set<number>();
  /** Whether the next node that is about to install a transfer after a call crashes instead. */
  #killsSender: boolean;
  #acknowledgedLength = 0;
  #lastId = 0;
  #isDeployed = false;
  #agreedSinceMs: number | undefined;
  /** The nodes that have had a state and a vote. One that missed the creation gets its vote last. */
  readonly #initialized = new Set<string>();
  #healedAtMs: number | undefined;

  constructor(context: SwarmContext<Instance>, consensus: Consensus) {
    this.#context = context;
    this.#consensus = consensus;
    const { random, swarm } = context;
    const deployment = pick(random, ["none", "action", "version"] as const);
    const code = random.fork("code");
    const isEdit = code.next() < 0.25;
    this.#hoard = random.fork("quota").next() < 0.2 ? new Hoard(context) : undefined;
    this.#migrates = code.next() < 0.7;
    this.#stopsAll = !isEdit && deployment !== "action" && random.fork("stops-all").next() < 0.4;
    this.#killsSender = !this.#stopsAll && random.fork("sender").next() < 0.5;
    this.#deployment = this.#stopsAll ? "version" : isEdit ? "edit" : deployment;
    this.#slowRate = pick(random, [0, 0, 0.005, 0.02]);
    this.#lateRate = pick(random.fork("late"), [0, 0, 0, 0.02]);
    this.#largeCalls = pick(random, [0, 0, 0, 2]);
    this.#wrongClock =
      random.next() < 0.6 && swarm.names.length > 1 ? pick(random, swarm.names) : undefined;
    this.#usesBackups = random.next() < 0.5;
    this.#snapshotAfterBytes = pick(random, [2_000, 50_000]);
    this.#endlessCalls = pick(random.fork("endless"), [0, 0, 0, 3]);
    const usesKeys = random.fork("keys").next() < 0.3;
    this.#keyed = usesKeys ? new KeyedCalls((what) => context.cover(what)) : undefined;
  }

  get #version(): number {
    return this.#isDeployed && this.#deployment === "version" ? 2 : 1;
  }

  async boot(environment: NodeEnvironment): Promise<Instance> {
    const { name, random, fileSystem } = environment;
    skipPreallocation(fileSystem);
    const ownClock = this.#clockOf(environment);
    const { clock, consensus, block, runWithin, leftMs } = blockable(
      this.#context,
      name,
      ownClock,
      this.#consensus,
    );
    const hang = (id: number, isTimer: boolean): void => {
      this.#checkHang(name, instance, id, isTimer, leftMs());
      block(2 * LIVENESS_MS);
    };
    const transport = withAddresses(environment.transport);
    const version = this.#version;
    const isDeployed = this.#isDeployed;
    const isEdited = isDeployed && this.#deployment === "edit";
    const refuses = (id: number): boolean => isEdited && id % 5 === 0;
    const hasNewAction = isDeployed && !isEdited;
    let hasRunMigration = !this.#migrates;
    const dies = (): boolean => {
      if (!this.#killsSender || this.#acknowledged.size === 0) return false;
      this.#killsSender = false;
      this.#context.cover("senders killed before the installation");
      this.#context.world.clock.setTimer(0, () => this.#context.replace(name, () => true));
      return true;
    };
    const lateness = random.fork("late");
    const isLate = (): boolean => {
      if (this.#context.core || lateness.next() >= this.#lateRate) return false;
      this.#context.cover("late rounds");
      return true;
    };
    const node = await replicateWith(
      withLateProposals(dyingBeforeInstall(consensus, dies), clock, isLate),
      {
        directory: "/data",
        quotaBytes: this.#hoard?.nextQuotaBytes(),
        listen: addressOf(name),
        peers: this.#context.swarm.names.map(addressOf),
        log: {
          snapshotAfterBytes: this.#snapshotAfterBytes,
          catchUpEntries: 10,
          maxCommandBytes: MAX_COMMAND_BYTES,
        },
        timeoutMs: 4_000,
        actionTimeoutMs: ACTION_TIMEOUT_MS,
        // No jump of the clocks may let a key expire.
        keyRetentionMs: 1e14,
        state: { ...initialState(version), ...(hasNewAction && { newCalls: 0 }) },
        actions: actionsOn({ node: name, version, hasNewAction, refuses, random, block, hang }),
        version,
        migrate: !this.#migrates
          ? undefined
          : (state: State) => {
              hasRunMigration = true;
              return Object.assign(state, { migrations: state.migrations + 1 });
            },
      },
      { clock, random, fileSystem, createTransport: () => transport },
      { runWithin },
    );
    const instance: Instance = {
      node,
      version,
      isDeployed,
      drain: new DrainWatch(node, clock, () => this.#context.cover("reads during a stop")),
      hasRunMigration: () => hasRunMigration,
    };
    node.onError((error) => this.#context.world.fail(error));
    this.#use(instance, environment).catch((error: unknown) => this.#context.world.fail(error));
    return instance;
  }

  /** Called by an endless action, with the time until it is interrupted. */
  #checkHang(name: string, instance: Instance, id: number, isTimer: boolean, leftMs: number): void {
    const { world } = this.#context;
    if (leftMs < 1_000) return this.#context.cover("interrupted trials");
    const announcement = `${addressOf(name)} is running the slow action`;
    const isAnnounced = instance.node.explain().some((line) => line.includes(announcement));
    if (!isAnnounced && (isTimer || this.#blockedBy.getOrInsert(id, name) !== name))
      world.fail(new Error(`the endless call ${id} can block more nodes than ${name}`));
    this.#context.cover(leftMs === Infinity ? "frozen nodes" : "actions at their limit");
    const kill = (): void => this.#context.replace(name, (now) => now === instance);
    if (leftMs === Infinity) world.clock.setTimer(LIVENESS_MS, kill);
  }

  /** The operator: deploys new code at some point. */
  async startUsers(): Promise<never> {
    const { world, random } = this.#context;
    const upgradeAtMs = this.#deployment === "none" ? Infinity : 5_000 + 15_000 * random.next();
    const upgradeIntervalMs = pick(random, this.#deployment === "edit" ? [4_000] : [1_000, 4_000]);
    const upgradesAtOnce = pick(random, this.#deployment === "edit" ? [1] : [1, 5]);
    const stopsCleanly = random.next() < 0.5;
    if (this.#deployment === "none" && this.#wrongClock !== undefined)
      void this.#cutOff(this.#wrongClock);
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
      await instance!.drain.stop();
    };
    // The `stop()` of a node that crashes never settles.
    const waitFor = (stops: Promise<void>[]): Promise<unknown> =>
      Promise.race([Promise.allSettled(stops), world.sleep(STOP_GRACE_MS)]);
    const others = nodes.filter(({ name }) => name !== last);
    await waitFor(others.map((one) => stop(one, spreadMs * random.next())));
    const rest = nodes.filter(({ name }) => name === last);
    await waitFor(rest.map((one) => stop(one, 200 * random.next())));
    this.#context.cover("stops of all nodes");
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

  check(): void {
    for (const { name, instance } of this.#context.running()) {
      const { node, version, hasRunMigration } = instance!;
      const { version: stored, voters } = node.status();
      if (stored > 0 && voters.includes(addressOf(name))) this.#initialized.add(name);
      if (!hasRunMigration() && stored < version && node.health().isCaughtUp) {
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

  /** Whether all replicas have been ready and equal for five seconds. */
  isSettled(core: readonly SimulatedNode<Instance>[]): boolean {
    this.#completeFirstStart(core);
    this.#speedUpIfAsked(core);
    const states = nodesInReach(this.#context, core, this.leader()).map(({ instance }) =>
      instance?.isDeployed === this.#isDeployed &&
      instance.node.health().isCaughtUp &&
      instance.node.status().isReady &&
      instance.node.metrics().timers === 0
        ? instance.node.readLocal(({ file, ...rest }) => JSON.stringify([rest, file.at(-1)]))
        : undefined,
    );
    const nowMs = this.#context.world.clock.now();
    const agree = states[0] !== undefined && states.every((state) => state === states[0]);
    this.#agreedSinceMs = agree ? (this.#agreedSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#agreedSinceMs ?? nowMs) >= 5_000;
  }

  checkEnd(core: readonly SimulatedNode<Instance>[]): void {
    const [first] = nodesInReach(this.#context, core, this.leader());
    const state = first!.instance!.node.readLocal((all) => all);
    this.#hoard?.checkEnd(state);
    const { ids, versions, noise, file, newCalls, migrations, origin } = state;
    if (file.some((byte) => byte !== file[0])) throw new Error("a large write was applied in part");
    if (Number.isNaN(newCalls)) throw new Error("a new property has no initial value");
    if (new Set(ids).size !== ids.length) throw new Error("a call was applied twice");
    const { timers, failedTimers } = first!.instance!.node.metrics();
    if (timers + failedTimers !== ids.filter(hasTimer).length)
      throw new Error("a timer has vanished or was duplicated");
    this.#context.cover("failed timers", failedTimers);
    if (this.#deployment === "edit" && this.#isDeployed) this.#context.cover("edited actions");
    const rejected = ids.find((id) => this.#rejected.has(id));
    if (rejected) throw new Error(`call ${rejected} was rejected and applied`);
    for (const [id, { position, version, noise: returned }] of this.#acknowledged) {
      if (version !== undefined && versions[position] !== version && ids[position] === id) {
        throw new Error(`call ${id} of version ${version} has the effect of another version`);
      }
      if (ids[position] !== id) throw new Error(`call ${id} is not at position ${position}`);
      if (noise[position] !== returned) throw new Error(`call ${id} has the result of another run`);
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
    await Promise.all([
      ...Array.from({ length: CALLERS_PER_NODE }, () => this.#call(instance, environment)),
      this.#hoard?.use(instance.node, environment),
    ]);
  }

  async #call(instance: Instance, environment: NodeEnvironment): Promise<void> {
    const { node } = instance;
    const { clock, random } = environment;
    while (!this.#context.core) {
      await pause(clock, 200 * random.next());
      const id = ++this.#lastId;
      const choice = random.next();
      try {
        if (choice < 0.2) await node.actions.appendThenThrow(id);
        else if (choice < 0.4) await this.#read(instance);
        else if (choice < 0.42 && this.#usesBackups) await this.#backup(instance, environment);
        else if (choice < 0.44) await this.#rerunTimer(instance);
        else if (choice < 0.46 && this.#takesEndless()) await node.actions.spin(id, false);
        else if (choice < 0.65 && this.#keyed) await this.#appendWithKey(instance, id, random);
        else await this.#append(instance, id, choice > 0.8, this.#weight(random, id));
        this.#context.operations++;
      } catch (error) {
        // Another node's code may throw where this node's does not, and the class is then unknown.
        const isRefusal = (error as Error).name === "RangeError";
        if (!(error instanceof ReplicationError || isRefusal)) throw error;
        const isUnknown = error instanceof ReplicationError && error.code === "outcome-unknown";
        if (isUnknown) this.#context.cover("unknown outcomes");
        // Another caller may repeat a call that has a key.
        else if (!this.#keyed?.has(id)) this.#rejected.add(id);
      }
    }
  }

  #takesEndless(): boolean {
    return this.#acknowledged.size > 20 && this.#endlessCalls-- > 0;
  }

  #appendWithKey({ node }: Instance, newId: number, random: Random): Promise<void> {
    return this.#keyed!.call(random, newId, async (keyId, id) => {
      const result = await withIdempotencyKey(node, `${keyId}`).actions.append(id, {});
      this.#acknowledged.set(id, result);
      this.#acknowledgedLength = Math.max(this.#acknowledgedLength, result.position + 1);
      return result;
    });
  }

  #weight(random: Random, id: number): Weight {
    if (id % 64 === 0 && this.#takesEndless()) return { spins: true };
    const choice = random.next();
    if (choice < this.#slowRate) return { takesMs: pick(random, [200, 1_500, 3_000]) };
    if (choice < 0.98 || this.#largeCalls-- <= 0) return {};
    return { fileBytes: MAX_COMMAND_BYTES + 1 };
  }

  async #append(
    { node, version, isDeployed }: Instance,
    id: number,
    prefersNewAction: boolean,
    weight: Weight,
  ): Promise<void> {
    const { world } = this.#context;
    const isNew = prefersNewAction && isDeployed && this.#deployment !== "edit";
    const { timeMs, ...result } = await node.actions[isNew ? "newAppend" : "append"](id, weight);
    const { position } = result;
    this.#acknowledged.set(id, { ...result, version });
    if (weight.takesMs) this.#context.cover("slow actions");
    if (weight.fileBytes) this.#context.cover("writes in pieces");
    this.#acknowledgedLength = Math.max(this.#acknowledgedLength, position + 1);
    if (isNew) this.#context.cover("new actions");
    if (this.#wrongClock !== undefined && timeMs > world.clock.now() + MAX_TIME_ERROR_MS) {
      throw new Error("one wrong clock has moved this.now into the future");
    }
  }

  async #rerunTimer({ node, drain }: Instance): Promise<void> {
    const failed = await drain.watch(node.timers.list({ failed: true }));
    const timer = failed.find(({ action }) => action !== "spin");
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
    const keyed = this.#keyed?.acknowledged.at(-1);
    await drain.watch(node.backup(path));
    await using copy = await this.#startAlone(environment, version);
    await copy.restore(path);
    const length = copy.readLocal((state) => state.ids.length);
    if (length < expected)
      throw new Error(`a backup has ${length} of ${expected} acknowledged IDs`);
    if (keyed) {
      const [id, result] = keyed;
      const repeated = await withIdempotencyKey(copy, `${id}`).actions.append(id, {});
      if (!isDeepStrictEqual(repeated, result)) throw new Error(`a backup lacks the key ${id}`);
    }
    this.#context.cover("backups");
  }

  /** Starts a separate cluster of one node on the same disk. */
  #startAlone(
    { clock, random, fileSystem }: NodeEnvironment,
    version: number,
    origin?: string,
  ): Promise<Replicated<State, { append(state: State, id: number, weight: Weight): void }>> {
    const directory = `/alone/${++this.#lastId}`;
    const actions = { append(_state: State, _id: number, _weight: Weight): void {} };
    const options = { directory, state: initialState(version, origin), actions, version };
    const network = createMemoryNetwork({}, { clock, random });
    const createTransport = (address: string): Transport => network.transport(address);
    return replicateWith(this.#consensus, options, { clock, random, fileSystem, createTransport });
  }

  async #read({ node, drain }: Instance): Promise<void> {
    const expected = this.#acknowledgedLength;
    const length = await drain.watch(node.read((state) => state.ids.length));
    if (length < expected) throw new Error(`a read saw ${length} of ${expected} acknowledged IDs`);
  }
}

export function replicateTarget(name: string, consensus: Consensus): SimulationTarget {
  return swarmTarget<Instance>({
    name,
    coverage: [
      "unknown outcomes",
      "late rounds",
      "slow actions",
      "interrupted trials",
      "actions at their limit",
      "frozen nodes",
      "repeated keys",
      "reused keys",
      "migrations",
      "writes in pieces",
      "senders killed before the installation",
      "stops of all nodes",
      "reads during a stop",
      "new actions",
      "edited actions",
      "versions without migrate",
      "failed timers",
      "reruns",
      "backups",
      "restores",
      "deletes in a full state",
    ],
    faults: ["crash", "kill", "pause", "partition", "clog", "slow", "clock-jump", "leader-cut-off"],
    unreliableMessages: true,
    begin: (context) => new ReplicateRun(context, consensus),
  });
}
