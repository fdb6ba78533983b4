import { type Clock, pick, type Random } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { type CoordinationStore, createLocks, type StoreCall } from "../src/index.ts";
import { BackendCalls } from "../src/store/backend-calls.ts";
import { StoreError } from "../src/store/store-error.ts";
import { type Durable, LockServer } from "./lock-server.ts";
import { LockUser } from "./lock-user.ts";
import { LossyState } from "./lossy-state.ts";
import { RecoveryOracle } from "./recovery-oracle.ts";
import { pickStore, type RemoteStore } from "./remote-store.ts";
import { type Call, READ_ONLY } from "./wire.ts";

const MAX_CLOCK_DRIFT = 0.02;
const MAX_READ_ONLY_MS = 500;
/** Failovers continue for this long after all other faults are healed. */
const CALM_FAILOVERS_MS = 15_000;
const READS = new Set(["standing", "contenders", "whenGone", "whenJoined"]);

const COVERAGE = ["joins lost", "leaves lost", "writes rejected", "grants", "settled"] as const;

/** The first machine is a store that fails over to a lagging replica every few seconds. */
class FailoverRun implements SwarmRun<object> {
  readonly #context: SwarmContext<object>;
  readonly #random: Random;
  readonly #lossy: LossyState;
  readonly #oracle: RecoveryOracle;
  readonly #durable: Durable;
  /** The ID of the latest call that the server has received from each incarnation. */
  readonly #lastCalls = new Map<string, number>();
  readonly #Store: typeof RemoteStore;
  #incarnations = 0;
  #readOnlyUntilMs = 0;
  #failOverUntilMs = Infinity;

  constructor(context: SwarmContext<object>) {
    const { clock, random } = context.world;
    const worldMs = (): number => clock.now();
    this.#context = context;
    this.#Store = pickStore(context.world.random);
    this.#random = random.fork("failovers");
    this.#lossy = new LossyState(worldMs);
    const queues = {
      names: () => this.#durable.state.queues(),
      contenders: (queue: string) => this.#durable.state.contenders(queue, Infinity, -Infinity),
    };
    this.#oracle = new RecoveryOracle(clock, queues, MAX_CLOCK_DRIFT);
    this.#durable = {
      state: this.#lossy.rollBack(0),
      done: new Set(),
      observe: this.#oracle,
      fail: (error) => context.world.fail(error),
      worldMs,
      isReadOnly: (call) => this.#received(call),
    };
  }

  async boot(environment: NodeEnvironment): Promise<object> {
    const { name, transport, clock, random } = environment;
    const { nodes, world } = this.#context;
    await transport.start();
    if (name === nodes[0]!.name) {
      this.#scheduleFailover(clock);
      return new LockServer(environment, this.#durable);
    }
    const remote = new this.#Store(nodes[0]!.name, transport, clock, `${++this.#incarnations}`);
    const options = { requestTimeoutMs: 250, maxClockDrift: MAX_CLOCK_DRIFT, onRetry: () => {} };
    const locks = createLocks(this.#classified(remote, clock), options, { clock, random });
    const user = new LockUser(locks, clock, random.fork("user"), {
      granted: (held) => {
        this.#context.operations++;
        this.#context.cover("grants");
        this.#oracle.granted(held, clock);
      },
      ended: (held) => this.#oracle.ended(held),
      trying: () => () => {},
      patient: () => {},
      write: () => {},
      cover: () => {},
    });
    user.working.catch((error: unknown) => world.fail(error));
    return user;
  }

  startUsers(): void {
    // Users start when their machines boot.
  }

  check(): void {
    this.#oracle.check();
  }

  isSettled(core: readonly SimulatedNode<object>[]): boolean {
    const { nemesis, nodes, world } = this.#context;
    const users = core.filter((node) => node !== nodes[0]);
    if (this.#failOverUntilMs === Infinity) {
      nemesis.heal([nodes[0]!, ...core]);
      this.#oracle.calm(new Set(users.map(({ name }) => name)));
      this.#failOverUntilMs = world.clock.now() + CALM_FAILOVERS_MS;
    }
    if (world.clock.now() < this.#failOverUntilMs) return false;
    const finished = users.filter(({ instance }) => {
      if (!(instance instanceof LockUser)) return false;
      instance.finish().catch((error: unknown) => world.fail(error));
      return instance.isFinished;
    });
    return finished.length === users.length;
  }

  checkEnd(): void {
    this.#context.cover("settled");
  }

  describe(program: object): string {
    if (program instanceof LockUser) return program.isFinished ? "finished" : "working";
    return [...this.#oracle.contenders().values()].map((it) => `${it.queue} ${it.id}`).join(", ");
  }

  #scheduleFailover(serverClock: Clock): void {
    serverClock.setTimer(500 + 6_000 * this.#random.next(), () => {
      if (this.#durable.worldMs() >= this.#failOverUntilMs) return;
      this.#failOver(serverClock.now());
      this.#scheduleFailover(serverClock);
    });
  }

  #failOver(serverMs: number): void {
    const durable = this.#durable;
    const random = this.#random;
    const before = this.#oracle.contenders();
    durable.state = this.#lossy.rollBack(pick(random, [0, 100, 600, 2_000]) * random.next());
    durable.state.failOver(serverMs);
    for (const write of this.#oracle.rolledBack(before)) this.#context.cover(`${write}s lost`);
    // A request that is older than one that reached the old primary was sent to that server too.
    for (const [incarnation, last] of this.#lastCalls) {
      for (let id = 1; id < last; id++) durable.done.add(`${incarnation}/${id}`);
    }
    this.#readOnlyUntilMs = durable.worldMs() + pick(random, [0, MAX_READ_ONLY_MS]) * random.next();
  }

  /** Returns whether the server rejects the call because it is read-only. */
  #received({ incarnation, id, method }: Call): boolean {
    this.#lastCalls.set(incarnation, Math.max(id, this.#lastCalls.get(incarnation) ?? 0));
    const isRejected = !READS.has(method) && this.#durable.worldMs() < this.#readOnlyUntilMs;
    if (isRejected) this.#context.cover("writes rejected");
    return isRejected;
  }

  /** Classifies errors as the Redis and PostgreSQL stores do, and checks that none is permanent. */
  #classified(remote: RemoteStore, clock: Clock): CoordinationStore {
    const readOnly = new Error("the server is read-only");
    const timeouts = { requestTimeoutMs: 5_000, pollMs: 5_000 };
    const isReadOnly = (error: unknown): boolean => error === readOnly;
    const calls = new BackendCalls(clock, timeouts, () => false, isReadOnly);
    let hasWorked = false;
    const send = async (call: StoreCall, start: () => Promise<unknown>): Promise<unknown> => {
      try {
        const result = await calls.run(call, async () => {
          const reply = await start();
          if (reply === READ_ONLY) throw readOnly;
          return reply;
        });
        hasWorked = true;
        return result;
      } catch (error) {
        const isPermanent = error instanceof StoreError && error.code === "refused";
        if (isPermanent && hasWorked) this.#context.world.fail(error);
        throw error;
      }
    };
    return new Proxy(remote, {
      get: (_, name: string) => {
        const member: unknown = Reflect.get(remote, name);
        if (typeof member !== "function") return member;
        return (...values: unknown[]): Promise<unknown> => {
          const start = (): Promise<unknown> => Reflect.apply(member, remote, values);
          return name.startsWith("when") ? start() : send(values.at(-1) as StoreCall, start);
        };
      },
    });
  }
}

/**
 * The users of `lock` on a store that loses its latest writes and is briefly read-only. Checks that
 * no renewal extends a lock that the store has lost, that lost joins and releases are repaired
 * within about one TTL, that no entry is granted twice, and that every user is served.
 */
const target: SimulationTarget = swarmTarget<object>({
  name: "lock-failover",
  coverage: COVERAGE,
  clusterSizes: [4, 6],
  durationMs: 15_000,
  faults: ["crash", "kill", "pause", "partition", "clog", "disconnect"],
  unreliableMessages: true,
  begin: (context) => new FailoverRun(context),
});

export default target;
