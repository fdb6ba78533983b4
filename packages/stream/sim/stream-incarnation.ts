import { pick, type Random, type Timer } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import type { CheckpointStore } from "../src/checkpoint/checkpoint-store.ts";
import type { Savepoint } from "../src/checkpoint/savepoint.ts";
import type { SplitLimits } from "../src/core/state/layer.ts";
import { PipelineRun } from "../src/run/pipeline-run.ts";
import { exponentialDelay } from "../src/run/restart-strategy.ts";
import { checkRunOptions } from "../src/run/run-options.ts";
import type { IncarnationFault, PlannedIncarnation } from "./planned-incarnation.ts";
import type { SimulatedProgram } from "./simulated-program.ts";
import type { SimulatedSource, SourceWorld } from "./simulated-source.ts";
import { type ExchangeWorld, simulatedSubtasks } from "./simulated-subtasks.ts";
import type { Cover } from "./stream-coverage.ts";
import type { StoreWorld } from "./modelled-checkpoints.ts";
import { reopeningCodec, textCodec } from "./text-codec.ts";
import type { SinkWorld, TransactionalLog } from "./transactional-log.ts";

const SLOW_CALL_MS = 60_000;
const SLOW_STORE_MS = 300;
/**
 * An incarnation without faults is stuck if nothing but checkpoints happens for this many, and this
 * long.
 */
const STALL = { commits: 100, ms: 3_000 };
/** Longest time between two checkpoints in an incarnation with slow calls. */
const MAX_CHECKPOINT_GAP_MS = 20_000;
/** Options for such an incarnation. It mostly waits, which shorter periods make expensive. */
const SLOW_OPTIONS = { checkpointIntervalMs: 4_000, checkpointTimeoutMs: 600_000, tickMs: 500 };

/** The parts of the simulation that survive a process. */
export interface StreamWorld {
  readonly program: SimulatedProgram;
  readonly sources: readonly SimulatedSource[];
  readonly logs: readonly TransactionalLog[];
  readonly store: (world: StoreWorld, environment: NodeEnvironment) => CheckpointStore;
  readonly from: Savepoint | undefined;
  /** The limits that an incarnation chooses from. */
  readonly splits: readonly SplitLimits[];
  readonly cover: Cover;
  readonly fail: (error: Error) => void;
}

/** One process that runs the pipeline, with the faults planned for it. */
export class StreamIncarnation {
  readonly run: PipelineRun;
  readonly #planned: PlannedIncarnation;
  readonly #random: Random;
  readonly #world: StreamWorld;
  #checkpointDeadline: Timer | undefined;
  /** The commits since the last read, call, exchange or write, and the time of the first. */
  #stall: { commits: number; readonly sinceMs: number } | undefined;
  /** Set to stop injecting faults. */
  isCalm = false;

  constructor(
    planned: PlannedIncarnation,
    world: StreamWorld,
    environment: NodeEnvironment,
    isRestored: boolean,
  ) {
    this.#planned = planned;
    this.#world = world;
    this.#random = environment.random.fork("life");
    this.run = this.#start(environment, isRestored);
    this.#expectCheckpoint(environment);
  }

  #start(environment: NodeEnvironment, isRestored: boolean): PipelineRun {
    const { clock } = environment;
    const { program, cover, from } = this.#world;
    const random = this.#random;
    const callMs = pick(random, [0.1, 5, 50]);
    const sinkRecords = pick(random, [1, 4, 50]);
    const { graph } = program.build({
      sources: this.#sources(environment),
      sinks: this.#sinks(environment, sinkRecords),
      clock,
      subtasks: this.#planned.subtasks,
      callMs: () => {
        this.#stall = undefined;
        return this.#injects("slow calls", 1) ? SLOW_CALL_MS : callMs * random.next();
      },
      ...(this.#isSlow && { filledQueue: () => cover("long queues behind a slow call") }),
      throws: () => this.#injects("throws", 0.1),
      fail: this.#world.fail,
      cover,
      firedTimer: () => isRestored && cover("timers fired after a restore"),
    });
    // A stop needs one checkpoint to succeed, and storing a large one can take seconds.
    const shortTimeoutMs = ["stop", "savepoint"].includes(this.#planned.end) ? 10_000 : 1_000;
    const options = checkRunOptions({
      checkpoints: this.#world.store(this.#storeWorld(environment), environment),
      checkpointIntervalMs: pick(random, [1, 5, 20, 100]),
      minPauseMs: pick(random, [0, 10]),
      checkpointTimeoutMs: this.#hasDeadline ? pick(random, [shortTimeoutMs, 600_000]) : 600_000,
      maxFailedCheckpoints: pick(random, [0, 5, 20]),
      stopTimeoutMs: Infinity,
      restart: exponentialDelay({ firstMs: 1, maxMs: 20 }),
      keyGroups: program.data.keyGroups,
      sinkRecords,
      maxDriftMs: pick(random, [20, Infinity]),
      tickMs: pick(random, [1, 20]),
      isObserved: random.next() < 0.5,
      // New input has the same range of event time as the first.
      codec: program.data.prefix === "" ? textCodec : reopeningCodec,
      clock,
      ...(from && { from }),
      ...(this.#isSlow && SLOW_OPTIONS),
      ...(this.#hasSlowStore && { checkpointTimeoutMs: SLOW_STORE_MS / 3 }),
      // Every branch either has no late records or sends them to a side output.
      onDropped: ({ total }) => this.#world.fail(new Error(`${total} records were dropped`)),
      onRestart: () => cover("restarts after a failure"),
    });
    const pieces = {
      rows: pick(random.fork("pieces"), [2, 512]),
      atOnceRows: pick(random.fork("at once"), [0, 0, 16_384]),
      // Incarnations differ, so rows are also split and joined again by a restore.
      split: pick(random.fork("split"), this.#world.splits),
    };
    return new PipelineRun(
      graph,
      options,
      simulatedSubtasks(graph, { ...options, pieces }, this.#exchangeWorld(environment)),
    );
  }

  #sources({ clock }: NodeEnvironment): ReturnType<SimulatedSource["in"]>[] {
    const random = this.#random;
    const world: SourceWorld = {
      clock,
      random: random.fork("sources"),
      delayMs: pick(random, [0.1, 2, 10]),
      maxRecords: pick(random, [1, 2, 10]),
      hasInnerPositions: random.fork("inner positions").next() < 0.5,
      cover: this.#world.cover,
      fails: () => {
        this.#stall = undefined;
        return this.#injects("sources", 0.2);
      },
      fail: this.#world.fail,
    };
    return this.#world.sources.map((source) => source.in(world));
  }

  #sinks({ clock }: NodeEnvironment, sinkRecords: number): ReturnType<TransactionalLog["in"]>[] {
    const random = this.#random;
    const world: SinkWorld = {
      clock,
      random: random.fork("sinks"),
      delayMs: pick(random, this.#hasDeadline ? [0.1, 2, 20] : [0.1, 2]),
      maxRecords: sinkRecords + this.#world.program.maxPerEvent,
      incarnation: `${this.#planned.number}`,
      fails: (step) => {
        if (step === "write") this.#stall = undefined;
        return this.#failsHalfway("sinks", step === "write" ? 0.2 : 1);
      },
      cover: this.#world.cover,
      fail: this.#world.fail,
    };
    return this.#world.logs.map((log) => log.in(world));
  }

  #storeWorld({ clock }: NodeEnvironment): StoreWorld {
    return {
      clock,
      random: this.#random.fork("store"),
      delayMs: this.#hasSlowStore ? SLOW_STORE_MS : pick(this.#random, [0.1, 2, 20]),
      fails: () => this.#failsHalfway("store", 2),
      cover: this.#world.cover,
      fail: this.#world.fail,
    };
  }

  #exchangeWorld(environment: NodeEnvironment): ExchangeWorld {
    const { clock } = environment;
    const random = this.#random;
    return {
      clock,
      random: random.fork("exchange"),
      subtasks: this.#planned.subtasks,
      batchRecords: pick(random, [1, 3, 20]),
      credits: pick(random, [1, 2, 8]),
      delayMs: pick(random, [0.1, 2, 20]),
      isDuplicated: () => this.#injects("again", 3),
      onSent: () => (this.#stall = undefined),
      onCommitted: () => {
        if (!this.#hasDeadline) this.#checkProgress(clock.now());
        if (this.#isSlow) this.#world.cover("checkpoints in an incarnation with slow calls");
        this.#expectCheckpoint(environment);
      },
      cover: this.#world.cover,
      fail: this.#world.fail,
    };
  }

  /** Fails a stuck run early, because its checkpoints until the deadline would take CPU minutes. */
  #checkProgress(nowMs: number): void {
    const stall = (this.#stall ??= { commits: 0, sinceMs: nowMs });
    if (++stall.commits < STALL.commits || nowMs - stall.sinceMs < STALL.ms) return;
    this.#world.fail(new Error("the run takes checkpoints but makes no progress"));
  }

  /** Slow calls must not delay checkpoints, including the one that stops the run. */
  #expectCheckpoint({ clock }: NodeEnvironment): void {
    if (!this.#isSlow) return;
    this.#checkpointDeadline?.cancel();
    this.#checkpointDeadline = clock.setTimer(MAX_CHECKPOINT_GAP_MS, () =>
      this.#world.fail(new Error(`no checkpoint for ${MAX_CHECKPOINT_GAP_MS} ms`)),
    );
  }

  get #isSlow(): boolean {
    return this.#planned.faults.includes("slow calls");
  }

  get #hasSlowStore(): boolean {
    return this.#planned.faults.includes("slow store");
  }

  /** False for the last incarnation, which must finish however long it takes. */
  get #hasDeadline(): boolean {
    return this.#planned.afterMs < Infinity;
  }

  #injects(fault: IncarnationFault, factor: number): boolean {
    const { faults, failureProbability } = this.#planned;
    if (this.isCalm || !faults.includes(fault)) return false;
    return this.#random.next() < failureProbability * factor;
  }

  #failsHalfway(fault: IncarnationFault, factor: number): "before" | "after" | undefined {
    if (!this.#injects(fault, factor)) return undefined;
    if (fault === "store") this.#world.cover("checkpoints that could not be stored");
    return this.#random.next() < 0.5 ? "before" : "after";
  }
}
