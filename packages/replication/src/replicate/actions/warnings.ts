/** Warnings about this node's code. */
import { emitWarning } from "@quorate/runtime/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Collection } from "../state/collection-view.ts";
import { describeOrphan, type Timers } from "../timers/timers.ts";

/** A returned collection of this size is reported even if the action seems to return it on purpose. */
const LARGE_COLLECTION = 1_000;
/** Shared by the nodes of a process, so that a test cluster warns once. */
const reportedActions = new WeakSet<object>();

export function warnAboutInitialState(): void {
  emitWarning(
    "QUORATE_STATE_DIFFERS",
    "this node's state option is ignored, because the cluster was created with a different one; " +
      "pass the same state to every node, and load data with restore() or an action",
  );
}

/** Only the source text distinguishes `return cart.add(item)` from `cart.add(item); return cart`. */
export function warnAboutReturnedCollection(
  name: string,
  action: object,
  result: Collection,
): void {
  if (reportedActions.has(action)) return;
  const source = Function.prototype.toString.call(action);
  const isAccidental = /\.(set|add)\(/.test(source) && !/\breturn +[\w$]+\s*[;}\n]/.test(source);
  if (!isAccidental && result.size < LARGE_COLLECTION) return;
  reportedActions.add(action);
  const [kind, method] = result instanceof Map ? ["Map", "set"] : ["Set", "add"];
  emitWarning(
    "QUORATE_RETURNED_COLLECTION",
    `the action ${describeValue(name)} returns a whole ${kind} of the state, as ${method}() does, ` +
      "so each call copies all its entries; write the action with braces and without return, " +
      `or return new ${kind}(...) if the caller needs them`,
    { action: name },
  );
}

export function explainTimers({ orphan, failed }: Timers): string[] {
  return [...(orphan ? [describeOrphan(orphan)] : []), ...failed.explain()];
}
