/**
 * Limits the calls to the decision store that no lock is waiting for: those of sagas, and the
 * lookup of an ID. Thousands of them would otherwise queue in the store's client, ahead of the
 * decisions of prepared transactions, and use up their own deadlines there.
 */
import type { Decisions } from "./decisions.ts";
import { TransactionsError } from "./transactions-error.ts";

const MAX_IN_FLIGHT = 64;
const MAX_WAITING = 1_000_000;

interface Waiter {
  readonly start: () => void;
  readonly fail: (error: unknown) => void;
}

/**
 * Returns a view of the store whose calls wait their turn. When one finds the store unavailable,
 * those that are waiting fail too, so each call ends within two deadlines of an outage.
 *
 * @param decisions A store whose calls have a deadline.
 */
export function queuedDecisions(decisions: Decisions): Decisions {
  const waiting = new Set<Waiter>();
  let inFlight = 0;

  const wait = (): Promise<void> =>
    new Promise((start, fail) => {
      if (waiting.size >= MAX_WAITING) {
        const message = `${MAX_WAITING} calls are already waiting for the decision store`;
        throw new TransactionsError("unavailable", message);
      }
      waiting.add({ start, fail });
    });

  const queued = async <T>(call: () => Promise<T>): Promise<T> => {
    if (inFlight < MAX_IN_FLIGHT) inFlight++;
    else await wait();
    try {
      return await call();
    } catch (error) {
      if (error instanceof TransactionsError && error.code === "unavailable") {
        for (const waiter of waiting) waiter.fail(error);
        waiting.clear();
      }
      throw error;
    } finally {
      const [next] = waiting;
      if (next && waiting.delete(next)) next.start();
      else inFlight--;
    }
  };

  return {
    ...decisions,
    decide: (keys, decision) => queued(() => decisions.decide(keys, decision)),
    find: (keys) => queued(() => decisions.find(keys)),
    list: (prefix) => queued(() => decisions.list(prefix)),
    remove: (key) => queued(() => decisions.remove(key)),
  };
}
