import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskReport } from "../task-report.ts";
import type { Job, ReduceJob } from "./job.ts";

/** Throws `invalid-job` if a task's `map` or `reduce` would lose data by misusing the API. */
export class MistakeWatch {
  readonly #job: Job;
  readonly #role: "map" | "reduce";
  /** Whether the job's function declares too few parameters to receive `pairs` or `write`. */
  readonly #lacksOutput: boolean;
  #hasReturnedData = false;
  /** The calls of `write` with a position, as an iterator's `forEach` passes it, in the current call. */
  #positions = 0;
  #isIterated = false;

  /** @param source The index of the input whose `map` is watched. Undefined for the `reduce`. */
  constructor(job: Job, source?: number) {
    this.#job = job;
    this.#role = source === undefined ? "reduce" : "map";
    const { length } = source === undefined ? (job as ReduceJob).reduce : job.sources[source]!.map;
    // A wrapper such as `(...all) => inner(...all)` declares no parameter.
    this.#lacksOutput = length > 0 && length < (source === undefined ? 3 : 2);
  }

  /** Rejects a call such as `write(key, value)`, given the arguments of `write`. */
  checkWrite(record: unknown, second: unknown, third: unknown): void {
    if (second === undefined || isCallOfForEach(record, second, third)) return;
    const isPosition =
      Number.isInteger(second) &&
      (second as number) >= 0 &&
      (second as number) <= this.#positions++;
    if (isPosition && third === undefined) return;
    this.#reject("passed write a second argument; pass one record, as in write({ key, value })");
  }

  /** Ends one call of the job's function: resets the checks of that call, and records its result. */
  finishCall(result: unknown): void {
    this.#positions = 0;
    this.#isIterated = false;
    if (this.#lacksOutput) this.#hasReturnedData ||= isData(result);
  }

  /** Returns the `values` of a `reduce`, which give `iterator` to one loop per call. */
  valuesOf<V>(iterator: IterableIterator<V>): Iterable<V> {
    return new Values(() => {
      if (this.#isIterated)
        this.#reject("iterated values again; to read them twice, copy them: [...values]");
      this.#isIterated = true;
      return iterator;
    });
  }

  /** Called after the task's last record. With a rest parameter, the function can still have output. */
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

/** Not a plain object, which an output would write as `{}`. */
class Values<V> implements Iterable<V> {
  readonly #open: () => Iterator<V>;

  constructor(open: () => Iterator<V>) {
    this.#open = open;
  }

  [Symbol.iterator](): Iterator<V> {
    return this.#open();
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
