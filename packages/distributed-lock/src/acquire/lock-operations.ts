import type { Operation } from "@quorate/runtime/tracing";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { Hold } from "./hold.ts";

/** The `kind` in the details of `lock:wait` and `lock:hold`. */
export type LockKind =
  | "mutex"
  | "mutexes"
  | "read"
  | "write"
  | "semaphore"
  | "election"
  | "barrier"
  | "once";

/** An operation that other work can run inside. */
export type Scoped = Pick<Operation<unknown>, "scope" | "error">;

export const WAIT: OperationChannel<"lock:wait"> = new OperationChannel("lock:wait");
const HOLD = new OperationChannel("lock:hold");

/**
 * Starts the `lock:hold` of one call. It ends when all its locks are released, or fails when one is
 * lost. Call this after the wait, so that the hold follows the wait instead of being a part of it.
 */
export function traceHold(kind: LockKind, held: Hold | readonly Hold[]): Scoped | undefined {
  if (!HOLD.hasSubscribers) return undefined;
  const holds = [held].flat();
  const operation = HOLD.start({ name: holds[0]!.place.queue, kind });
  let remaining = holds.length;
  const onEnded = (isLost: boolean): void => {
    if (remaining === 0) return;
    remaining = isLost ? 0 : remaining - 1;
    if (remaining === 0) HOLD.end(operation, isLost ? "lock-lost" : undefined);
  };
  for (const hold of holds) hold.onEnded(onEnded);
  return operation;
}
