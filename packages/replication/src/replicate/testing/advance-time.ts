import { pause } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import type { Replicated } from "../api/replicated.ts";
import type { Replica } from "../replica/replica.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import type { TestClock } from "./test-clock.ts";

export interface TestMember {
  readonly node: Pick<Replicated<unknown, unknown>, "status" | "ready"> & {
    fireTimer(timer: ScheduledCall): Promise<void>;
  };
  readonly replica: Replica;
}

interface Parts {
  readonly clock: TestClock;
  /** Returns the members that are not isolated. */
  readonly members: () => TestMember[];
  /** The longest time without progress. */
  readonly timeoutMs: number;
  readonly retryMs: number;
}

/** Bounds the calls that one step adds to a node's queue. */
const MAX_STEP_TIMERS = 1_000;

/**
 * Moves a test cluster's clock from one timer to the next. Each step waits for its commit, because
 * a timer may schedule another before the next one, and the time in the log cannot go back.
 */
export async function advanceTime(parts: Parts, durationMs: number): Promise<void> {
  const { clock, members } = parts;
  const startMs = clock.wallTime();
  clock.hold(startMs);
  try {
    await runTimersUntil(parts, startMs + durationMs);
    clock.hold(startMs + durationMs);
    await Promise.allSettled(members().map(({ node }) => node.ready()));
  } finally {
    clock.release();
  }
}

async function runTimersUntil(
  { clock, members, timeoutMs, retryMs }: Parts,
  endMs: number,
): Promise<void> {
  /** The replica that is known to have every resolved call. */
  let current: Replica | undefined;
  // The last step that moved the time or found fewer timers. An endless chain of due timers does
  // neither, and so runs into the timeout.
  let progress = { timeMs: -Infinity, timers: Infinity, atMs: clock.now() };
  let problem = "";
  while (clock.now() - progress.atMs <= timeoutMs) {
    const leader = members().find(({ node }) => node.status().isLeader && node.status().isReady);
    if (!leader || leader.replica !== current) {
      problem = "no leader is ready; keep two nodes running and connected";
      current = await leader?.node.ready().then(
        () => leader.replica,
        () => undefined,
      );
      if (!current) await pause(clock, retryMs);
      continue;
    }
    const { timers } = current;
    const [next] = timers.due(endMs, 1);
    if (!next) return;
    const timeMs = Math.max(clock.wallTime(), Math.ceil(next.atMs));
    const { size } = timers;
    clock.hold(timeMs);
    await Promise.all(timers.due(timeMs, MAX_STEP_TIMERS).map((due) => leader.node.fireTimer(due)));
    if (current.timers.get(next.name) === next) {
      problem = `the timer ${describeValue(next.name)} could not be committed`;
      current = undefined;
    } else if (timeMs > progress.timeMs || size < progress.timers) {
      progress = { timeMs, timers: size, atMs: clock.now() };
    } else {
      problem = `timers such as ${describeValue(next.name)} keep scheduling others that are already due`;
    }
  }
  const message = `the time has not advanced for ${timeoutMs} ms (timeoutMs): ${problem}`;
  throw new ReplicationError("unavailable", message);
}
