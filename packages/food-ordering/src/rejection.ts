import { KvError } from "@quorate/kv";

/**
 * Converts the failure of a read that precedes any write into a rejection. If the error were thrown
 * instead, the gateway would have to report an unknown outcome.
 *
 * @throws The error itself, unless it is a `KvError` that means the store is unreachable or busy.
 */
export function rejectedBeforeWrite(error: unknown): { kind: "rejected"; reason: "unavailable" } {
  if (error instanceof KvError && ["unavailable", "overloaded", "stopped"].includes(error.code)) {
    return { kind: "rejected", reason: "unavailable" };
  }
  throw error;
}
