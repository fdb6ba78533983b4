import { pick, seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  runProgram,
} from "../../src/index.ts";
import { Subtask } from "../../src/run/subtask.ts";
import { alignmentMemory, WatermarkAlignment } from "../../src/run/watermark-alignment.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { FARTHEST_AHEAD, type FastAndSlowArgument } from "./programs/fast-and-slow.ts";

const DRIFT_MS = 20;
const MOST_STEP_MS = 9;
/** A limit far above the number of records. */
const MOST_TURNS = 20_000;

/** Steps between the records of each source, by subtask. */
const sources = fc.array(
  fc.array(fc.array(fc.integer({ min: 0, max: MOST_STEP_MS }), { maxLength: 30 }), {
    minLength: 2,
    maxLength: 2,
  }),
  { minLength: 1, maxLength: 4 },
);

interface Runner {
  atMs: number;
  isDone: boolean;
}

/** Subtasks with two sources each, which the test reads step by step. */
class Race {
  readonly subtasks: readonly Subtask[];
  records = 0;
  farthestAheadMs = 0;
  readonly #runners: Runner[] = [];

  constructor(steps: readonly (readonly (readonly number[])[])[]) {
    const pipeline = createPipeline();
    const watermarks = boundedDisorder<number>((atMs) => atMs, 0);
    for (const source of [0, 1]) {
      pipeline
        .from({ open: ({ subtask }) => this.#run(steps[subtask]?.[source] ?? []) }, { watermarks })
        .to(new MemorySink<number>(), `sink ${source}`);
    }
    const memory = alignmentMemory(steps.length, pipeline.graph);
    this.subtasks = steps.map((_, subtask) => {
      return new Subtask(pipeline.graph, {
        codec: v8Codec,
        keyGroups: 16,
        nowMs: 0,
        subtask,
        subtasks: steps.length,
        maxDriftMs: DRIFT_MS,
        alignment: new WatermarkAlignment(memory, subtask, steps.length),
      });
    });
  }

  get isOver(): boolean {
    return this.subtasks.every(({ isEnded }) => isEnded);
  }

  /** Reads until every source has published a watermark. */
  async begin(): Promise<void> {
    for (const subtask of this.subtasks) {
      await subtask.open();
      for (let turn = 0; turn < 3; turn++) subtask.read();
    }
  }

  *#run(steps: readonly number[]): Generator<Batch<number>> {
    const runner = { atMs: 0, isDone: steps.length === 0 };
    this.#runners.push(runner);
    for (const [position, stepMs] of steps.entries()) {
      runner.atMs += stepMs;
      runner.isDone = position === steps.length - 1;
      const slowestMs = Math.min(
        ...this.#runners.flatMap(({ atMs, isDone }) => (isDone ? [] : [atMs])),
      );
      if (slowestMs < Infinity) {
        this.farthestAheadMs = Math.max(this.farthestAheadMs, runner.atMs - slowestMs);
      }
      this.records++;
      yield { records: [runner.atMs], position };
    }
  }
}

describe("sources of all subtasks", () => {
  it("reach their ends in any reading order, and stay within maxDriftMs of each other", async () => {
    await fc.assert(
      fc.property(sources, fc.nat(), async (steps, seed) => {
        const race = new Race(steps);
        await race.begin();
        const random = seededRandom(seed);
        for (let turn = 0; turn < MOST_TURNS && !race.isOver; turn++) {
          pick(random, race.subtasks).read();
        }
        expect(race.isOver).toBe(true);
        expect(race.farthestAheadMs).toBeLessThanOrEqual(DRIFT_MS + MOST_STEP_MS);
        expect(race.records).toBe(steps.flat(2).length);
      }),
    );
  });

  it("wait for the slowest on other threads, also when some have nothing to read", async () => {
    const shared = new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT);
    const argument: FastAndSlowArgument = { shared, driftMs: 100, endMs: 2_000 };
    const run = await runProgram(new URL("./programs/fast-and-slow.ts", import.meta.url), {
      parallelism: 3,
      argument,
      maxDriftMs: argument.driftMs,
      tickMs: 1,
    });
    expect(await run.done).toBe("finished");
    const farthestMs = new Int32Array(shared)[FARTHEST_AHEAD];
    expect(farthestMs).toBeGreaterThanOrEqual(argument.driftMs);
    // One record is read ahead, and one more is read at the limit itself.
    expect(farthestMs).toBeLessThanOrEqual(argument.driftMs + 2);
  });
});
