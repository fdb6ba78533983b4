import { emitWarning } from "@quorate/runtime/internal";
import { isPromiseLike } from "../../base/is-promise-like.ts";

type Next = IteratorResult<unknown>;

const DONE: Next = { done: true, value: undefined };

/** Takes values from an iterator that cannot be read again, until the run stops. */
export class Intake {
  /** Set by `stop`. No read starts afterwards. */
  isStopped = false;
  /** Whether the iteration was ended because of `stop`. */
  isCut = false;
  /** The ID of the source, for warnings. */
  source = "";
  #abandonRead: (() => void) | undefined;

  /**
   * Returns the iterator's next result, or the end after `stop`.
   *
   * @param graceMs How long a pending read is awaited after `stop`. An idle one never settles.
   */
  next(
    iterator: Iterator<unknown> | AsyncIterator<unknown>,
    graceMs: number,
  ): Next | Promise<Next> {
    if (this.isStopped) return this.#cut();
    const next = iterator.next();
    if (!isPromiseLike(next)) return next;
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      this.#abandonRead = () => (timer = setTimeout(() => resolve(this.#cut()), graceMs));
      const settle = (result: Next): void => {
        this.#abandonRead = undefined;
        clearTimeout(timer);
        if (this.isCut && !result.done) this.#warnOfLateValue();
        resolve(result);
      };
      // A program that shuts down may abort or destroy the input right after `stop()`.
      next.then(settle, (error) => (this.isStopped ? settle(this.#cut()) : reject(error)));
    });
  }

  stop(): void {
    this.isStopped = true;
    this.#abandonRead?.();
  }

  #cut(): Next {
    this.isCut = true;
    return DONE;
  }

  #warnOfLateValue(): void {
    const message = `the pipeline dropped a value that source ${this.source} yielded after stop()`;
    emitWarning("QUORATE_RECORDS_DROPPED", message, { count: 1, operators: [this.source] });
  }
}
