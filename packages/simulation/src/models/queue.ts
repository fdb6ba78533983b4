import type { Rule } from "@quorate/runtime/options/internal";
import { CheckerError } from "../checker/checker-error.ts";
import { byKey, checkValue, type Model, type Scalar, unknownOperation } from "./model.ts";

/** The operations of `queueModel`. */
export type QueueInput =
  | { readonly op: "enqueue"; readonly key: string; readonly value: Scalar }
  | { readonly op: "dequeue"; readonly key: string };

/** The value that a `dequeue` returned, or `null` if the queue was empty. Ignored for `enqueue`. */
export type QueueOutput = Scalar;

/**
 * The queued values, oldest first, each as JSON followed by a newline. A state is therefore its own
 * key, and a dequeue copies nothing.
 */
export type QueueState = string;

const ELEMENT: Rule = { expected: "defined", accepts: (value) => value !== undefined };

/** An unbounded FIFO queue per key, initially empty. `null` cannot be enqueued. */
export function queueModel(): Model<QueueState, QueueInput, QueueOutput> {
  return { name: "queue", initial: "", step, stateKey, partition: byKey, readOnly, values };
}

function step(
  state: QueueState,
  input: QueueInput,
  output: QueueOutput | undefined,
): QueueState | undefined {
  switch (input.op) {
    case "enqueue":
      if (input.value === null) {
        const message = "cannot enqueue null, because a dequeue returns null for an empty queue";
        throw new CheckerError("unknown-operation", message);
      }
      checkValue(input, ELEMENT);
      return `${state}${JSON.stringify(input.value)}\n`;
    case "dequeue": {
      if (output === null) return state === "" ? state : undefined;
      if (output === undefined) return state.slice(state.indexOf("\n") + 1);
      const head = `${JSON.stringify(output)}\n`;
      return state.startsWith(head) ? state.slice(head.length) : undefined;
    }
    default:
      throw unknownOperation("queue", input);
  }
}

function stateKey(state: QueueState): Scalar {
  return state;
}

function readOnly(input: QueueInput, output: QueueOutput | undefined): boolean {
  return input.op === "dequeue" && output === null;
}

function values(input: QueueInput, output: QueueOutput | undefined): readonly Scalar[] {
  if (input.op === "enqueue") return [input.value];
  return output === undefined || output === null ? [] : [output];
}
