import type { Clock, Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { ConnectionPool } from "./connection-pool.ts";
import { hasStrings, literal, parseJson, selectJson } from "./sql.ts";

/** The interval starts at the minimum with each new wait, and grows after each poll. */
const MIN_INTERVAL_MS = 4;
const MAX_INTERVAL_MS = 100;
const INTERVAL_GROWTH = 1.25;

/** An event to wait for: the contender with token `key` is gone, or queue `key` is not empty. */
export interface QueueEvent {
  readonly kind: "gone" | "joined";
  readonly key: string;
}

interface Subscription extends QueueEvent {
  readonly wake: () => void;
}

const isEvent = hasStrings("kind", "key");

/**
 * Replaces notifications where `LISTEN` does not work, as behind a transaction pooler. One
 * read-only query checks all waits of the store, and none is sent while nothing waits.
 */
export class Poller {
  readonly #pool: ConnectionPool;
  readonly #schema: string;
  readonly #clock: Clock;
  readonly #subscriptions = new Set<Subscription>();
  #intervalMs = MIN_INTERVAL_MS;
  #next: { readonly at: number; readonly timer: Timer } | undefined;
  #isPolling = false;

  constructor(pool: ConnectionPool, schema: string, clock: Clock) {
    this.#pool = pool;
    this.#schema = schema;
    this.#clock = clock;
  }

  /** Calls `wake` once, when a poll finds `event`. Returns a function that unsubscribes. */
  subscribe(event: QueueEvent, wake: () => void): () => void {
    const subscription = { ...event, wake };
    this.#subscriptions.add(subscription);
    this.#intervalMs = MIN_INTERVAL_MS;
    this.#schedule();
    return () => {
      this.#subscriptions.delete(subscription);
      if (this.#subscriptions.size > 0) return;
      this.#next?.timer.cancel();
      this.#next = undefined;
    };
  }

  /** Never postpones a scheduled poll, so a stream of new waits cannot starve the older ones. */
  #schedule(): void {
    if (this.#isPolling || this.#subscriptions.size === 0) return;
    const at = this.#clock.now() + this.#intervalMs;
    if (this.#next && this.#next.at <= at) return;
    this.#next?.timer.cancel();
    const poll = (): void => void outsideTraces(() => this.#poll());
    this.#next = { at, timer: this.#clock.setTimer(this.#intervalMs, poll) };
  }

  async #poll(): Promise<void> {
    this.#next = undefined;
    this.#isPolling = true;
    this.#intervalMs = Math.min(this.#intervalMs * INTERVAL_GROWTH, MAX_INTERVAL_MS);
    const polled = [...this.#subscriptions];
    // A failed poll is repeated. Each wait reports a lasting failure from its own, slower checks.
    const found = await this.#find(polled).catch(() => new Set<string>());
    for (const subscription of polled) {
      if (!found.has(`${subscription.kind} ${subscription.key}`)) continue;
      if (this.#subscriptions.delete(subscription)) subscription.wake();
    }
    this.#isPolling = false;
    this.#schedule();
  }

  /** Returns the events that have happened, each as its kind and key. */
  async #find(events: readonly QueueEvent[]): Promise<Set<string>> {
    const keysOf = (kind: QueueEvent["kind"]): string => {
      const keys = new Set(events.filter((it) => it.kind === kind).map((it) => it.key));
      return `unnest(ARRAY[${[...keys].map(literal).join()}]::text[]) AS key`;
    };
    const contenders = `SELECT FROM ${this.#schema}.contenders`;
    const query = `(
      SELECT 'gone' AS kind, key FROM ${keysOf("gone")}
        WHERE NOT EXISTS (${contenders} WHERE token = key::bigint)
      UNION ALL SELECT 'joined', key FROM ${keysOf("joined")}
        WHERE EXISTS (${contenders} WHERE queue = key))`;
    const found = parseJson(await this.#pool.query(selectJson(query)), isEvent);
    return new Set(found.map(({ kind, key }) => `${kind} ${key}`));
  }
}
