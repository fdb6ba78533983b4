import { type Clock, integerBetween, pause, type Random } from "@quorate/runtime";
import { createSimulation, type Simulation } from "@quorate/simulation";
import { noRestart, type Pipeline, type RunOptions } from "../src/index.ts";
import { PipelineRun } from "../src/run/pipeline-run.ts";
import { checkRunOptions } from "../src/run/run-options.ts";
import { ModelledCheckpoints } from "./modelled-checkpoints.ts";
import { simulatedSubtasks } from "./simulated-subtasks.ts";
import { textCodec } from "./text-codec.ts";

/** Runs one program several times on the same checkpoints, each time with any parallelism. */
export class Scenario implements AsyncDisposable {
  readonly clock: Clock;
  readonly #world: Simulation;
  readonly #random: Random;
  readonly #checkpoints = new ModelledCheckpoints();

  constructor(random: Random) {
    this.#random = random;
    this.#world = createSimulation({ seed: random.next() });
    this.clock = this.#world.clock;
  }

  /** @param lagMs The time that a subtask's events take to reach the coordinator. */
  start(pipeline: Pipeline, given: RunOptions, lagMs = 0): PipelineRun {
    const { clock } = this;
    const fail = (error: Error): void => this.#world.fail(error);
    const common = { clock, random: this.#random, delayMs: 1, cover: () => {}, fail };
    const graph = pipeline.checkedGraph();
    const options = checkRunOptions({
      checkpoints: this.#checkpoints.in({ ...common, fails: () => undefined }),
      restart: noRestart,
      keyGroups: 6,
      tickMs: 100,
      codec: textCodec,
      clock,
      onDropped: ({ total }) => fail(new Error(`${total} punctual records were dropped`)),
      ...given,
    });
    const subtasksOf = simulatedSubtasks(graph, options, {
      ...common,
      subtasks: integerBetween(this.#random, 1, 3),
      batchRecords: 4,
      credits: 2,
      isDuplicated: () => false,
      onSent: () => {},
      onCommitted: () => {},
    });
    const run = new PipelineRun(graph, options, (restored, eventsOf) =>
      subtasksOf(restored, (subtask) => {
        const events = eventsOf(subtask);
        return {
          ...events,
          onPart: (part) => void clock.setTimer(lagMs, () => events.onPart(part)),
          onDeferring: (isOn) => void clock.setTimer(lagMs, () => events.onDeferring?.(isOn)),
        };
      }),
    );
    run.done.catch(fail);
    return run;
  }

  wait(ms: number): Promise<void> {
    return this.until(pause(this.clock, ms, []));
  }

  async until(work: Promise<unknown>): Promise<void> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await this.runUntil(() => isSettled);
    await work;
  }

  async runUntil(isTrue: () => boolean): Promise<void> {
    await this.#world.runUntil(isTrue, { withinMs: 60_000 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#world[Symbol.asyncDispose]();
  }
}
