import type { LongWaitAdvice } from "../acquire/long-waits.ts";

interface Call {
  readonly tick: number | string;
}

/**
 * The unsettled `once` calls of one `Locks`. A long wait for a tick that another instance is running
 * is expected. A long wait behind a different tick means that ticks are piling up.
 */
export class PendingTicks {
  /** The calls of each job, oldest first. */
  readonly #jobs = new Map<string, Set<Call>>();

  async track<R>(
    job: string,
    tick: Call["tick"],
    run: (advice: LongWaitAdvice) => Promise<R>,
  ): Promise<R> {
    const call: Call = { tick };
    const calls = this.#jobs.getOrInsertComputed(job, () => new Set());
    calls.add(call);
    try {
      return await run(() => advise(call, calls));
    } finally {
      calls.delete(call);
      if (calls.size === 0) this.#jobs.delete(job);
    }
  }
}

function advise({ tick }: Call, [oldest]: ReadonlySet<Call>): string | undefined {
  if (!oldest || oldest.tick === tick) return undefined;
  return (
    `Tick ${tick} of once() is queued behind tick ${oldest.tick}, so the job hangs or is slower ` +
    "than its schedule. Give its body a timeout, and restart the holder if it hangs."
  );
}
