import type { JobReport } from "../src/cluster/index.ts";
import { MapReduceError } from "../src/mapreduce-error.ts";
import type { MapReduceCoverage } from "./mapreduce-coverage.ts";
import { countersOf, generateJob, resultOf, type SimulatedJob } from "./simulated-job.ts";

/** No combination of faults should cause more attempts of one task than this. */
const MAX_ATTEMPTS = 80;

/** Generates jobs one after another, and checks the result of each. */
export class JobQueue {
  readonly #seed: string;
  readonly #cover: (what: MapReduceCoverage) => void;
  readonly #fail: (error: Error) => void;
  readonly #runs = new Set<string>();
  readonly #attempts = new Map<string, number>();
  #current: SimulatedJob;
  #finishedSinceCalm = 0;
  #calmAt = Infinity;
  #isCalm = false;

  constructor(
    seed: string,
    cover: (what: MapReduceCoverage) => void,
    fail: (error: Error) => void,
  ) {
    this.#seed = seed;
    this.#cover = cover;
    this.#fail = fail;
    this.#current = generateJob(0, seed);
  }

  /** The job that should be running now. */
  get current(): SimulatedJob {
    return this.#current;
  }

  /** Whether two jobs have finished since the faults stopped. */
  get isSettled(): boolean {
    return this.#finishedSinceCalm >= 2;
  }

  get isCalm(): boolean {
    return this.#isCalm;
  }

  /** Stops the faults. The current job may still fail, but later ones must not. */
  calm(): void {
    this.#isCalm = true;
    this.#calmAt = this.#current.number;
  }

  job(number: number): SimulatedJob {
    return generateJob(number, this.#seed);
  }

  /** Called when a worker starts an attempt. */
  started(job: number, step: number, name: string): void {
    const run = `${job}/${step}/${name}`;
    if (this.#runs.has(run)) this.#fail(new Error(`job ${run} runs a second time`));
    this.#runs.add(run);
    const task = run.slice(0, run.lastIndexOf("-"));
    const count = (this.#attempts.get(task) ?? 0) + 1;
    this.#attempts.set(task, count);
    if (count > 1 && name.startsWith("map")) this.#cover("maps rerun");
    if (count > MAX_ATTEMPTS) this.#fail(new Error(`job ${run} exceeds the limit of attempts`));
  }

  /** Called when the output of a step is complete. */
  published(job: number, step: number, parts: readonly string[]): void {
    const expected = resultOf(this.job(job), step);
    if (JSON.stringify(parts) === JSON.stringify(expected)) return;
    const both = `${JSON.stringify(parts)}, expected ${JSON.stringify(expected)}`;
    this.#fail(new Error(`job ${job}, step ${step}: the result is ${both}`));
  }

  /** Called when a master reports success. Its successor may report the same job again. */
  finished(job: number, { counters, previous }: JobReport): void {
    const generated = this.job(job);
    const found = [...previous.map((each) => each.counters), counters];
    const expected = generated.partitions.map((_, step) => countersOf(generated, step));
    if (JSON.stringify(found) !== JSON.stringify(expected)) {
      const both = `${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`;
      this.#fail(new Error(`job ${job}: counters are ${both}`));
    }
    if (job !== this.#current.number) return;
    this.#cover("jobs finished");
    if (this.#current.partitions.includes(0)) this.#cover("map-only jobs");
    if (this.#current.partitions.length > 1) this.#cover("chains finished");
    if (this.#isCalm) this.#finishedSinceCalm++;
    this.#next();
  }

  failed(job: number, error: unknown): void {
    if (job !== this.#current.number) return;
    const code = error instanceof MapReduceError ? error.code : undefined;
    const isExpected = code === "task-failed" || code === "worker-lost";
    if (!isExpected || job > this.#calmAt) {
      this.#fail(new Error(`job ${job} failed: ${String(error)}`, { cause: error }));
    }
    this.#cover("jobs failed");
    this.#next();
  }

  #next(): void {
    this.#current = generateJob(this.#current.number + 1, this.#seed);
  }
}
