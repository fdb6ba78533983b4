/** The limits and the batching of calls, which are the same on a node and on a client. */
import type { Durations } from "@quorate/runtime/metrics";
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import { ReplicationError } from "../../replication-error.ts";
import type { Call } from "../entries/entry.ts";
import { type SizeLimit, ValueCopier } from "../state/value-copier.ts";

const MAX_PENDING_CALLS = 100_000;
const MAX_PENDING_BYTES = 64 * 1024 * 1024;
/** A larger call travels alone, so that only that call can be too large for the log. */
export const MAX_BATCH_BYTES: number = 128 * 1024;

/** An attempt that ends without a result after this long may have blocked the node that ran it. */
export const SLOW_ATTEMPT_MS = 500;

export const CALLS: OperationChannel<"replicate:call"> = new OperationChannel("replicate:call");

/** Counters since the node or the client started, and one gauge. */
export interface CallMetrics {
  /** Calls made on this node or client. A node also counts those that it has served for clients. */
  readonly calls: number;
  /** Calls that the cluster could not serve. An error thrown by an action does not count. */
  readonly failedCalls: number;
  readonly pendingCalls: number;
}

export const CALL_METRICS: MetricTable<CallMetrics & { call: Durations }> = {
  calls: ["counter", "Calls made on this node or client, or served for clients."],
  failedCalls: ["counter", "Calls that the cluster could not serve."],
  pendingCalls: ["gauge", "Calls that wait for their result."],
  call: ["histogram", "Time from a call until its result or failure."],
};

/** Copies the arguments, and estimates their size. @throws {ReplicationError} `not-storable`, `too-large`. */
export function copyCall(
  name: string,
  given: readonly unknown[],
  limit?: SizeLimit,
  key?: string,
): { call: Call; bytes: number } {
  const copier = new ValueCopier({ limit });
  const args = given.map((arg, at) => copier.copy(arg, () => `${name}(): arguments[${at}]`));
  const bytes = copier.bytes + name.length + 10;
  if (key === undefined) return { call: [name, args], bytes };
  return { call: [name, args, undefined, key], bytes: bytes + 3 * key.length };
}

/** @throws {ReplicationError} `overloaded`, after calling `onFull`. */
export function requireRoom(
  calls: number,
  bytes: number,
  moreBytes: number,
  onFull: () => void,
): void {
  if (calls === 0 || (calls < MAX_PENDING_CALLS && bytes + moreBytes <= MAX_PENDING_BYTES)) return;
  onFull();
  const pending = `${calls} calls with about ${bytes} bytes`;
  throw new ReplicationError("overloaded", `${pending} are pending; await some of them first`);
}

/** Removes and returns the first calls that fit in a batch. */
export function takeBatch<T extends { readonly bytes: number }>(
  waiting: T[],
  maxCalls: number = Infinity,
  maxBytes: number = MAX_BATCH_BYTES,
): T[] {
  let count = 0;
  let bytes = 0;
  for (const pending of waiting) {
    bytes += pending.bytes;
    if ((bytes > maxBytes && count > 0) || count === maxCalls) break;
    count++;
  }
  return waiting.splice(0, count);
}
