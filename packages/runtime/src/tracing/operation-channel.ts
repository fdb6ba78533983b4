import type { TracingChannel } from "node:diagnostics_channel";
import { diagnostics } from "./diagnostics.ts";
import type { Operation, OperationDetails, TraceHeaders } from "./operations.ts";

/**
 * Publishes one kind of operation, with the events of `TracingChannel.tracePromise`. On a hot path,
 * check `hasSubscribers` first, so that an unobserved operation allocates nothing.
 */
export class OperationChannel<Name extends keyof OperationDetails> {
  readonly #channel: TracingChannel<object, object> | undefined;

  constructor(name: Name) {
    this.#channel = diagnostics?.tracingChannel(`quorate:${name}`);
  }

  get hasSubscribers(): boolean {
    const channel = this.#channel;
    if (!channel) return false;
    const { start, asyncEnd, error } = channel;
    return start.hasSubscribers || asyncEnd.hasSubscribers || error.hasSubscribers;
  }

  /**
   * Runs `work` as one operation, and passes on its result or error. The operations that it starts
   * are parts of this one. Without subscribers, it returns the very promise of `work`.
   */
  trace<T>(
    details: OperationDetails[Name],
    work: (operation: Operation<OperationDetails[Name]>) => Promise<T>,
    receivedHeaders?: TraceHeaders,
  ): Promise<T> {
    const operation: Operation<OperationDetails[Name]> = { details, receivedHeaders };
    if (!this.hasSubscribers) return work(operation);
    const { start, end } = this.#channel!;
    let outcome!: Promise<T>;
    start.runStores(operation, () => {
      try {
        outcome = inScopeOf(operation, () => work(operation));
      } catch (error) {
        this.fail(operation, error);
        throw error;
      } finally {
        end.publish(operation);
      }
    });
    return Promise.resolve(outcome).then(
      (result) => {
        this.end(operation);
        return result;
      },
      (error: unknown) => {
        this.fail(operation, error);
        throw error;
      },
    );
  }

  /**
   * Starts an operation that is not one call, or returns undefined without subscribers. Call `end`
   * or `fail` exactly once for it.
   */
  start(
    details: OperationDetails[Name],
    receivedHeaders?: TraceHeaders,
  ): Operation<OperationDetails[Name]> | undefined {
    if (!this.hasSubscribers) return undefined;
    const operation = { details, receivedHeaders };
    const { start, end } = this.#channel!;
    start.runStores(operation, () => end.publish(operation));
    return operation;
  }

  /** @param failure A short code, if the operation failed without an exception. */
  end(operation: Operation<OperationDetails[Name]> | undefined, failure?: string): void {
    if (!operation) return;
    operation.failure ??= failure;
    this.#channel!.asyncStart.publish(operation);
    this.#channel!.asyncEnd.publish(operation);
  }

  fail(operation: Operation<OperationDetails[Name]> | undefined, error: unknown): void {
    if (!operation) return;
    operation.error = error;
    this.#channel!.error.publish(operation);
    this.end(operation);
  }
}

/** Runs `work` as a part of `operation`, or unchanged if there is none. */
export function inScopeOf<T>(
  operation: Pick<Operation<unknown>, "scope"> | undefined,
  work: () => T,
): T {
  return operation?.scope ? operation.scope(work) : work();
}
