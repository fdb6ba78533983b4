import type { Clock, Random } from "@quorate/runtime";
import { type AttemptId, attemptName } from "../src/tracker/index.ts";
import type { JobOutput } from "../src/cluster/job-plan.ts";
import type { MapReduceCoverage } from "./mapreduce-coverage.ts";

/** The output files of one job, or one step of a chain. */
interface JobFiles {
  /** Uncommitted output, by attempt name. */
  readonly written: Map<string, string>;
  /** Committed output, by task. */
  readonly committed: Map<number, { readonly name: string; readonly text: string }>;
  isFinished: boolean;
  /** Whether this intermediate result was deleted, after the next step or after a failure. */
  isRemoved: boolean;
}

/** One machine's view of a step's output. */
interface StepFiles extends JobOutput {
  write(name: string, text: string): Promise<void>;
  /** Reads one part of the previous step's output. */
  readPrevious(part: number): Promise<string>;
  /** Reads all parts of the previous step's output. */
  previousParts(): Promise<readonly string[]>;
}

/** Dependencies of `SharedOutput`, and the callbacks that check it. */
interface OutputDependencies {
  readonly world: Clock;
  readonly random: Random;
  readonly mayFail: () => boolean;
  readonly cover: (what: MapReduceCoverage) => void;
  readonly fail: (error: Error) => void;
  /** Called when a step's output is complete and final. */
  readonly finished: (job: number, step: number, parts: readonly string[]) => void;
}

/**
 * A file system shared by all machines. An operation takes effect after a delay, even if its caller
 * has crashed by then. Detects a task that is committed twice.
 */
export class SharedOutput {
  readonly #dependencies: OutputDependencies;
  readonly #jobs = new Map<string, JobFiles>();
  /** The commits that were requested and have not run yet. */
  readonly #pendingCommits: string[] = [];

  constructor(dependencies: OutputDependencies) {
    this.#dependencies = dependencies;
  }

  violation(message: string): void {
    this.#dependencies.fail(new Error(message));
  }

  of(job: number, step: number, steps: number, clock: Clock): StepFiles {
    const act = <T>(what: () => T): Promise<T> => this.#later(clock, what);
    const files = this.#files(job, step);
    const name = `job ${job}, step ${step}`;
    return {
      begin: () => act(() => this.#begin(name, job, step)),
      write: (attempt, text) => act(() => void files.written.set(attempt, text)),
      readPrevious: (part) => act(() => this.#partsOf(job, step - 1)[part]!),
      previousParts: () => act(() => this.#partsOf(job, step - 1)),
      commit: (attempt) => {
        const pending = this.#pendingCommits;
        const commit = `${name}, ${attemptName(attempt)}`;
        pending.push(commit);
        return act(() => {
          pending.splice(pending.indexOf(commit), 1);
          // A failure matters most while another master's commit of the attempt is in flight.
          this.#commit(name, files, attempt, pending.includes(commit) ? 0.8 : 0.05);
        });
      },
      discard: (attempt) => act(() => this.#discard(files, attempt)),
      finish: () => act(() => this.#finish(job, step)),
      abort: () =>
        act(() => {
          files.written.clear();
          for (let each = 0; each + 1 < steps; each++) this.#remove(job, each);
        }),
    };
  }

  /** Returns the steps whose intermediate results still exist. */
  intermediateSteps(job: number, steps: number): readonly number[] {
    return Array.from({ length: steps - 1 }, (_, step) => step).filter((step) => {
      const { committed, isRemoved } = this.#files(job, step);
      return committed.size > 0 && !isRemoved;
    });
  }

  #begin(name: string, job: number, step: number): void {
    if (step === 0 || this.#files(job, step - 1).isFinished) return;
    this.violation(`${name} starts before the previous step has finished`);
  }

  #commit(name: string, files: JobFiles, attempt: AttemptId, failureProbability: number): void {
    const { written, committed, isFinished } = files;
    const own = attemptName(attempt);
    const there = committed.get(attempt.task);
    if (there?.name === own) return this.#dependencies.cover("commits repeated");
    const text = written.get(own);
    if (
      text === undefined ||
      (this.#dependencies.mayFail() && this.#dependencies.random.next() < failureProbability)
    ) {
      this.#dependencies.cover("commits failed");
      throw new Error(`${own} cannot be committed`);
    }
    if (there) this.violation(`${name}: ${own} is committed after ${there.name}`);
    if (isFinished) this.violation(`${name}: ${own} is committed after the job`);
    this.#dependencies.cover("commits");
    written.delete(own);
    committed.set(attempt.task, { name: own, text });
  }

  #discard({ written, committed }: JobFiles, attempt: AttemptId): void {
    const name = attemptName(attempt);
    if (committed.get(attempt.task)?.name === name) throw new Error(`${name} is committed`);
    written.delete(name);
  }

  #finish(job: number, step: number): void {
    const files = this.#files(job, step);
    files.isFinished = true;
    this.#dependencies.finished(job, step, partsIn(files));
    if (step > 0) this.#remove(job, step - 1);
  }

  #partsOf(job: number, step: number): readonly string[] {
    const files = this.#files(job, step);
    if (files.isRemoved) throw new Error(`the result of step ${step} has been removed`);
    if (!files.isFinished) this.violation(`job ${job}: step ${step} is read before it is finished`);
    return partsIn(files);
  }

  #remove(job: number, step: number): void {
    const files = this.#files(job, step);
    if (files.committed.size > 0) this.#dependencies.cover("intermediate results removed");
    files.isRemoved = true;
  }

  #files(job: number, step: number): JobFiles {
    const name = `${job}/${step}`;
    const files = this.#jobs.get(name) ?? {
      written: new Map<string, string>(),
      committed: new Map<number, { name: string; text: string }>(),
      isFinished: false,
      isRemoved: false,
    };
    this.#jobs.set(name, files);
    return files;
  }

  /** Runs on the world's clock and responds on the machine's, which may have crashed by then. */
  #later<T>(clock: Clock, what: () => T): Promise<T> {
    const { world, random } = this.#dependencies;
    const doneMs = random.next() < 0.1 ? 2_000 * random.next() : 5 * random.next();
    let result: () => T = () => {
      throw new Error("the operation has not run yet");
    };
    world.setTimer(doneMs, () => {
      try {
        const value = what();
        result = () => value;
      } catch (error) {
        result = () => {
          throw error;
        };
      }
    });
    return new Promise((resolve, reject) => {
      // Clock rates differ, so wait long enough for the operation to have run.
      clock.setTimer(2 * doneMs + 5, () => {
        try {
          resolve(result());
        } catch (error) {
          reject(error);
        }
      });
    });
  }
}

function partsIn({ committed }: JobFiles): readonly string[] {
  return [...committed].sort(([left], [right]) => left - right).map(([, { text }]) => text);
}
