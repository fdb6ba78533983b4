import { is } from "@quorate/runtime/options/internal";
import { CheckerError, validate } from "../checker/checker-error.ts";
import type { Invocation, Operation } from "./operation.ts";

/** Options for a `History`. */
export interface HistoryOptions {
  /**
   * Maximum number of operations, including failed ones. One more throws `history-full`.
   *
   * @default 1_000_000
   */
  readonly maxOperations?: number;
}

/** Dependencies of a `History`. */
export interface HistoryDependencies {
  /**
   * Returns the time of a call or return, and must never decrease. Events with equal times count as
   * concurrent, so a coarse clock hides violations. The default is a counter, which gives the most
   * precise order and is correct whenever one thread records all clients.
   */
  readonly now?: () => number;
}

/** Identifies an operation in `complete` and `fail`. */
export type OperationHandle = number;

type Recorded<Input extends Invocation, Output> =
  | { readonly kind: "open" | "completed"; readonly operation: Operation<Input, Output> }
  | { readonly kind: "failed" };

const CLIENT = is.either(is.string, is.number());
const INPUT = is.object("an object such as { op, key }");

/**
 * Records client operations and their results. Call `invoke` before sending a request, and
 * `complete` or `fail` after its response arrives. An interval that is too long only weakens the
 * check, but one that is too short causes false violations. Inputs and outputs are not copied, so
 * do not modify them afterward.
 */
export class History<Input extends Invocation = Invocation, Output = unknown> {
  readonly #recorded: Recorded<Input, Output>[] = [];
  readonly #maxOperations: number;
  readonly #now: () => number;

  constructor(options: HistoryOptions = {}, dependencies: HistoryDependencies = {}) {
    const { maxOperations = 1_000_000 } = validate.options("History", options, {
      maxOperations: is.integer({ min: 1 }),
    });
    const { now } = validate.options("History", dependencies, { now: is.function });
    this.#maxOperations = maxOperations;
    let sequence = 0;
    this.#now = now ?? (() => sequence++);
  }

  /**
   * Records the start of an operation. After a timeout, call neither `complete` nor `fail`: the
   * operation stays open, with an unknown outcome. Its client should continue under a new name,
   * because its later operations may overlap this one.
   *
   * @throws {CheckerError} `history-full`, `invalid-option`. Nothing is recorded.
   */
  invoke(client: string, input: Input): OperationHandle {
    validate.argument("client", client, CLIENT);
    validate.argument("input", input, INPUT);
    if (this.#recorded.length >= this.#maxOperations) {
      const message = `the history is full: maxOperations is ${this.#maxOperations}`;
      throw new CheckerError("history-full", message);
    }
    const operation = { client, input, call: this.#now(), return: null };
    return this.#recorded.push({ kind: "open", operation }) - 1;
  }

  /**
   * Records that the operation took effect and returned `output`. An `output` of `undefined`
   * matches any result, so pass `null` for a read that found nothing.
   *
   * @throws {CheckerError} `already-settled`.
   */
  complete(handle: OperationHandle, output?: Output): void {
    const operation = { ...this.#open(handle), output, return: this.#now() };
    this.#recorded[handle] = { kind: "completed", operation };
  }

  /**
   * Removes an operation that is known to have had no effect and never will. If that is not
   * certain, leave it open.
   *
   * @throws {CheckerError} `already-settled`.
   */
  fail(handle: OperationHandle): void {
    this.#open(handle);
    this.#recorded[handle] = { kind: "failed" };
  }

  /** A new array of the completed and open operations, in call order. */
  get operations(): Operation<Input, Output>[] {
    return this.#recorded.flatMap((each) => (each.kind === "failed" ? [] : [each.operation]));
  }

  #open(handle: OperationHandle): Operation<Input, Output> {
    const recorded = this.#recorded[handle];
    if (recorded?.kind === "open") return recorded.operation;
    const state = recorded ? `has already ${recorded.kind}` : "was never invoked";
    throw new CheckerError("already-settled", `operation ${handle} ${state}`);
  }
}
