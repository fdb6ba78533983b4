import { describeValue } from "@quorate/runtime/options/internal";
import { checkedOperations } from "../history/check-operations.ts";
import type { Invocation, Operation } from "../history/operation.ts";
import { byKey, type Model } from "../models/model.ts";
import { checkModel, invalidModel, synchronous } from "../models/model-contract.ts";
import { CheckerError } from "./checker-error.ts";
import { ConfigurationMemo } from "./configuration-memo.ts";
import { minimize } from "./minimize.ts";
import { checkedOptions, type CheckOptions } from "./options.ts";
import { Search, type SearchBound, type SearchLimits } from "./search.ts";

/** The verdict of `checkLinearizability`. */
export type CheckResult<Input extends Invocation = Invocation, Output = unknown> =
  | Linearizable<Input, Output>
  | Violation<Input, Output>
  | Undecided;

/** An order of the operations explains all of their results. */
export interface Linearizable<Input extends Invocation = Invocation, Output = unknown> {
  readonly kind: "linearizable";
  /**
   * For each partition, one order that explains all results. Includes the open operations that the
   * order needs to have taken effect.
   */
  readonly order: ReadonlyMap<string, readonly Operation<Input, Output>[]>;
}

/** No order of the operations explains their results. */
export interface Violation<Input extends Invocation = Invocation, Output = unknown> {
  readonly kind: "violation";
  /** The model's name. */
  readonly model: string;
  /** The partition with the violation: its key in the built-in models, or "" without partitions. */
  readonly partition: string;
  /**
   * A minimized part of the history that shows the violation, sorted by call. It may be larger than
   * necessary if minimization ran out of steps. Operations still in flight at the point of the
   * contradiction appear as open.
   */
  readonly subHistory: readonly Operation<Input, Output>[];
  /** The longest valid order of some of the operations in `subHistory`. */
  readonly longestOrder: readonly Operation<Input, Output>[];
  /** The operation of `subHistory` at whose return no valid order exists any more. */
  readonly unplaced: Operation<Input, Output>;
  /** The total number of operations in the partition. */
  readonly operations: number;
}

/** The search reached a limit in at least one partition and found no violation in the others. */
export interface Undecided {
  readonly kind: "undecided";
  /** The option whose limit was reached. */
  readonly reason: SearchBound;
  readonly partition: string;
}

/** Budget for minimizing a violation. When it runs out, the violation is reported as it is. */
const MAX_MINIMIZE_STEPS = 5_000_000;

/**
 * Checks whether a history is linearizable: whether each operation can be assigned an instant
 * between its call and its return such that, in that order, `model` produces the recorded results.
 *
 * Partitions are checked one at a time, until the first violation. The search is exponential in the
 * number of concurrent operations and of open writes per partition, so keep both small.
 * `operations` may be in any order, and the same history always gives the same result.
 *
 * A history is malformed if a completed read or dequeue has no output, which would match any state,
 * or if only some of its operations have a key.
 *
 * Source: M. Herlihy, J. Wing, "Linearizability: a correctness condition for concurrent objects",
 * TOPLAS 12(3), 1990. See `Search` for the algorithm.
 *
 * @throws {CheckerError} `malformed-history`, `history-too-short`, `unknown-operation`,
 * `invalid-model`, `invalid-option`.
 */
export function checkLinearizability<State, Input extends Invocation, Output>(
  operations: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
  options: CheckOptions = {},
): CheckResult<Input, Output> {
  const all = checkedOperations(operations);
  checkModel(model);
  const { maxMemoryBytes, maxSteps, minCompletedOperations } = checkedOptions(options);
  if (minCompletedOperations > 0) checkCompletedCount(all, minCompletedOperations);
  checkAgainstModel(all, model);
  if (model.partition === byKey) checkKeys(all);
  const memo = new ConfigurationMemo(maxMemoryBytes);
  const limits: SearchLimits = { stepsLeft: maxSteps };
  const order = new Map<string, readonly Operation<Input, Output>[]>();
  let undecided: Undecided | undefined;
  for (const [partition, group] of partitions(all, model)) {
    const result = new Search(group, model, memo, limits).run(false);
    switch (result.kind) {
      case "placed":
        order.set(partition, result.order);
        break;
      case "stuck":
        return violation(partition, group, result.at, model, { memo, maxSteps });
      case "bounded":
        undecided ??= { kind: "undecided", reason: result.bound, partition };
    }
  }
  return undecided ?? { kind: "linearizable", order };
}

function checkCompletedCount(operations: readonly Operation[], minimum: number): void {
  let completed = 0;
  for (const operation of operations) if (operation.return !== null) completed++;
  if (completed >= minimum) return;
  throw new CheckerError(
    "history-too-short",
    `only ${completed} of ${operations.length} operations completed, ` +
      `but minCompletedOperations is ${minimum}`,
  );
}

/** Finds recording mistakes that the search would accept silently. */
function checkAgainstModel<State, Input extends Invocation, Output>(
  operations: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
): void {
  for (const { input, output, return: returned } of operations) {
    if (returned === null) {
      // The search can skip an open operation, so give the model a chance to reject it here.
      synchronous(model, "step", model.step(model.initial, input, undefined));
    } else if (output === undefined && needsOutput(model, input)) {
      throw new CheckerError(
        "malformed-history",
        `a completed ${input.op} of ${describeValue(input.key)} has no output, so any result ` +
          "would be accepted; record null, not undefined, for a missing value",
      );
    }
  }
}

/** Whether the operation is a read, or a dequeue, whose lost element would otherwise go unnoticed. */
function needsOutput<State, Input extends Invocation, Output>(
  model: Model<State, Input, Output>,
  input: Input,
): boolean {
  if (input.op === "dequeue") return true;
  return synchronous(model, "readOnly", model.readOnly?.(input, undefined)) ?? false;
}

/** A history without any key describes one object. A mixture suggests a misspelled `key`. */
function checkKeys(operations: readonly Operation[]): void {
  const keyless = operations.find(({ input }) => input.key === undefined);
  if (!keyless || operations.every(({ input }) => input.key === undefined)) return;
  throw new CheckerError(
    "malformed-history",
    `a ${keyless.input.op} has no key, so it would be checked separately from the operations that ` +
      `have one; its fields are ${Object.keys(keyless.input).join(", ")}`,
  );
}

function partitions<State, Input extends Invocation, Output>(
  operations: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
): Map<string, Operation<Input, Output>[]> {
  const byPartition = new Map<string, Operation<Input, Output>[]>();
  for (const operation of operations) {
    const partition = synchronous(model, "partition", model.partition?.(operation.input)) ?? "";
    if (typeof partition === "object") {
      // Objects compare by identity, so each operation would be checked in isolation.
      const message = `a key or partition must be a string, not ${describeValue(partition)}`;
      throw new CheckerError("malformed-history", message);
    }
    const group = byPartition.get(partition);
    if (group) group.push(operation);
    else byPartition.set(partition, [operation]);
  }
  return byPartition;
}

function violation<State, Input extends Invocation, Output>(
  partition: string,
  operations: readonly Operation<Input, Output>[],
  stuckAt: Operation<Input, Output>,
  model: Model<State, Input, Output>,
  { memo, maxSteps }: { readonly memo: ConfigurationMemo; readonly maxSteps: number },
): Violation<Input, Output> {
  const limits: SearchLimits = { stepsLeft: MAX_MINIMIZE_STEPS };
  const minimized = minimize(operations, stuckAt, model, {
    isExhausted: () => limits.stepsLeft <= 0,
    fails(candidate) {
      limits.stepsLeft -= candidate.length; // preparing a search takes time too
      if (limits.stepsLeft <= 0) return false;
      return new Search(candidate, model, memo, limits).run(false).kind === "stuck";
    },
  });
  let subHistory = minimized.toSorted((a, b) => a.call - b.call);
  const stepsLeft = Math.max(maxSteps, MAX_MINIMIZE_STEPS);
  let again = new Search(subHistory, model, memo, { stepsLeft }).run(true);
  if (again.kind === "bounded") {
    // Minimizing can make the search harder. The whole partition is known to fit the limits.
    subHistory = operations.toSorted((a, b) => a.call - b.call);
    again = new Search(subHistory, model, memo, { stepsLeft }).run(true);
  }
  if (again.kind !== "stuck") {
    throw invalidModel(model, "the same operations gave two verdicts; its functions must be pure");
  }
  return {
    kind: "violation",
    model: model.name,
    partition,
    subHistory,
    longestOrder: again.longest,
    unplaced: again.at,
    operations: operations.length,
  };
}
