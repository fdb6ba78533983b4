import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskReport } from "../task-report.ts";
import type { Job } from "./job.ts";

/** Throws `invalid-job` if a task's `map` or `reduce` would lose data by misusing the API. */
export class MistakeWatch {
  readonly #job: Job;
  readonly #role: "map" | "reduce";
  #hasReturnedData = false;

  constructor(job: Job, role: "map" | "reduce") {
    this.#job = job;
    this.#role = role;
  }

  /** Rejects a call such as `write(key, value)`, given the arguments of `write`. */
  checkWrite(record: unknown, second: unknown, third: unknown): void {
    if (second === undefined || isCallOfForEach(record, second, third)) return;
    this.#reject("passed write a second argument; pass one record, as in write({ key, value })");
  }

  /** Called with each result of the job's function. */
  checkResult(result: unknown): void {
    this.#hasReturnedData ||= isData(result);
  }

  /** Called when `values` is iterated again after its end. */
  readonly onSecondIteration = (): never =>
    this.#reject(
      "iterated values again after their end; to read them twice, copy them: [...values]",
    );

  /**
   * Called after the task's last record. A result is only a mistake if there is no output, because
   * an arrow function such as `(x) => (isWanted(x) ? write(x) : skipped++)` has one too.
   */
  report(hasOutput: boolean): Pick<TaskReport, "mistake"> {
    if (!this.#hasReturnedData || hasOutput) return {};
    const emits = this.#role === "map" && this.#job.kind === "reduce";
    const call = emits ? "pairs.emit(key, value)" : "write(record)";
    const problem = `returned a value and produced nothing; call ${call}, or return nothing`;
    return { mistake: this.#describe(problem) };
  }

  /** Ends a task on Hadoop, which cannot learn whether other tasks have output. */
  finishAlone(hasOutput: boolean): void {
    const { mistake } = this.report(hasOutput);
    if (mistake !== undefined) throw new MapReduceError("invalid-job", mistake);
  }

  #reject(problem: string): never {
    throw new MapReduceError("invalid-job", this.#describe(problem));
  }

  #describe(problem: string): string {
    return `${this.#role} of job "${this.#job.name}" ${problem}`;
  }
}

/** `collection.forEach(write)` passes each element with its key and the collection. */
function isCallOfForEach(element: unknown, key: unknown, collection: unknown): boolean {
  if (typeof collection !== "object" || collection === null) return false;
  if (typeof Reflect.get(collection, "has") === "function") return true;
  return typeof key !== "object" && Object.is(Reflect.get(collection, key as string), element);
}

/** False for the results of `isWanted && write(x)` and `list.map((x) => isWanted && write(x))`. */
function isData(result: unknown): boolean {
  if (!result || result === true) return false;
  return !Array.isArray(result) || result.some(isData);
}
