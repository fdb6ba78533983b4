/** Records the writes of each request to the stores and the queue, whichever client makes them. */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import type { Operation } from "@quorate/runtime/tracing";
import { COORDINATION } from "../nodes/coordination.ts";

interface Writes {
  count: number;
  last?: Call;
}

type Call = Operation<{ readonly operation?: string; readonly store?: string | undefined }>;

const READS: readonly unknown[] = ["get", "range", "read"];
const requests = new AsyncLocalStorage<Writes>();
let isSubscribed = false;

/** Calls the handler of one request. */
export function recordingWrites<T>(handle: () => T): T {
  if (!isSubscribed) {
    subscribe("tracing:quorate:kv:call:start", record);
    subscribe("tracing:quorate:queue:publish:start", record);
    isSubscribed = true;
  }
  return requests.run({ count: 0 }, handle);
}

function record(message: unknown): void {
  const call = message as Call;
  const writes = requests.getStore();
  // A lock is not a result of the request.
  if (!writes || READS.includes(call.details.operation) || call.details.store === COORDINATION) {
    return;
  }
  writes.count++;
  writes.last = call;
}

/** Whether the current request has started a write besides one that was rejected for `reason`. */
export function hasOtherWrite(reason: string): boolean {
  const { count = 0, last } = requests.getStore() ?? {};
  return count > (last?.failure?.endsWith(reason) ? 1 : 0);
}
