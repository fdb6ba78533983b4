import { integerBetween, pick } from "@quorate/runtime";
import type { SimulatedNode } from "@quorate/simulation";
import { type Environment, GOOD_WEATHER } from "./environment.ts";
import type { SimulatedDatabase } from "./simulated-database.ts";
import type { PoolSettings } from "./simulated-pool.ts";
import { SimulatedProcess } from "./simulated-process.ts";
import type { Workload } from "./workload.ts";

/** Runs the application's processes, and injects faults until `heal` is called. */
export class Faults {
  readonly #environment: Environment;
  readonly #workload: Workload;
  readonly #nodes: readonly SimulatedNode<SimulatedProcess>[];
  /** Limits pauses and late calls. The protocol assumes that they are shorter than `keepMs / 2`. */
  readonly #maxDelayMs: number;
  #isHealed = false;

  constructor(environment: Environment, workload: Workload) {
    const { world, random, keepMs, processNames } = environment;
    this.#environment = environment;
    this.#workload = workload;
    this.#maxDelayMs = keepMs === undefined ? 40_000 : keepMs / 8;
    const poolSettings: PoolSettings = {
      size: pick(random, [1, 2, 4]),
      maxWaiting: pick(random, [1, Infinity, Infinity]),
      timeoutMs: pick(random, [2_000, undefined]),
    };
    this.#nodes = processNames.map((name) =>
      world.node(name, (node) => new SimulatedProcess(environment, node, poolSettings)),
    );
  }

  /** The processes that are not down. */
  get processes(): readonly SimulatedProcess[] {
    return this.#nodes.flatMap(({ instance }) => instance ?? []);
  }

  checkRequests(): void {
    for (const { state, instance } of this.#nodes)
      if (state === "running") instance?.checkRequests();
  }

  start(): void {
    const { random, world } = this.#environment;
    this.#environment.weather = {
      lossProbability: pick(random, [0, 0.02, 0.1]),
      lateProbability: pick(random, [0, 0.02, 0.1]),
      maxLateMs: pick(random, [50, 5_000, this.#maxDelayMs]),
      maxLatencyMs: pick(random, [5, 50, 300]),
    };
    const diskLatencyMs = pick(random, [1, 100, 500]);
    const hotProbability = pick(random, [0, 0.2, 0.6]);
    for (const node of this.#nodes) {
      node.disk.setFaults({ latencyMs: { min: 0, max: diskLatencyMs } });
      this.#runIncarnations(node, hotProbability).catch((error: unknown) => world.fail(error));
    }
    this.#disturbDatabases().catch((error: unknown) => world.fail(error));
  }

  /** Stops the clients and injects no more faults. Those in progress end on their own. */
  heal(): void {
    this.#isHealed = true;
    this.#environment.weather = GOOD_WEATHER;
    for (const node of this.#nodes) node.disk.setFaults({ latencyMs: { min: 0, max: 1 } });
    for (const process of this.processes) process.isServing = false;
  }

  /** Resolves when the database responds again. */
  async silence(database: SimulatedDatabase, ms: number, dropsCalls: boolean): Promise<void> {
    this.#environment.recordFault(database.name, "silent database");
    const ended = this.#environment.world.sleep(ms);
    const silence = { dropsCalls, ended };
    database.silence = silence;
    await ended;
    if (database.silence === silence) database.silence = undefined;
  }

  /** Stops the coordinator, which must wait for its runs, but no longer than its deadline. */
  async stop(process: SimulatedProcess): Promise<void> {
    const { world } = this.#environment;
    const deadlineMs = world.clock.now() + process.callTimeoutMs;
    process.isServing = false;
    if (process.runsInFlight > 0) this.#environment.cover("stopped with runs in flight");
    await process.within(process.callTimeoutMs + 1, "stop()", process.tx.stop());
    await world.sleep(0);
    if (process.runsInFlight > 0 && world.clock.now() < deadlineMs) {
      this.#environment.fail(`stop() of ${process.node.name} did not wait for its runs`);
    }
  }

  async #runIncarnations(node: SimulatedNode<SimulatedProcess>, hot: number): Promise<void> {
    const { random } = this.#environment;
    for (;;) {
      const process = await node.start();
      process.isServing = !this.#isHealed;
      void this.#serve(process, hot);
      const maxUptimeMs = pick(random, [500, 5_000, 30_000, 120_000]);
      await this.#waitForFault(maxUptimeMs);
      if (!this.#isHealed && random.next() < 0.3) {
        await this.#pause(node, process);
        await this.#waitForFault(maxUptimeMs);
      }
      if (this.#isHealed) return;
      const ending = pick(random, ["stopped process", "killed process", "power loss"] as const);
      this.#environment.recordFault(node.name, ending);
      if (ending === "stopped process") await this.stop(process);
      if (ending === "power loss") node.crash();
      else node.kill();
      process.dropConnections();
      await this.#sleepUpTo(3_000);
    }
  }

  async #serve(process: SimulatedProcess, hotProbability: number): Promise<void> {
    // A single process runs more clients.
    const clients = this.#nodes.length === 1 ? 4 : 2;
    const runClient = (): Promise<void> => this.#workload.runClient(process, hotProbability);
    // With a slow disk, `start` can time out.
    const start = (): Promise<void> => process.tx.start().catch(() => start());
    try {
      await start();
      await Promise.all(Array.from({ length: clients }, runClient));
    } catch (error) {
      this.#environment.world.fail(error);
    }
  }

  async #pause(node: SimulatedNode, process: SimulatedProcess): Promise<void> {
    const pauseMs = integerBetween(this.#environment.random, 1, this.#maxDelayMs);
    process.pausedMs += pauseMs;
    this.#environment.trace.record(node.name, "paused process", "");
    node.pause();
    await this.#environment.world.sleep(pauseMs);
    node.resume();
  }

  async #disturbDatabases(): Promise<void> {
    const { random, databases, decisionStore } = this.#environment;
    const all = [...new Set([...Object.values(databases), decisionStore ?? databases.a])];
    for (await this.#waitForFault(15_000); !this.#isHealed; await this.#waitForFault(15_000)) {
      const database = pick(random, all);
      const fault = pick(random, ["crash", "suspend", "drop", "full", "stuck"] as const);
      if (fault === "crash") await this.#crash(database);
      else if (fault === "full") await this.#fill(database);
      else if (fault === "stuck") this.#stickNextBranch(database);
      else {
        const maxMs = fault === "drop" ? 20_000 : Math.min(this.#maxDelayMs, 20_000);
        await this.silence(database, integerBetween(random, 1, maxMs), fault === "drop");
      }
    }
  }

  async #crash(database: SimulatedDatabase): Promise<void> {
    this.#environment.recordFault(database.name, "crashed database");
    database.crash();
    await this.#sleepUpTo(5_000);
    database.isDown = false;
  }

  async #fill(database: SimulatedDatabase): Promise<void> {
    this.#environment.recordFault(database.name, "full database");
    database.isFull = true;
    await this.#sleepUpTo(15_000);
    database.isFull = false;
  }

  #stickNextBranch(database: SimulatedDatabase): void {
    this.#environment.recordFault(database.name, "stuck branch");
    database.sticksNextBranch = true;
  }

  /** Most faults strike in the middle of a commit. */
  async #waitForFault(maxMs: number): Promise<void> {
    await this.#sleepUpTo(maxMs);
    const steps = integerBetween(this.#environment.random, 0, 3);
    for (let step = 0; step < steps; step++) await this.#environment.nextStep(2_000);
  }

  #sleepUpTo(maxMs: number): Promise<void> {
    const { world, random } = this.#environment;
    return world.sleep(integerBetween(random, 1, maxMs));
  }
}
