import type { Cancellation } from "../cancellation.ts";
import { decodePermits } from "../core/admission.ts";
import { LockError } from "../lock-error.ts";
import type { LockRequest } from "./acquisition.ts";

/** Equal tries that run at the same time. Each success allows one more, up to the maximum. */
const FIRST_IN_FLIGHT = 4;
const MAX_IN_FLIGHT = 100;

type Turn = "start" | "busy" | Error;

interface Line {
  inFlight: number;
  limit: number;
  /** The number of callers that have had to queue, which is also the next one's key. */
  arrivals: number;
  /** The callers that have not started, by their number of arrival. */
  readonly queued: Map<number, (turn: Turn) => void>;
}

/**
 * Keeps a burst of equal tries (calls that do not wait, for the same locks) from delaying other
 * requests. Only a few run at a time. If one finds the lock busy, all that were queued before it
 * started get the same result: it ran entirely within their calls, so the lock was busy during
 * each.
 */
export class TryTurns {
  readonly #lines = new Map<string, Line>();

  /** @param attempt Resolves to `undefined` if the lock is busy. */
  async run<T>(
    wanted: readonly LockRequest[],
    signal: Cancellation,
    attempt: () => Promise<T | undefined>,
  ): Promise<T | undefined> {
    const key = keyOf(wanted);
    const line: Line = this.#lines.get(key) ?? {
      inFlight: 0,
      limit: FIRST_IN_FLIGHT,
      arrivals: 0,
      queued: new Map(),
    };
    this.#lines.set(key, line);
    if (line.inFlight < line.limit) line.inFlight++;
    else if ((await waitForTurn(line, signal)) === "busy") return undefined;
    const { arrivals } = line;
    try {
      const result = await attempt();
      if (result === undefined) answer(line, arrivals, "busy");
      line.limit = result === undefined ? FIRST_IN_FLIGHT : Math.min(line.limit + 1, MAX_IN_FLIGHT);
      return result;
    } catch (error) {
      // Otherwise each turn would wait for a timeout of its own.
      if (error instanceof LockError && error.code === "unreachable") {
        answer(line, Infinity, new LockError(error.code, error.message, { cause: error.cause }));
      }
      throw error;
    } finally {
      line.inFlight--;
      startQueued(line);
      if (line.inFlight === 0) this.#lines.delete(key);
    }
  }
}

function keyOf(wanted: readonly LockRequest[]): string {
  const { role, totalPermits, metadata } = wanted[0]!;
  const names = wanted.map(({ queue }) => queue);
  return [role, totalPermits, decodePermits(metadata).permits, ...names].join("\n");
}

function waitForTurn(line: Line, signal: Cancellation): Promise<Turn> {
  return new Promise((resolve, reject) => {
    const number = line.arrivals++;
    const abort = (): void => settle(signal.reason as Error);
    const settle = (turn: Turn): void => {
      line.queued.delete(number);
      signal.removeEventListener("abort", abort);
      if (typeof turn === "string") resolve(turn);
      else reject(turn);
    };
    line.queued.set(number, settle);
    signal.addEventListener("abort", abort);
    if (signal.aborted) abort();
  });
}

/** Settles the queued callers whose number of arrival is below `arrivals`. */
function answer({ queued }: Line, arrivals: number, turn: Turn): void {
  for (const [number, settle] of queued) {
    if (number >= arrivals) return;
    settle(turn);
  }
}

function startQueued(line: Line): void {
  for (const settle of line.queued.values()) {
    if (line.inFlight >= line.limit) return;
    line.inFlight++;
    settle("start");
  }
}
