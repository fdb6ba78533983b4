import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import {
  createSimulation,
  isDiskError,
  type Simulation,
  SimulationError,
  type SimulatedNode,
  type TargetFailure,
  type TargetOptions,
  type TargetResult,
} from "@quorate/simulation";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { openWal, type Wal, WalError } from "../src/index.ts";
import { LogModel, type LogState, stateOf } from "@quorate/test-kit/log-model";
import { describeIncarnation, planIncarnations, type PlannedIncarnation } from "./fault-plan.ts";
import { WAL_COVERAGE, type WalCoverage } from "./wal-coverage.ts";
import { Workload } from "./workload.ts";

interface Opened {
  readonly wal: Wal;
  readonly state: LogState;
}

/** One simulated machine, on which successive processes open the log. The last one has no faults. */
export class WalRun {
  readonly #seed: string | number;
  readonly #random: Random;
  readonly #world: Simulation;
  readonly #node: SimulatedNode<Opened>;
  readonly #plan: readonly PlannedIncarnation[];
  readonly #only: readonly number[] | undefined;
  readonly #model = new LogModel();
  readonly #coverage = Object.fromEntries(WAL_COVERAGE.map((name) => [name, 0]));
  readonly #latencyMs: { readonly min: number; readonly max: number };
  #operations = 0;
  #endedCleanly = true;
  #lastOpenFailed = false;
  /** Set when corruption is found. The log cannot be used after that, so the run ends. */
  #isFinished = false;

  constructor(seed: string | number, { only }: TargetOptions) {
    this.#seed = seed;
    this.#only = only;
    this.#random = seededRandom(seed).fork("wal");
    this.#plan = planIncarnations(this.#random.fork("lives"));
    this.#latencyMs = pick(this.#random, [
      { min: 0.01, max: 0.1 },
      { min: 0.1, max: 2 },
      { min: 1, max: 20 },
    ]);
    this.#world = createSimulation({ seed, disk: { latencyMs: this.#latencyMs }, damagedNodes: 1 });
    const segmentBytes = pick(this.#random, [512, 2_048, 8_192]);
    const maxQueuedBytes = pick(this.#random, [1_600, 2 ** 20]);
    const isPacked = this.#random.fork("format").next() < 0.5;
    this.#node = this.#world.node("machine", async ({ fileSystem, random }) => {
      const options = { directory: "/log", segmentBytes, maxQueuedBytes, maxRecordBytes: 1_500 };
      const wal = await openWal({ ...options, isPacked }, { fileSystem, random });
      return { wal, state: await stateOf(wal) };
    });
  }

  async run(): Promise<TargetResult> {
    let failure: TargetFailure | undefined;
    try {
      for (const planned of this.#plan) if (!this.#isFinished) await this.#runIncarnation(planned);
      if (!this.#isFinished) await this.#runIncarnation(undefined);
    } catch (error) {
      failure = this.#explain(error);
    }
    const result = {
      operations: this.#operations,
      faults: this.#world.trace.counts(),
      coverage: this.#coverage,
      events: this.#world.events,
      simulatedMs: this.#world.clock.now(),
      traceHash: this.#world.trace.hash,
      plan: this.#plan
        .filter(({ number }) => this.#isEnabled(number))
        .map((planned) => ({ number: planned.number, text: describeIncarnation(planned) })),
    };
    await this.#world[Symbol.asyncDispose]();
    return failure ? { ...result, failure } : result;
  }

  get #isDown(): boolean {
    return this.#node.state === "down";
  }

  #isEnabled(number: number): boolean {
    return this.#only?.includes(number) ?? true;
  }

  /** Runs one incarnation of the process, without faults if `planned` is `undefined`. */
  async #runIncarnation(planned: PlannedIncarnation | undefined): Promise<void> {
    const enabled = planned && this.#isEnabled(planned.number) ? planned : undefined;
    const timer = enabled && this.#injectFault(enabled);
    const opened = await this.#open();
    this.#lastOpenFailed = !opened;
    if (opened) await this.#use(opened, planned?.number ?? "last", enabled);
    else this.#terminate(enabled);
    timer?.cancel();
    this.#node.disk.setFaults({ latencyMs: this.#latencyMs });
    this.#node.disk.fill(false);
  }

  #injectFault({ fault }: PlannedIncarnation): { cancel(): void } | undefined {
    const node = this.#node;
    switch (fault.kind) {
      case "rot-before-opening":
        this.#corruptSegment();
        return undefined;
      case "rot-while-open":
        return undefined;
      case "crash":
      case "kill": {
        const { kind } = fault;
        return this.#world.clock.setTimer(fault.afterMs, () => node[kind]());
      }
      case "disk-full":
        return this.#world.clock.setTimer(fault.afterMs, () => node.disk.fill(true));
      case "disk-errors": {
        const faults = { latencyMs: this.#latencyMs, ...fault.disk };
        return this.#world.clock.setTimer(fault.afterMs, () => node.disk.setFaults(faults));
      }
    }
  }

  /**
   * Corrupts a segment. The last segment qualifies only directly after a clean close, because
   * otherwise corruption of its last batch cannot be distinguished from a torn write. Even a failed
   * open may have discarded the seal of that close.
   */
  #corruptSegment(): void {
    const segments = this.#node.disk.names
      .all()
      .map(([path]) => path)
      .filter((path) => path.endsWith(".wal"))
      .toSorted();
    const eligible = new Set(this.#endedCleanly ? segments : segments.slice(0, -1));
    const isCorrupted = this.#node.disk.rot((path) => eligible.has(path));
    if (isCorrupted && this.#lastOpenFailed) this.#cover("corruption after a failed open");
  }

  /** Opens the log and checks its contents. Returns `undefined` if an injected fault prevents that. */
  async #open(): Promise<Opened | undefined> {
    this.#endedCleanly = false;
    try {
      const opened = await this.#node.start();
      this.#model.restart(opened.state);
      this.#countRecovery(opened.wal);
      return opened;
    } catch (error) {
      if (error instanceof SimulationError && error.code === "crashed") return undefined;
      if (isDiskError(error)) this.#cover("failed opens");
      else this.#requireInjectedCorruption(error, "corruption found on open");
      return undefined;
    }
  }

  async #use(
    { wal }: Opened,
    name: string | number,
    planned: PlannedIncarnation | undefined,
  ): Promise<void> {
    const random = this.#random.fork(`work ${name}`);
    const cover = (situation: WalCoverage): void => this.#cover(situation);
    const workload = new Workload(wal, this.#model, random, { name: `${name}`, cover });
    await this.#whileAlive(workload.work(integerBetween(random, 0, 30)));
    this.#operations += workload.acknowledged;
    if (this.#isDown || workload.hasFailed) return this.#terminate(planned);
    const isCorrupted = planned?.fault.kind === "rot-while-open" && this.#node.disk.rot(isSegment);
    await this.#whileAlive(this.#checkContent(wal));
    if (this.#isDown) return this.#terminate(planned);
    await this.#whileAlive(this.#close(wal));
    if (isCorrupted) this.#endedCleanly = false;
    this.#terminate(planned);
  }

  async #checkContent(wal: Wal): Promise<void> {
    let found: LogState;
    try {
      found = await stateOf(wal);
    } catch (error) {
      if (isDiskError(error)) return;
      return this.#requireInjectedCorruption(error, "corruption found by a read");
    }
    const text = JSON.stringify(found);
    const expected = JSON.stringify(this.#model.now);
    if (text !== expected) throw new Error(`the log contains ${text}, expected ${expected}`);
  }

  async #close(wal: Wal): Promise<void> {
    try {
      await wal.close();
      this.#endedCleanly = true;
      this.#cover("clean closes");
    } catch (error) {
      if (!isDiskError(error)) throw error;
      this.#cover("failed logs");
    }
  }

  /** Terminates the process, if it is still running. */
  #terminate(planned: PlannedIncarnation | undefined): void {
    if (planned?.thenLosesPower) this.#node.crash();
    else this.#node.kill();
  }

  /** Waits for `work` or for the death of the process, after which `work` may never settle. */
  async #whileAlive(work: Promise<void>): Promise<void> {
    let isDone = false;
    let failure: unknown;
    work
      .catch((error: unknown) => {
        failure = error;
      })
      .finally(() => {
        isDone = true;
      });
    await this.#world.runUntil(() => isDone || this.#isDown);
    if (failure !== undefined) throw failure;
  }

  #requireInjectedCorruption(error: unknown, found: WalCoverage): void {
    const wasDamaged = this.#world.faultAtlas.damaged.size > 0;
    if (!(error instanceof WalError && error.code === "damaged" && wasDamaged)) throw error;
    this.#cover(found);
    this.#isFinished = true;
  }

  #countRecovery({ recovery }: Wal): void {
    if (recovery.segments > 0) this.#cover("recoveries");
    if (recovery.segments > 1) this.#cover("multi-segment logs");
    if (recovery.cutBytes > 0) this.#cover("torn tails discarded");
    if (recovery.removedFiles.length > 0) this.#cover("leftover files removed");
    if (this.#world.faultAtlas.damaged.size > 0) this.#cover("harmless corruption");
  }

  #cover(situation: WalCoverage): void {
    this.#coverage[situation]!++;
  }

  #explain(error: unknown): TargetFailure {
    return {
      reason: error instanceof Error ? `${error.name}: ${error.message}` : String(error),
      details: `seed ${this.#seed}\n${error instanceof Error ? error.stack : ""}`,
      diagram: sequenceDiagram(this.#world.trace.recent(), ["machine"]),
    };
  }
}

function isSegment(path: string): boolean {
  return path.endsWith(".wal");
}
