import { integerBetween, pick, type Random } from "@quorate/runtime";
import { boundedDisorder, createPipeline, type Pipeline, type Sink } from "../src/index.ts";
import type { Source } from "../src/graph/connector.ts";
import { cachedCalls, noCalls } from "./branches/async-calls.ts";
import type { Branch, Site } from "./branches/branch.ts";
import { generateBranches } from "./branches/generate-branches.ts";
import { onTime } from "./branches/processes.ts";
import { growingWindow } from "./branches/windows.ts";
import {
  FUTURE_MS,
  generateData,
  type SimulatedData,
  type SimulatedEvent,
  withFutureEvent,
} from "./simulated-events.ts";
import type { Line } from "./transactional-log.ts";

/** The inputs from which each incarnation builds its pipeline. */
export interface ProgramSite extends Site {
  readonly sources: readonly Source<SimulatedEvent>[];
  readonly sinks: readonly Sink<Line>[];
}

/** A random pipeline of several branches, which share sources and sinks. */
export class SimulatedProgram {
  readonly data: SimulatedData;
  /** The splits of each source. They may have one record more than `data`, which is filtered out. */
  readonly splits: SimulatedData["sources"];
  readonly hasFutureEvent: boolean;
  readonly branches: readonly Branch[];
  /** The sink number of each branch. */
  readonly sinkOf: readonly number[];
  /** Whether each run has an incarnation with slow calls. The last branch then fills its queue. */
  readonly hasSlowCalls: boolean;
  /** Whether the first run finishes in one subtask, while all other incarnations have two. */
  readonly scalesDownAndUp: boolean;
  /** Whether a window gets late records while no rescaling can reopen it. */
  readonly checksLateRecords: boolean;
  readonly #everyMs: number;

  /** With `earlier` and the same `random`, it is the same pipeline with new input. */
  constructor(random: Random, earlier?: SimulatedData) {
    this.data = generateData(random.fork(earlier ? "new data" : "data"), earlier);
    const future = random.fork("future");
    this.hasFutureEvent = future.next() < 0.2;
    this.splits = this.hasFutureEvent ? withFutureEvent(this.data, future) : this.data.sources;
    const branches = [...generateBranches(this.data, random.fork("branches"))];
    if (random.fork("no calls").next() < 0.25) branches.push(noCalls(`b${branches.length}`));
    this.scalesDownAndUp = !this.data.isLate && random.fork("scaling").next() < 0.3;
    if (this.scalesDownAndUp) branches.push(onTime(`b${branches.length}`));
    const late = random.fork("late records");
    this.checksLateRecords = this.data.isLate && late.next() < 0.3;
    if (this.checksLateRecords)
      branches.push(growingWindow(`b${branches.length}`, this.data, late)!);
    const slow = random.fork("slow calls");
    this.hasSlowCalls = slow.next() < 0.25;
    this.branches = this.hasSlowCalls
      ? [...branches, cachedCalls(`b${branches.length}`, this.data, slow)]
      : branches;
    this.sinkOf = this.branches.map((_, at) => integerBetween(random, 0, Math.min(at, 1)));
    this.#everyMs = pick(random, [1, 1, 7]);
  }

  get sinks(): number {
    return Math.max(...this.sinkOf) + 1;
  }

  /** Maximum number of records that one event produces in all branches together. */
  get maxPerEvent(): number {
    return this.branches.reduce((sum, branch) => sum + branch.maxPerEvent, 0);
  }

  /** Builds the pipeline. The graph is the same each time. */
  build(site: ProgramSite): Pipeline {
    const { disorderMs, idleAfterMs } = this.data;
    const pipeline = createPipeline();
    const watermarks = boundedDisorder<SimulatedEvent>(({ atMs }) => atMs, disorderMs, {
      idleAfterMs,
      everyMs: this.#everyMs,
    });
    const sources = site.sources.map((source) =>
      pipeline.from(source, { watermarks }).filter(({ id, atMs }) => {
        if (site.throws()) throw new Error(`thrown at ${id}`);
        return atMs < FUTURE_MS;
      }),
    );
    const ends = this.branches.map((branch) => branch.build(sources, site));
    site.sinks.forEach((sink, at) => {
      const [first, ...others] = ends.filter((_, branch) => this.sinkOf[branch] === at);
      if (first) (others.length > 0 ? first.union(...others) : first).to(sink, `sink ${at}`);
    });
    return pipeline;
  }

  /** Describes the first error in the committed output, if there is one. */
  check(linesOfSinks: readonly (readonly Line[])[], wasRescaled: boolean): string | undefined {
    for (const [at, branch] of this.branches.entries()) {
      const lines = linesOfSinks[this.sinkOf[at] as number] ?? [];
      const problem = branch.check(
        lines.filter((line) => line.branch === `b${at}`),
        wasRescaled,
      );
      if (problem) return `${branch.name}: ${problem}`;
    }
    return undefined;
  }

  describe(): string {
    return this.branches.map(({ name }) => name).join("; ");
  }
}
