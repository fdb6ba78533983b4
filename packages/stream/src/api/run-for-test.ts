import { seededRandom, shuffled } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Checkpoint } from "../checkpoint/checkpoint.ts";
import { layerOfSubtasks } from "../checkpoint/merge-layers.ts";
import { ERROR_POLICY, type ErrorPolicy } from "../core/channels/error-policy.ts";
import type { StateBackend } from "../core/state/state-backend.ts";
import { checkFileLoops } from "../graph/file-loops.ts";
import type { Graph } from "../graph/graph.ts";
import type { Pipeline } from "./pipeline.ts";
import { type DropReport, dropReport, warnOfDropped } from "../job/dropped-records.ts";
import { type CheckpointPart, Subtask, transactionsOf } from "../run/subtask.ts";
import { validate } from "../base/stream-error.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";

export interface TestRunOptions {
  /** Number of groups that keys are hashed into. @default 128 */
  readonly keyGroups?: number;
  /** Virtual time that passes with each batch, in ms. @default 0 */
  readonly batchMs?: number;
  /** Number of batches between checkpoints. @default Infinity, for one checkpoint at the end */
  readonly checkpointEvery?: number;
  /** Crashes to simulate, in order. @default none */
  readonly crashes?: readonly Crash[];
  /**
   * Number of subtasks. A list gives the number for the start and for each restart, and its last
   * entry applies to all further restarts.
   *
   * @default 1
   */
  readonly parallelism?: number | readonly number[];
  /** Seeds the order in which subtasks run. @default 1 */
  readonly seed?: number;
  /** The policy for records on which an operator throws. @default "fail" */
  readonly onError?: ErrorPolicy;
  /** Same as `RunOptions.onDropped`, but called only at the end. @default a process warning */
  readonly onDropped?: (dropped: DropReport) => unknown;
  /** Number of buffered records at which reading waits for the sink. @default 8192 */
  readonly sinkRecords?: number;
  /** Stores keyed state. @default in memory */
  readonly state?: StateBackend;
}

/** A simulated crash. Only the last stored checkpoint and the data in the sinks survive it. */
export interface Crash {
  /** Number of batches to read after the last start or restart. */
  readonly afterBatches: number;
  /** `"before-commit"` takes a checkpoint after that batch, and crashes before the sinks commit. */
  readonly at: "batch" | "before-commit";
}

export interface TestRunResult {
  /** The late, invalid and skipped records. Records that are replayed after a crash count once. */
  readonly dropped: DropReport;
}

const SUBTASKS = is.integer({ min: 1 });

const RULES: OptionRules<TestRunOptions> = {
  keyGroups: is.integer({ min: 1 }),
  batchMs: is.number({ min: 0 }),
  checkpointEvery: is.number({ min: 0, max: Infinity }),
  crashes: is.arrayOf(
    is.options<Crash>({
      afterBatches: required(is.number({ min: 0, max: Infinity })),
      at: required(is.oneOf("batch", "before-commit")),
    }),
  ),
  parallelism: is.either(SUBTASKS, {
    expected: "a non-empty array of such integers",
    accepts: (value) => Array.isArray(value) && value.length > 0 && value.every(SUBTASKS.accepts),
  }),
  seed: is.number(),
  onError: ERROR_POLICY,
  onDropped: is.function,
  sinkRecords: is.integer({ min: 1 }),
  state: is.object("a state backend", ["open"]),
};

/**
 * Runs a pipeline to its end in virtual time, reading one batch from each source in turn.
 * After each of the `crashes`, it restarts from the last checkpoint. Resolves when all
 * output is committed.
 *
 * @throws {StreamError} `invalid-option`, `invalid-graph`, or the first failure of the pipeline
 */
export async function runForTest(
  pipeline: Pipeline,
  options: TestRunOptions = {},
): Promise<TestRunResult> {
  const checked = validate.options("runForTest", options, RULES);
  const { crashes = [], parallelism = 1, onDropped = warnOfDropped } = checked;
  const graph = pipeline.checkedGraph();
  await checkFileLoops(graph);
  const counts = typeof parallelism === "number" ? [parallelism] : parallelism;
  let checkpoint: TestCheckpoint | undefined;
  let nowMs = 0;
  for (const [run, crash] of [...crashes, undefined].entries()) {
    const subtasks = counts[Math.min(run, counts.length - 1)] as number;
    const attempt = new Attempt(graph, checked, subtasks, checkpoint, nowMs);
    try {
      const isDone = await attempt.run(crash);
      ({ checkpoint, nowMs } = attempt);
      if (isDone) break;
    } finally {
      await attempt.close();
    }
  }
  const { dropped } = checkpoint as TestCheckpoint;
  if (dropped.total > 0) await Promise.resolve(onDropped(dropped));
  return { dropped };
}

interface TestCheckpoint extends Checkpoint {
  /** The order of each subtask's sources, so that a crash does not change how they interleave. */
  readonly turns: readonly (readonly string[])[];
  /** The records that all attempts dropped before this checkpoint. */
  readonly dropped: DropReport;
}

// Small limits, so that even a short test fills the batches between subtasks, runs out of their
// flow-control credits, and encodes a checkpoint's state in several pieces between batches.
const TEST_BATCH_RECORDS = 3;
const TEST_CREDITS = 2;
const TEST_PIECES = { rows: 2, atOnceRows: 0 };

/** One execution of the pipeline, from a start or restart to the end or a crash. */
class Attempt {
  checkpoint: TestCheckpoint | undefined;
  nowMs: number;
  readonly #graph: Graph;
  readonly #options: TestRunOptions;
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #subtasks: readonly Subtask[];
  readonly #droppedBefore: DropReport;
  /** Ends the wait in `#nextBatch`, when a source or an asynchronous call becomes ready. */
  #wake: () => void = () => {};
  /** Number of batches read. */
  #batches = 0;
  /** The value of `#batches` when the latest checkpoint started. */
  #batchesAtBarrier = 0;

  constructor(
    graph: Graph,
    options: TestRunOptions,
    subtasks: number,
    checkpoint: TestCheckpoint | undefined,
    nowMs: number,
  ) {
    this.checkpoint = checkpoint;
    this.nowMs = nowMs;
    this.#droppedBefore = checkpoint?.dropped ?? dropReport([]);
    this.#graph = graph;
    this.#options = options;
    this.#random = seededRandom(options.seed ?? 1);
    this.#subtasks = Array.from({ length: subtasks }, (_, at) => this.#subtask(at, subtasks));
  }

  /** Returns true if the pipeline finished, and false if it crashed. */
  async run(crash: Crash | undefined): Promise<boolean> {
    await this.#recover();
    const { checkpointEvery = Infinity } = this.#options;
    while (await this.#nextBatch()) {
      await this.#settle();
      if (this.#isAt(crash, "batch")) return false;
      // No checkpoint can start while a source is at a position from which it cannot resume.
      if (this.#subtasks.some(({ defersCheckpoints }) => defersCheckpoints)) continue;
      const isDue = this.#batches - this.#batchesAtBarrier >= checkpointEvery;
      if (!isDue && !this.#isAt(crash, "before-commit")) continue;
      if (!(await this.#prepare(crash))) return false;
      if (this.#isAt(crash, "before-commit")) return false;
      await this.#commit();
    }
    await this.#prepare(undefined);
    await this.#commit();
    return true;
  }

  #isAt(crash: Crash | undefined, at: Crash["at"]): boolean {
    return crash !== undefined && crash.at === at && this.#batches >= crash.afterBatches;
  }

  async close(): Promise<void> {
    for (const subtask of this.#subtasks) await subtask.close();
  }

  #subtask(subtask: number, subtasks: number): Subtask {
    const { keyGroups = 128, onError = "fail", sinkRecords, state } = this.#options;
    return new Subtask(this.#graph, {
      codec: v8Codec,
      keyGroups,
      nowMs: this.nowMs,
      restored: this.checkpoint?.layers ?? [],
      subtask,
      subtasks,
      isObserved: true,
      onError,
      state,
      pieces: TEST_PIECES,
      ...(sinkRecords !== undefined && { sinkRecords }),
      onReady: () => this.#wake(),
      exchange: {
        batchRecords: TEST_BATCH_RECORDS,
        credits: TEST_CREDITS,
        send: (edge, target, batch) =>
          this.#subtasks[target]?.job.gates[edge]?.receive(subtask, batch),
        onForwarded: (edge, writer) =>
          this.#subtasks[writer]?.job.outputs[edge]?.credit(subtask, 1),
      },
    });
  }

  /** Commits the checkpoint's transactions, aborts all later ones, and opens the subtasks. */
  async #recover(): Promise<void> {
    for (const node of this.#graph) {
      if (node.role !== "sink") continue;
      const transactions = this.checkpoint?.transactions.get(node.id) ?? [];
      await node.sink.recover({ id: node.id }, transactions);
    }
    const turns = this.checkpoint?.turns;
    const isSame = turns?.length === this.#subtasks.length;
    for (const [at, subtask] of this.#subtasks.entries()) {
      await subtask.open(isSame ? turns?.[at] : undefined);
    }
  }

  /** Lets one subtask read a batch. Returns false when all sources have ended. */
  async #nextBatch(): Promise<boolean> {
    for (;;) {
      // Subscribe first, because a read may complete before it is awaited.
      const woken = new Promise<void>((resolve) => (this.#wake = resolve));
      for (const subtask of this.#shuffledSubtasks()) {
        await subtask.drain();
        subtask.job.resume();
        if (this.#read(subtask)) return true;
      }
      if (await this.#settle()) continue;
      if (this.#subtasks.every(({ isEnded }) => isEnded)) return false;
      await this.#wait(woken);
    }
  }

  #read(subtask: Subtask): boolean {
    if (!subtask.read()) return false;
    this.#batches++;
    this.#tick();
    return true;
  }

  /**
   * Waits for a source or an asynchronous call. Virtual time advances, so that calls can time out.
   */
  async #wait(woken: Promise<void>): Promise<void> {
    const { batchMs = 0 } = this.#options;
    if (batchMs === 0 || !this.#hasAsyncCalls) return woken;
    const isTurn = await Promise.race([woken, nextLoopTurn()]);
    if (isTurn) this.#tick();
  }

  #tick(): void {
    this.nowMs += this.#options.batchMs ?? 0;
    for (const { job } of this.#subtasks) job.tick(this.nowMs);
  }

  get #hasAsyncCalls(): boolean {
    return this.#subtasks.some(({ job }) => job.isDeferring);
  }

  /** Forwards records until nothing more can move. Returns whether anything moved. */
  async #settle(): Promise<boolean> {
    let hasMoved = false;
    for (let isBusy = true; isBusy; hasMoved ||= isBusy) {
      isBusy = false;
      for (const subtask of this.#shuffledSubtasks())
        if (await this.#forward(subtask)) isBusy = true;
    }
    return hasMoved;
  }

  async #forward(subtask: Subtask): Promise<boolean> {
    const isDrained = await subtask.drain();
    const isFlushed = subtask.job.resume();
    for (const output of subtask.job.outputs) output.flush();
    return subtask.job.forward() || isDrained || isFlushed;
  }

  /**
   * Takes and stores a checkpoint, without committing the sinks. While its state is being encoded,
   * each subtask may read one more batch, as in a real run, which the checkpoint must not include.
   * Returns false if the crash happens at that batch.
   */
  async #prepare(crash: Crash | undefined): Promise<boolean> {
    const id = (this.checkpoint?.id ?? 0) + 1;
    for (const subtask of this.#subtasks) subtask.barrier(id, false);
    this.#batchesAtBarrier = this.#batches;
    const turns: (readonly string[])[] = [];
    const parts: CheckpointPart[] = [];
    // The subtasks that still owe their part, and those that may still read the extra batch.
    const waiting = new Set(this.#subtasks);
    const reading = new Set(this.#subtasks);
    while (waiting.size > 0) {
      for (const subtask of this.#shuffledSubtasks()) {
        const at = this.#subtasks.indexOf(subtask);
        await subtask.drain();
        subtask.job.resume();
        if (subtask.sendBarrier()) turns[at] = subtask.turns;
        await this.#forward(subtask);
        await subtask.drain();
        if (!waiting.has(subtask)) continue;
        if (subtask.encode() && reading.delete(subtask) && this.#read(subtask)) {
          if (this.#isAt(crash, "batch")) return false;
        }
        const part = subtask.takePart();
        if (!part) continue;
        waiting.delete(subtask);
        parts[at] = part;
      }
      // Asynchronous calls may hold up the barrier, so let them finish or time out.
      if (waiting.size > 0 && this.#hasAsyncCalls && (await nextLoopTurn())) this.#tick();
    }
    this.checkpoint = {
      id,
      layers: [
        ...(this.checkpoint?.layers ?? []),
        layerOfSubtasks(parts.map(({ layer }) => layer)),
      ],
      transactions: transactionsOf(parts),
      turns,
      dropped: dropReport([this.#droppedBefore.operators, ...parts.map((part) => part.dropped)]),
    };
    return true;
  }

  async #commit(): Promise<void> {
    for (const subtask of this.#subtasks) await subtask.commit(this.checkpoint?.id ?? 0);
  }

  #shuffledSubtasks(): readonly Subtask[] {
    return this.#subtasks.length === 1 ? this.#subtasks : shuffled(this.#random, this.#subtasks);
  }
}

function nextLoopTurn(): Promise<true> {
  return new Promise((resolve) => void setImmediate(resolve, true));
}
