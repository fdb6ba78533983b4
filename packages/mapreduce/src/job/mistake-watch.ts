import { warnOnce } from "../warn-once.ts";
import type { Job } from "./job.ts";

/**
 * Warns if a task's `map` or `reduce` appears to lose data by misusing the API. These are warnings
 * and not errors, because a correct job can look the same: `Array.from(values, write)` also passes
 * two arguments.
 */
export class MistakeWatch {
  readonly #job: Job;
  readonly #role: "map" | "reduce";
  #hasReturned = false;
  #hasExtraArgument = false;

  constructor(job: Job, role: "map" | "reduce") {
    this.#job = job;
    this.#role = role;
  }

  /**
   * Detects a call such as `write(key, value)`, given the second and third arguments of `write`. A
   * call with both is not a mistake, because `array.forEach(write)` passes both.
   */
  checkWrite(second: unknown, third: unknown): void {
    if (second !== undefined && third === undefined) this.#hasExtraArgument = true;
  }

  /**
   * Detects data that the job's function returned instead of writing it. Booleans and empty arrays,
   * as from `isWanted && write(x)` and `[].map(write)`, do not count as data.
   */
  checkResult(result: unknown): void {
    if (!result || result === true) return;
    this.#hasReturned ||= !Array.isArray(result) || result.length > 0;
  }

  /** Called when `values` is iterated again after its end. */
  readonly onSecondIteration = (): void => {
    this.#warn("iterated values again after their end; to read them twice, copy them: [...values]");
  };

  /** Called when the task has succeeded. */
  finish(hasOutput: boolean): void {
    if (this.#hasExtraArgument) {
      this.#warn("passed write a second argument, which is ignored; write one record instead");
    }
    if (!this.#hasReturned || hasOutput) return;
    const emits = this.#role === "map" && this.#job.kind === "reduce";
    const call = emits ? "pairs.emit(key, value)" : "write(record)";
    this.#warn(`returned a value, which is ignored, and produced nothing; call ${call}`);
  }

  #warn(problem: string): void {
    const message = `${this.#role} of job "${this.#job.name}" ${problem}`;
    warnOnce(this.#job, "QUORATE_JOB_MISTAKE", message, { job: this.#job.name });
  }
}
