import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import {
  createSimulation,
  type SimulatedNode,
  type Simulation,
  type TargetFailure,
  type TargetOptions,
  type TargetResult,
} from "@quorate/simulation";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { fileCheckpoints } from "../src/checkpoint/file-checkpoints.ts";
import { SPLIT_LIMITS } from "../src/core/state/layer.ts";
import type { RunOutcome } from "../src/run/pipeline-run.ts";
import { StreamError } from "../src/base/stream-error.ts";
import { checkQuietStream } from "./quiet-run.ts";
import { checkSnapshot } from "./snapshot-run.ts";
import { checkDowntime, DOWNTIME_SHAPES } from "./downtime-run.ts";
import { ModelledCheckpoints } from "./modelled-checkpoints.ts";
import {
  describeIncarnation,
  generateIncarnations,
  lastIncarnation,
  type PlannedIncarnation,
  slowIncarnation,
  slowStoreIncarnation,
} from "./planned-incarnation.ts";
import { SimulatedProgram } from "./simulated-program.ts";
import { SimulatedSource } from "./simulated-source.ts";
import { SPLITS } from "./split-limits.ts";
import { stateLeft } from "./state-left.ts";
import { type Cover, STREAM_COVERAGE, type StreamCoverage } from "./stream-coverage.ts";
import { StreamIncarnation, type StreamWorld } from "./stream-incarnation.ts";
import { textCodec } from "./text-codec.ts";
import { type Line, TransactionalLog } from "./transactional-log.ts";

/** Virtual time within which a run without faults must finish. Most take a second. */
const DEADLINE_MS = 600_000;
/** A date in 2023. The simulated clock starts in 1970, which does not limit timestamps. */
const TODAY_MS = 1.7e12;

/**
 * One seed of the simulation. A series of incarnations runs the pipeline on one machine
 * until it finishes; the last of them has no faults.
 */
export class StreamRun {
  readonly #seed: string | number;
  readonly #random: Random;
  readonly #world: Simulation;
  readonly #node: SimulatedNode<StreamIncarnation>;
  /** The incarnations of all runs so far, without the fault-free one that ends each run. */
  readonly #incarnations: PlannedIncarnation[] = [];
  readonly #only: readonly number[] | undefined;
  readonly #coverage = Object.fromEntries(STREAM_COVERAGE.map((name) => [name, 0]));
  #program: SimulatedProgram;
  readonly #logs: readonly TransactionalLog[];
  readonly #sources: readonly SimulatedSource[];
  #checkpoints = new ModelledCheckpoints();
  #stores = 0;
  readonly #isOnDisk: boolean;
  #from: StreamWorld["from"];
  #planned: PlannedIncarnation;
  #subtasksBefore = 0;
  #wasRescaled = false;
  #end: RunOutcome | undefined;

  constructor(seed: string | number, { only }: TargetOptions) {
    this.#seed = seed;
    this.#only = only;
    this.#random = seededRandom(seed).fork("stream");
    this.#program = new SimulatedProgram(this.#random.fork("program"));
    this.#isOnDisk = this.#random.fork("store").next() < 0.5;
    this.#planned = lastIncarnation(this.#random, 0);
    this.#logs = Array.from({ length: this.#program.sinks }, () => new TransactionalLog());
    this.#sources = this.#program.splits.map((splits) => new SimulatedSource(splits));
    this.#world = createSimulation({ seed, disk: { latencyMs: { min: 0.05, max: 2 } } });
    this.#node = this.#world.node("machine", (environment) => {
      return new StreamIncarnation(
        this.#planned,
        this.#environment(),
        environment,
        this.#isRestored,
      );
    });
    if (this.#program.hasFutureEvent) this.#node.jumpWallClock(TODAY_MS);
  }

  async run(): Promise<TargetResult> {
    let failure: TargetFailure | undefined;
    try {
      await this.#runToEnd(this.#random, 0);
      this.#cover("finished runs");
      await this.#runWithNewInput(this.#random.fork("new input"));
      await this.#runWithDowntime(this.#random.fork("downtime"));
      await this.#runScenario(this.#random.fork("scenario"));
    } catch (error) {
      failure = this.#explain(error);
    }
    const result = {
      operations: this.#logs.reduce((sum, { lines }) => sum + lines.length, 0),
      faults: this.#world.trace.counts(),
      coverage: this.#coverage,
      events: this.#world.events,
      simulatedMs: this.#world.clock.now(),
      traceHash: this.#world.trace.hash,
      plan: this.#incarnations
        .filter(({ number }) => this.#isEnabled(number))
        .map((incarnation) => ({
          number: incarnation.number,
          text: describeIncarnation(incarnation),
        })),
    };
    await this.#world[Symbol.asyncDispose]();
    return failure ? { ...result, failure } : result;
  }

  /** Runs the planned incarnations until the program finishes, and checks the new output. */
  async #runToEnd(random: Random, firstNumber: number): Promise<void> {
    const linesBefore = this.#logs.map(({ lines }) => lines.length);
    const { incarnations, last } = this.#plan(random, firstNumber);
    this.#incarnations.push(...incarnations);
    for (const incarnation of [...incarnations, last]) {
      if (this.#end !== "finished") await this.#runIncarnation(incarnation);
    }
    this.#checkEnd(this.#logs.map(({ lines }, at) => lines.slice(linesBefore[at])));
  }

  #plan(
    random: Random,
    firstNumber: number,
  ): { readonly incarnations: readonly PlannedIncarnation[]; readonly last: PlannedIncarnation } {
    let incarnations = [...generateIncarnations(random.fork("lives"), firstNumber)];
    if (this.#program.hasSlowCalls) {
      const own = random.fork("slow life");
      incarnations.splice(
        integerBetween(own, 0, 1),
        0,
        slowIncarnation(own, firstNumber + incarnations.length),
      );
    }
    const store = random.fork("slow store");
    if (!this.#isOnDisk && store.next() < 0.2)
      incarnations.unshift(slowStoreIncarnation(store, firstNumber + incarnations.length));
    let last = lastIncarnation(random, firstNumber + incarnations.length);
    if (this.#program.scalesDownAndUp) {
      // An early stop stores the gates' watermarks in the middle of the input.
      if (firstNumber === 0) {
        incarnations = [
          { ...last, number: 0, afterMs: integerBetween(random.fork("stop"), 10, 60) },
        ];
      }
      incarnations = incarnations.map((incarnation) => ({ ...incarnation, subtasks: 2 }));
      last = {
        ...last,
        number: firstNumber + incarnations.length,
        subtasks: firstNumber === 0 ? 1 : 2,
      };
      if (this.#subtasksBefore === 1)
        this.#cover("parallel runs after a finished run in one subtask");
    }
    if (this.#program.checksLateRecords)
      incarnations = incarnations.map((incarnation) => ({
        ...incarnation,
        subtasks: last.subtasks,
      }));
    return { incarnations, last };
  }

  /** In most seeds, the sources receive new records and the program is run again. */
  async #runWithNewInput(random: Random): Promise<void> {
    if (random.next() < 0.5 && !this.#program.scalesDownAndUp) return;
    this.#program = new SimulatedProgram(this.#random.fork("program"), this.#program.data);
    this.#program.splits.forEach((splits, at) => this.#sources[at]?.extend(splits, random));
    if (random.next() < 0.3) this.#switchToSavepoint();
    this.#end = undefined;
    await this.#runToEnd(random, this.#incarnations.length + 1);
    this.#cover("runs with new input after a finished run");
  }

  /** Some seeds also run a program whose input continues while it is stopped. */
  async #runWithDowntime(random: Random): Promise<void> {
    if (random.next() > 0.5) return;
    await checkDowntime(random, pick(random, DOWNTIME_SHAPES));
    this.#cover("backlogs after a downtime");
  }

  /** Some seeds also run a quiet stream, or tables that start with a snapshot. */
  async #runScenario(random: Random): Promise<void> {
    const choice = random.next();
    if (choice < 0.15) {
      await checkQuietStream(random);
      this.#cover("windows closed by the clock");
    } else if (choice < 0.35) {
      await checkSnapshot(random);
      this.#cover("snapshots and truncations");
    }
  }

  get #isRestored(): boolean {
    return this.#checkpoints.latest !== undefined || this.#from !== undefined;
  }

  readonly #cover: Cover = (what: StreamCoverage, by = 1) => {
    this.#coverage[what]! += by;
  };

  #environment(): StreamWorld {
    const checkpoints = this.#checkpoints;
    return {
      program: this.#program,
      sources: this.#sources,
      logs: this.#logs.map((log) => this.#traced(log)),
      store: (world, { fileSystem, random, clock }) => {
        if (!this.#isOnDisk) return checkpoints.in(world);
        const files = fileCheckpoints({
          directory: `/checkpoints ${this.#stores}`,
          retain: pick(random, [1, 3]),
          maxLayers: pick(random, [2, 4, 12]),
          fileSystem,
          codec: textCodec,
          giveWay: () => new Promise((resolve) => clock.setTimer(random.next(), resolve)),
        });
        return checkpoints.watching(files, world);
      },
      from: this.#from,
      splits: this.#random.fork("splits").next() < 0.7 ? SPLITS : [SPLIT_LIMITS],
      cover: this.#cover,
      fail: (error) => this.#world.fail(error),
    };
  }

  #traced(log: TransactionalLog): TransactionalLog {
    log.onCommit = (transaction, lines) =>
      this.#world.trace.record("machine", "commit", transaction, lines);
    return log;
  }

  #isEnabled(number: number): boolean {
    return this.#only?.includes(number) ?? true;
  }

  async #runIncarnation(planned: PlannedIncarnation): Promise<void> {
    const isLast = planned.afterMs === Infinity;
    this.#planned = this.#isEnabled(planned.number) ? planned : { ...planned, faults: [] };
    if (this.#isRestored) this.#cover("restores");
    if (this.#isRestored && planned.subtasks !== this.#subtasksBefore) {
      this.#cover("rescalings");
      this.#wasRescaled = true;
    }
    this.#subtasksBefore = planned.subtasks;
    this.#world.trace.record("machine", "incarnation", describeIncarnation(planned));
    this.#setDisk(this.#planned.faults.includes("disk"));
    const incarnation = await this.#node.start();
    const disturbance = this.#disturb(this.#planned);
    let failure: unknown;
    incarnation.run.done.then(
      (end) => (this.#end = end),
      (error: unknown) => (failure = error),
    );
    const hasEnded = (): boolean => this.#end !== undefined || failure !== undefined;
    const atMs = this.#world.clock.now() + planned.afterMs;
    const wait = isLast ? { withinMs: DEADLINE_MS } : { withinMs: planned.afterMs + 1 };
    await this.#world.runUntil(
      () => hasEnded() || (!isLast && this.#world.clock.now() >= atMs),
      wait,
    );
    if (!hasEnded() && !isLast) await this.#endIncarnation(incarnation, this.#planned, hasEnded);
    disturbance.cancel();
    if (failure !== undefined && (isLast || !needsProcessRestart(failure))) throw failure;
    if (failure !== undefined) this.#cover("incarnations ended by a slow store");
    if (this.#end !== "finished") this.#end = undefined;
    this.#node.kill();
  }

  async #endIncarnation(
    incarnation: StreamIncarnation,
    { end }: PlannedIncarnation,
    hasEnded: () => boolean,
  ): Promise<void> {
    if (end !== "stop" && end !== "savepoint") return this.#crash(end, hasEnded);
    incarnation.isCalm = true;
    this.#setDisk(false);
    this.#node.resume();
    void incarnation.run.stop().catch(() => {});
    await this.#world.runUntil(hasEnded, { withinMs: DEADLINE_MS });
    this.#cover("stops");
    if (end === "savepoint" && this.#end === "stopped") this.#switchToSavepoint();
  }

  /** The next incarnation starts from a savepoint of the last checkpoint, with an empty store. */
  #switchToSavepoint(): void {
    this.#cover("savepoints");
    const layers = this.#checkpoints.latest?.layers ?? [];
    this.#from = { read: async () => layers };
    this.#checkpoints = new ModelledCheckpoints();
    this.#stores++;
  }

  async #crash(
    end: "crash" | "crash in a commit" | "kill",
    hasEnded: () => boolean,
  ): Promise<void> {
    const isCommitting = (): boolean => this.#logs.some(({ committing }) => committing > 0);
    const untilMs = this.#world.clock.now() + (end === "crash in a commit" ? 300 : 0);
    await this.#world.runUntil(
      () => hasEnded() || isCommitting() || this.#world.clock.now() >= untilMs,
    );
    if (this.#checkpoints.latest) this.#cover("crashes with a checkpoint");
    if (isCommitting()) this.#cover("crashes while a commit was made");
    if (end === "kill") this.#node.kill();
    else this.#node.crash();
    for (const log of this.#logs) log.committing = 0;
  }

  #setDisk(isBad: boolean): void {
    const failing = isBad ? this.#planned.failureProbability / 2 : 0;
    this.#node.disk.setFaults({
      latencyMs: { min: 0.05, max: 2 },
      readErrorProbability: failing,
      writeErrorProbability: failing,
      syncErrorProbability: failing,
    });
  }

  /** Pauses the process and moves its wall clock at random times. */
  #disturb({ number, faults }: PlannedIncarnation): { cancel(): void } {
    const random = this.#random.fork(`disturbance ${number}`);
    const node = this.#node;
    let timer: { cancel(): void } | undefined;
    const next = (): void => {
      timer = this.#world.clock.setTimer(integerBetween(random, 1, 100), () => {
        if (faults.includes("clock") && random.next() < 0.3) {
          node.jumpWallClock(pick(random, [-60_000, -100, -5, 5, 100, 60_000]));
        }
        if (faults.includes("pauses") && random.next() < 0.3) {
          node.pause();
          this.#world.clock.setTimer(integerBetween(random, 1, 50), () => node.resume());
        }
        next();
      });
    };
    next();
    return { cancel: () => timer?.cancel() };
  }

  #checkEnd(linesOfSinks: readonly (readonly Line[])[]): void {
    if (this.#end !== "finished") throw new Error(`the last incarnation ended ${this.#end}`);
    if (this.#program.hasFutureEvent) this.#cover("runs with a timestamp in the future");
    for (const { key } of linesOfSinks.flat()) {
      if (key.startsWith("late ")) this.#cover("late records");
    }
    const problem =
      this.#program.check(linesOfSinks, this.#wasRescaled) ??
      stateLeft(this.#program, this.#checkpoints.latest?.layers ?? []);
    if (problem) throw new Error(problem);
  }

  #explain(error: unknown): TargetFailure {
    return {
      reason:
        error instanceof Error ? `${error.name}: ${error.message}`.slice(0, 400) : String(error),
      details: [
        `seed ${this.#seed}: ${this.#program.describe()}`,
        JSON.stringify({ ...this.#program.data, sources: undefined }),
        error instanceof Error ? error.stack : "",
        error instanceof Error && error.cause ? String((error.cause as Error).stack) : "",
      ].join("\n"),
      diagram: sequenceDiagram(this.#world.trace.recent(), ["machine"]),
    };
  }
}

/** Whether the store exceeded the checkpoint timeout, after which the process must restart. */
function needsProcessRestart(failure: unknown): boolean {
  return failure instanceof StreamError && failure.code === "checkpoint-failed";
}
