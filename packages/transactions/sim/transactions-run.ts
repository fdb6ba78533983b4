import { pick } from "@quorate/runtime";
import { sequenceDiagram } from "@quorate/simulation/internal";
import type { SimulationMode, TargetResult } from "@quorate/simulation";
import { runBurst } from "./burst.ts";
import type { CommitSpec } from "./commit-spec.ts";
import { runDirectWrites } from "./direct-writes.ts";
import { Environment, type ParticipantName, PARTICIPANTS } from "./environment.ts";
import { Faults } from "./faults.ts";
import { QUEUE_FULL } from "./simulated-pool.ts";
import { Workload } from "./workload.ts";

const FAULTY_MS = 90_000;
/** Covers the longest fault in progress, `overdueMs`, and the deadlines of affected calls. */
const RECOVERY_MS = 100_000;
/** Longer than the connection source's longest deadline. */
const DRAIN_MS = 700_000;
/** Pruning runs ten times per `keepMs`, and all three processes can start a pass concurrently. */
const MAX_SCANS_PER_KEEP = 30;

/**
 * One seed, in five phases:
 *
 * 1. A burst of transactions without faults.
 * 2. Random transactions while processes, the network and the databases fail.
 * 3. Recovery, while some branches are stuck. In liveness mode one participant is also silent.
 * 4. Recovery without faults, and shutdown.
 * 5. Direct writes beside transactions, on a real key-value store.
 */
export class TransactionsRun {
  readonly #environment: Environment;
  readonly #workload: Workload;
  readonly #faults: Faults;
  readonly #mode: SimulationMode;
  readonly #seed: string | number;

  constructor(seed: string | number, mode: SimulationMode = "safety") {
    this.#environment = new Environment(seed);
    this.#workload = new Workload(this.#environment);
    this.#faults = new Faults(this.#environment, this.#workload);
    this.#mode = mode;
    this.#seed = seed;
  }

  get spec(): CommitSpec {
    return this.#environment.spec;
  }

  async run(): Promise<TargetResult> {
    const { world, trace, coverage, processNames } = this.#environment;
    const error = await this.#runPhases().catch((thrown: unknown) => thrown as Error);
    await world.stop();
    const result = {
      operations: this.#workload.operations,
      faults: world.trace.counts(),
      coverage,
      events: world.events,
      simulatedMs: world.clock.now(),
      traceHash: trace.hash,
      plan: [],
    };
    if (!error) return result;
    const nodes = ["burst", ...processNames, ...PARTICIPANTS];
    const diagram = sequenceDiagram(trace.recent(), nodes);
    return { ...result, failure: { reason: error.message, details: error.stack ?? "", diagram } };
  }

  async #runPhases(): Promise<void> {
    const { world } = this.#environment;
    await runBurst(this.#environment, this.#workload);
    this.#faults.start();
    for (let elapsedMs = 0; elapsedMs < FAULTY_MS; elapsedMs += 500) {
      await world.run(500);
      this.#faults.checkRequests();
    }
    this.#faults.heal();
    await this.#recoverPartly();
    await this.#recoverFully();
    this.#workload.check();
    await runDirectWrites(this.#seed, this.#environment);
  }

  async #recoverPartly(): Promise<void> {
    const { world, random, databases } = this.#environment;
    const silent = this.#mode === "liveness" ? pick(random, ["b", "c"] as const) : undefined;
    if (silent) void this.#faults.silence(databases[silent], RECOVERY_MS + 20_000, true);
    await world.run(RECOVERY_MS);
    this.#faults.checkRequests();
    const { processes } = this.#faults;
    const healthy = PARTICIPANTS.filter(
      (name) => name !== silent && !processes.some((process) => process.isCompleting(name)),
    );
    for (const name of healthy) {
      const { prepared, stuck } = databases[name];
      const left = [...prepared.keys()].find((branch) => !stuck.has(branch));
      if (left === undefined) continue;
      const obstacle = silent ? ` while ${silent} is silent` : "";
      throw new Error(`no progress: ${left} is still in doubt${obstacle}`);
    }
    for (const database of Object.values(databases)) database.sticksNextBranch = false;
    if (!silent) this.#checkPruning();
    await this.#checkCommits(healthy);
  }

  async #recoverFully(): Promise<void> {
    const { world, databases } = this.#environment;
    for (const database of Object.values(databases)) database.stuck.clear();
    const isRecovered = (): boolean =>
      Object.values(databases).every(({ prepared, silence }) => prepared.size === 0 && !silence);
    for (let waitedMs = 0; waitedMs < DRAIN_MS && !isRecovered(); waitedMs += 5_000) {
      await world.run(5_000);
    }
    const { processes } = this.#faults;
    await world.settled(Promise.all(processes.map((process) => this.#faults.stop(process))));
    await world.run(DRAIN_MS);
    const { events } = world;
    await world.run(DRAIN_MS);
    if (world.events > events) throw new Error("a timer is still running after stop()");
    for (const process of processes) process.checkNoLeaks();
    this.#environment.checkNothingLeft();
  }

  /** Checks that every process can commit a transaction on these participants. */
  async #checkCommits(names: readonly ParticipantName[]): Promise<void> {
    const { world } = this.#environment;
    const parts = names.map((name) => ({ name, rows: ["x"], isAction: false }));
    const plan = { parts, isConcurrent: false, options: { timeoutMs: 5_000 } };
    for (const process of this.#faults.processes) {
      let outcome = await world.settled(this.#workload.run(process, plan));
      // Background work can fill a queue of one for a few milliseconds. A leak keeps it full.
      if ("reason" in outcome && outcome.reason.endsWith(QUEUE_FULL)) {
        await world.run(300);
        outcome = await world.settled(this.#workload.run(process, plan));
      }
      if (!("reason" in outcome)) continue;
      throw new Error(`no progress: ${process.node.name} cannot commit: ${outcome.reason}`);
    }
  }

  /** Checks that a stuck branch retains only its own decision, and that pruning is not too busy. */
  #checkPruning(): void {
    const { decisionStore, databases, keepMs, world } = this.#environment;
    if (!decisionStore) return;
    const maxScans = MAX_SCANS_PER_KEEP * Math.max(1, world.clock.now() / (keepMs ?? Infinity));
    if (decisionStore.fullScans > maxScans) {
      throw new Error(`all decisions were scanned ${decisionStore.fullScans} times`);
    }
    if (keepMs === undefined) return;
    const stuck = Object.values(databases).flatMap((database) => [...database.prepared.keys()]);
    for (const { key, ageMs } of decisionStore.list("")) {
      const id = key.split("~")[0]!;
      if (ageMs < 1.5 * keepMs || stuck.some((name) => name.startsWith(`quorate/${id}`))) continue;
      throw new Error(`no progress: ${key} has not been pruned after ${Math.round(ageMs)} ms`);
    }
  }
}
