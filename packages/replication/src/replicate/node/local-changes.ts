/** Connects `changes()` to the node that it runs on. */
import { type Clock, pause } from "@quorate/runtime";
import type { ReplicatedLog } from "../../replicated-log.ts";
import type { Feed } from "../archive/feed.ts";
import { ATTEMPT_MS, NO_HISTORY } from "../protocol/client-protocol.ts";
import type { ChangeSource } from "../protocol/follow-changes.ts";
import type { Readiness } from "../readiness/readiness.ts";

interface Parts {
  readonly log: ReplicatedLog;
  readonly feed: Feed | undefined;
  readonly readiness: Readiness;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

const RETRY_MS = 100;

export function localChanges({ log, feed, readiness, timeoutMs, clock }: Parts): ChangeSource {
  const canServe = (): boolean => readiness.isReadable && log.status().leader !== undefined;
  return {
    async send(after, signal) {
      if (!feed)
        return { kind: "rejected", problem: { code: "invalid-option", message: NO_HISTORY } };
      await readiness.until(canServe, clock.now() + Math.min(ATTEMPT_MS, timeoutMs), signal);
      if (canServe()) return feed.serve(after, signal);
      const { code, message } = readiness.unavailable("the node cannot serve");
      return { kind: "retry", problem: { code, message }, mayBeApplied: false };
    },
    retries: () => () => pause(clock, RETRY_MS),
    problem: (last) => last,
    requireRunning: () => readiness.requireRunning(),
    timeoutMs,
    clock,
  };
}
