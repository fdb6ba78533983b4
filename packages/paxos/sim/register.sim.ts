import { pick } from "@quorate/runtime";
import {
  FAULT_KINDS,
  isDiskError,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import {
  checkLinearizability,
  History,
  type KeyValueInput,
  keyValueModel,
  type KeyValueOutput,
} from "@quorate/simulation/checker";
import { KeyRing } from "@quorate/test-kit/key-ring";
import {
  createRegisterNode,
  LogRegisterStorage,
  type PaxosError,
  type RegisterNode,
  type RegisterStorage,
} from "../src/register/index.ts";
import type { AdmissionRecord } from "../src/core/identity.ts";
import { Admissions } from "./admissions.ts";
import { ChosenValues } from "./chosen-values.ts";
import { DurableStates } from "./durable-states.ts";
import { RegisterChanger } from "./register-changer.ts";
import { REGISTER_COVERAGE, type RegisterCoverage } from "./register-coverage.ts";
import { RegisterUser, type RegisterUserWorld } from "./register-user.ts";

const USERS = 4;
const SHARED_KEYS = 3;
/** A key is retired after this many writes with an unknown outcome, plus any still in flight. */
const MAX_UNKNOWN = 2;
/** The nodes' `maxPendingBytes`. Small, so that a flood reaches it. */
const MAX_PENDING_BYTES = 20_000;
/** The most that a log may have pending. Every record counts as one `FLOOD_VALUE`. */
const MAX_LOG_BYTES = 4 * MAX_PENDING_BYTES;
const FLOOD_VALUE = new Uint8Array(400);
/** Keys that are written only once, so that nothing but the copy takes them to new members. */
const IDLE_KEYS = 8;
/** Limit of the linearizability search, a few seconds. These histories need far less. */
const MAX_STEPS = 20_000_000;

/**
 * Simulates whole register nodes on faulty disks, with users that call any node. Each key's history
 * must be linearizable across deletions, garbage collection, wipes and membership changes. Every
 * node of a healthy majority must serve operations.
 */
class RegisterRun implements SwarmRun<RegisterNode> {
  readonly #context: SwarmContext<RegisterNode>;
  readonly #admissions: Admissions | undefined;
  readonly #history = new History<KeyValueInput, KeyValueOutput>();
  readonly #keys = new KeyRing(SHARED_KEYS, MAX_UNKNOWN);
  readonly #users: readonly RegisterUser[];
  readonly #world: RegisterUserWorld;
  readonly #changer: RegisterChanger | undefined;
  readonly #collectAfterMs: number;
  readonly #cacheBytes: number;
  readonly #pageBytes: number;
  readonly #chosen = new ChosenValues(() => this.#cover("chosen values checked after a change"));
  readonly #booted = new Set<string>();
  readonly #storageIds = new Map<string, number>();
  /** By storage ID, the cluster ID and peers that a node without `#admissions` has saved. */
  readonly #records = new Map<number, AdmissionRecord | undefined>();
  readonly #durable = new DurableStates();
  readonly #collected = new Map<RegisterNode, number>();
  /** The node whose disk is currently much slower than the others. */
  #slow: string | undefined;
  #working: Promise<unknown> = Promise.resolve();
  #isEnding = false;
  #hasEnded = false;

  constructor(context: SwarmContext<RegisterNode>, admissions: Admissions | undefined) {
    this.#admissions = admissions;
    this.#context = context;
    const draws = context.random.fork("register");
    this.#collectAfterMs = pick(draws, [20, 200, 2_000]);
    // The small cache makes about every other request read its key from disk.
    this.#cacheBytes = pick(draws, [500, 1_000_000]);
    // One key per page, about three, or all but a flood.
    this.#pageBytes = pick(context.random.fork("pages"), [1, 400, 8_000]);
    const cover = (name: RegisterCoverage): void => this.#cover(name);
    this.#world = { context, keys: this.#keys, history: this.#history, cover };
    const thinkMs = pick(draws, [20, 100, 500]);
    this.#users = Array.from(
      { length: USERS },
      (_, at) => new RegisterUser(`u${at + 1}`, this.#world, thinkMs),
    );
    const meanGapMs = pick(draws, [undefined, 1_000, 5_000]);
    this.#changer = meanGapMs ? new RegisterChanger(context, cover, meanGapMs) : undefined;
  }

  async boot(environment: NodeEnvironment): Promise<RegisterNode> {
    const { name, clock, random, transport, fileSystem } = environment;
    const members = this.#context.swarm.names;
    const directory = `/${name}`;
    const isFirst = !this.#booted.has(name);
    const start = this.#admissions?.options(name) ?? { bootstrap: isFirst };
    this.#booted.add(name);
    await transport.start();
    await this.#admissions?.swapDirectory(environment);
    const storage = new LogRegisterStorage(
      { directory, nodeId: name, ...start, members, segmentBytes: 8_192, slackRecords: 50 },
      fileSystem,
      random.fork("storage"),
    );
    const node = createRegisterNode(
      {
        members,
        directory,
        timeoutMs: 2_000,
        maxBackoffMs: 2_000,
        maxPendingBytes: MAX_PENDING_BYTES,
        collectAfterMs: this.#collectAfterMs,
        cacheBytes: this.#cacheBytes,
      },
      { transport, storage: this.#counted(name, storage), clock, random },
    );
    await node.start();
    if (!isFirst) this.#cover("restarts");
    if (!node.status().votes) this.#cover("nodes without a vote");
    node.onFailure((error) => this.#failed(name, node, error));
    return node;
  }

  startUsers(): void {
    const { world } = this.#context;
    const all = this.#users.map((user) => user.run());
    if (this.#changer) all.push(this.#changer.run());
    this.#limitBandwidth().catch((error: unknown) => world.fail(error));
    this.#writeIdleKeys().catch((error: unknown) => world.fail(error));
    this.#flood().catch((error: unknown) => world.fail(error));
    this.#working = Promise.all(all).catch((error: unknown) => world.fail(error));
  }

  check(): void {
    for (const { instance } of this.#context.running()) {
      const { keysCollected, promisedKeys } = instance!.metrics();
      this.#cover("keys garbage-collected", keysCollected - (this.#collected.get(instance!) ?? 0));
      this.#collected.set(instance!, keysCollected);
      if (promisedKeys > 0) this.#cover("promises kept");
    }
  }

  isSettled(core: readonly SimulatedNode<RegisterNode>[]): boolean {
    if (!this.#isEnding) {
      this.#isEnding = true;
      this.#finish(core).catch((error: unknown) => this.#context.world.fail(error));
    }
    return this.#hasEnded;
  }

  checkEnd(): void {
    const bounds = { maxSteps: MAX_STEPS };
    const result = checkLinearizability(this.#history.operations, keyValueModel(), bounds);
    if (result.kind === "linearizable") return this.#cover("checked histories");
    const why =
      result.kind === "violation"
        ? `of ${result.operations} operations on ${result.partition} these have no valid order:\n` +
          result.subHistory.map((operation) => JSON.stringify(operation)).join("\n")
        : `${result.partition} is undecided: ${result.reason}`;
    throw new Error(`not linearizable: ${why}`);
  }

  describe(node: RegisterNode): string {
    return [JSON.stringify(node.status()), ...node.explain()].join("; ");
  }

  /** No bit rot is injected, because a log cannot always distinguish it from a torn write. */
  mayRot(): boolean {
    return false;
  }

  onStartFailed({ name }: SimulatedNode, error: unknown): "retry" {
    if (isDiskError(error)) return "retry";
    throw new Error(`${name} could not start`, { cause: error });
  }

  /** In half of the runs, limits all links. The end of a fault lifts a limit, so it is renewed. */
  async #limitBandwidth(): Promise<void> {
    const { world, random, swarm } = this.#context;
    const bytesPerSecond = pick(random.fork("bandwidth"), [0, 0, 30_000, 300_000]);
    if (bytesPerSecond === 0) return;
    this.#cover("runs with limited bandwidth");
    while (!this.#hasEnded) {
      for (const from of swarm.names) {
        const clear = swarm.names.filter((to) => to !== from && world.network.isClear(from, to));
        for (const to of clear) world.network.slow(from, to, bytesPerSecond);
      }
      await world.sleep(500);
    }
  }

  async #writeIdleKeys(): Promise<void> {
    const { world, random } = this.#context;
    const draws = random.fork("idle keys");
    for (let at = 0; at < IDLE_KEYS; at++) {
      await world.sleep(200 * at);
      const running = this.#context.running();
      if (running.length > 0)
        void pick(draws, running).instance!.set(`idle/${at}`, Uint8Array.of(at));
    }
  }

  /** In some runs, writes separate keys much faster than one of the disks can persist them. */
  async #flood(): Promise<void> {
    const { world, random, swarm } = this.#context;
    const draws = random.fork("flood");
    if (draws.next() < 0.7) return;
    await world.sleep(5_000 * draws.next());
    this.#slow = pick(draws, swarm.names);
    for (let at = 0; at < 1_000 && !this.#context.core; at++) {
      const { instance } = pick(draws, this.#context.running()) ?? {};
      void instance?.set(`flood/${at}`, FLOOD_VALUE);
      if (at % 20 === 0) await world.sleep(20);
    }
    this.#slow = undefined;
  }

  /** Each healthy node writes one key and reads every key used, retrying until it succeeds. */
  async #finish(core: readonly SimulatedNode<RegisterNode>[]): Promise<void> {
    this.#changer?.stop();
    for (const user of this.#users) user.stop();
    await this.#working;
    const used = new Set(this.#history.operations.map(({ input }) => input.key));
    const user = new RegisterUser("final", this.#world, 0);
    for (const node of core) {
      await this.#retry(user, node, { op: "put", key: `end/${node.name}`, value: "end" });
      for (const key of used) await this.#retry(user, node, { op: "get", key });
    }
    this.#hasEnded = true;
  }

  async #retry(
    user: RegisterUser,
    node: SimulatedNode<RegisterNode>,
    input: KeyValueInput,
  ): Promise<void> {
    for (;;) {
      if (node.instance && (await user.execute(node.instance, input))) return;
      await this.#context.world.sleep(50);
    }
  }

  #counted(name: string, storage: LogRegisterStorage): RegisterStorage {
    let records = 0;
    let waiting = 0;
    let cleanings = 0;
    let resetSinceMs: number | undefined;
    const { world } = this.#context;
    let last: Promise<void> = Promise.resolve();
    return {
      load: async () => {
        const loaded = await storage.load();
        if (this.#storageIds.get(name) !== loaded.identity.storageId) this.#durable.lost(name);
        this.#storageIds.set(name, loaded.identity.storageId);
        this.#chosen.loaded(name, loaded.config);
        await this.#durable.check(name, storage).catch((error: unknown) => {
          if (isDiskError(error)) throw error;
          this.#context.world.fail(error);
        });
        if (this.#admissions) return loaded;
        // No such record is pending, so `bootstrap` alone decides whether the node votes.
        const admission = this.#records.get(loaded.identity.storageId);
        return { ...loaded, identity: { ...loaded.identity, admission } };
      },
      read: (key) => {
        // Reads from before a reset are issued together with it, and their results are discarded.
        if (world.clock.now() > (resetSinceMs ?? Infinity)) {
          world.fail(new Error(`${name} reads ${key} from a disk whose reset is not durable yet`));
        }
        const state = storage.read(key);
        if (state instanceof Promise) this.#cover("states read from disk");
        return state;
      },
      persist: async (write) => {
        this.#durable.started(name, write);
        const countVotes = this.#chosen.started(name, write);
        const bytes = write.records.length * FLOOD_VALUE.length;
        if (waiting > 0 && waiting + bytes > MAX_LOG_BYTES) {
          throw new Error(`${waiting} bytes wait for the disk, and ${bytes} more do not fit`);
        }
        waiting += bytes;
        const isReset = write.records.some(({ kind }) => kind === "reset");
        if (isReset) resetSinceMs = world.clock.now();
        // Complete writes in order, as a disk does.
        last = last.then(() => (this.#slow === name ? this.#context.world.sleep(50) : undefined));
        const [persisted] = await Promise.all([
          storage.persist(write).then((proof) => (countVotes(), proof)),
          last,
        ]);
        waiting -= bytes;
        if (isReset) resetSinceMs = undefined;
        this.#durable.done(name, write);
        const now = storage.metrics().records;
        if (now < records) {
          cleanings++;
          this.#cover("logs cleaned");
        }
        records = now;
        return persisted;
      },
      ...(this.#admissions?.observe(storage) ?? {
        saveIdentity: async ({ storageId, admission }) =>
          void this.#records.set(storageId, admission),
      }),
      keys: this.#smallPages(storage, () => cleanings),
      metrics: () => storage.metrics(),
      close: () => storage.close(),
    };
  }

  #smallPages(storage: RegisterStorage, cleanings: () => number): RegisterStorage["keys"] {
    let cleaningsBefore = 0;
    return (cursor) => {
      if (cursor > 0) {
        this.#cover("later pages of a scan");
        this.#cover("logs cleaned during a scan", cleanings() - cleaningsBefore);
      }
      cleaningsBefore = cleanings();
      return storage.keys(cursor, this.#pageBytes);
    };
  }

  /** Restarts a node whose disk failed, as a supervisor would. */
  #failed(name: string, node: RegisterNode, error: PaxosError): void {
    const isExpected = error.code === "storage-failed" && isDiskError(error);
    if (!isExpected) return this.#context.world.fail(error);
    this.#cover("failed storages");
    this.#context.replace(name, (instance) => instance === node);
  }

  #cover(name: RegisterCoverage, by: number = 1): void {
    this.#context.cover(name, by);
  }
}

/** In `register`, an operator states whether a disk is new. Otherwise the nodes must find out. */
export function registerTarget(name: "register" | "register-identity"): SimulationTarget {
  return swarmTarget<RegisterNode>({
    name,
    coverage: REGISTER_COVERAGE,
    durationMs: 15_000,
    // The register has no leader.
    faults: FAULT_KINDS.filter((kind) => kind !== "leader-cut-off"),
    unreliableMessages: true,
    damagedNodes: (size) => Math.floor((size - 1) / 2),
    begin: (context) =>
      new RegisterRun(context, name === "register" ? undefined : new Admissions(context)),
  });
}

const target: SimulationTarget = registerTarget("register");

export default target;
