/**
 * Joins the events of a feed with the results of the subscriptions' queries. A subscription begins
 * with a `gap` update, which has a log index and the query's result at that index. It then receives
 * each later event once:
 *
 * - None is missed. The query starts when the feed is sure to get every event after some index. It
 *   is linearizable, so its result is at that index or a later one.
 * - None is repeated. Events are buffered while the query runs, and those up to the index of its
 *   result are dropped, because the result includes their effects.
 *
 * Subscriptions with the same topic, query and arguments share a run of the query. None joins a run
 * that has started, whose result could lack a call that resolved before the subscription was made.
 */
import { emitFailure } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { TopicEvent } from "../entries/emitted-events.ts";
import type { Call } from "../entries/entry.ts";
import { defer } from "../history/action-history.ts";
import { encodeValue } from "../state/state-codec.ts";
import { deepCopy } from "../state/value-copier.ts";
import { isObject } from "../state/value-kind.ts";
import type { TopicSubscribeOptions, TopicUpdate } from "./topics.ts";

export interface Subscription extends Pick<TopicSubscribeOptions, "onConnection"> {
  readonly topic: string;
  readonly listener: (update: TopicUpdate<unknown, unknown>) => unknown;
  readonly query: Call | undefined;
  /**
   * The index of its last `gap` update; only later events are delivered. Infinity while one is due.
   */
  gapIndex: number;
  /** The run of its query that it waits for. */
  run?: QueryRun | undefined;
  hasThrown?: true;
}

/** Retries until the signal aborts, and then resolves to undefined. Rejects as the query does. */
export type IndexedQuery = (
  query: Call,
  signal: AbortSignal,
) => Promise<{ readonly index: number; readonly result: unknown } | undefined>;

interface QueryRun {
  /** The encoded topic, query and arguments. */
  readonly key: string;
  readonly query: Call;
  readonly subscriptions: Set<Subscription>;
  readonly cancellation: AbortController;
  /** The events that have arrived since the query started. */
  readonly events: TopicEvent[];
  bytes: number;
}

/** Further queries wait. A gap in the feed restarts the queries of all subscriptions together. */
const MAX_RUNNING_QUERIES = 64;
/** A query is repeated if this much of its topic arrives before its result. */
const MAX_HELD_BYTES = 16 * 1024 * 1024;

export class Subscriptions {
  readonly byTopic: Map<string, Set<Subscription>> = new Map();
  readonly #query: IndexedQuery;
  readonly #onEmptyTopic: (topic: string) => void;
  readonly #waiting = new Map<string, QueryRun>();
  readonly #running = new Map<string, QueryRun>();
  #size = 0;

  constructor(query: IndexedQuery, onEmptyTopic: (topic: string) => void) {
    this.#query = query;
    this.#onEmptyTopic = onEmptyTopic;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns a copy, so that listeners may subscribe and unsubscribe during an iteration. */
  all(): Subscription[] {
    return [...this.byTopic.values()].flatMap((subscriptions) => [...subscriptions]);
  }

  has(subscription: Subscription): boolean {
    return this.byTopic.get(subscription.topic)?.has(subscription) ?? false;
  }

  add(subscription: Subscription): void {
    this.byTopic.getOrInsertComputed(subscription.topic, () => new Set()).add(subscription);
    this.#size++;
  }

  remove(subscription: Subscription): void {
    const { topic } = subscription;
    const others = this.byTopic.get(topic);
    if (!others?.delete(subscription)) return;
    this.#size--;
    this.#leaveRun(subscription);
    if (others.size > 0) return;
    this.byTopic.delete(topic);
    this.#onEmptyTopic(topic);
  }

  /**
   * Starts or restarts a subscription with a `gap` update, after running its query if it has one.
   * The feed must receive every event of its topic after `index`.
   */
  start(subscription: Subscription, index: number): void {
    if (!this.has(subscription)) return;
    if (!subscription.query) return this.#deliverGap(subscription, index, undefined);
    subscription.gapIndex = Infinity;
    this.#leaveRun(subscription);
    subscription.run = this.#nextRun(subscription.topic, subscription.query);
    subscription.run.subscriptions.add(subscription);
  }

  fail(subscription: Subscription, error: unknown): void {
    if (!this.has(subscription)) return;
    this.remove(subscription);
    notify(subscription, { kind: "error", error });
  }

  received(event: TopicEvent): void {
    for (const subscription of this.byTopic.get(event.topic) ?? []) {
      const { run } = subscription;
      if (!run) this.#deliver(subscription, event);
      else if (this.#running.get(run.key) === run) this.#hold(run, event);
    }
  }

  #hold(run: QueryRun, event: TopicEvent): void {
    if (run.events.at(-1) === event) return;
    run.events.push(event);
    run.bytes += event.bytes;
    if (run.bytes <= MAX_HELD_BYTES) return;
    for (const subscription of run.subscriptions) this.start(subscription, event.index);
  }

  #deliverGap(subscription: Subscription, index: number, result: unknown): void {
    subscription.gapIndex = index;
    notify(subscription, { kind: "gap", index, result });
  }

  #deliver(subscription: Subscription, { index, value }: TopicEvent): void {
    if (index > subscription.gapIndex)
      notify(subscription, { kind: "event", index, event: deepCopy(value) });
  }

  #nextRun(topic: string, query: Call): QueryRun {
    const key = encodeValue([topic, query]).toBase64();
    return this.#waiting.getOrInsertComputed(key, () => {
      defer(() => this.#runQueries());
      const cancellation = new AbortController();
      return { key, query, subscriptions: new Set(), cancellation, events: [], bytes: 0 };
    });
  }

  #leaveRun(subscription: Subscription): void {
    const { run } = subscription;
    subscription.run = undefined;
    if (!run?.subscriptions.delete(subscription) || run.subscriptions.size > 0) return;
    run.cancellation.abort();
    for (const runs of [this.#waiting, this.#running])
      if (runs.get(run.key) === run) runs.delete(run.key);
  }

  #runQueries(): void {
    for (const [key, run] of this.#waiting) {
      if (this.#running.size >= MAX_RUNNING_QUERIES) return;
      if (this.#running.has(key)) continue;
      this.#waiting.delete(key);
      this.#running.set(key, run);
      void this.#run(run).then(() => this.#runQueries());
    }
  }

  async #run({ query, subscriptions, cancellation, events }: QueryRun): Promise<void> {
    try {
      const outcome = await this.#query(query, cancellation.signal);
      if (!outcome) return;
      for (const subscription of subscriptions) {
        this.#leaveRun(subscription);
        // A listener may change its result, so only the last one gets the original.
        const result = subscriptions.size > 0 ? deepCopy(outcome.result) : outcome.result;
        this.#deliverGap(subscription, outcome.index, result);
        for (const event of events) if (this.has(subscription)) this.#deliver(subscription, event);
      }
    } catch (error) {
      for (const subscription of subscriptions) this.fail(subscription, error);
    }
  }
}

/**
 * Calls the listener. Its failure, thrown or rejected, must not end a process that serves other
 * subscriptions too, so it is only reported, once per subscription.
 */
function notify(subscription: Subscription, update: TopicUpdate<unknown, unknown>): void {
  const { listener } = subscription;
  try {
    const result = listener(update);
    if (isObject(result)) Promise.resolve(result).catch((error) => report(subscription, error));
  } catch (error) {
    report(subscription, error);
  }
}

function report(subscription: Subscription, error: unknown): void {
  if (subscription.hasThrown) return;
  subscription.hasThrown = true;
  const topic = JSON.stringify(subscription.topic);
  const message = `a listener of the topic ${topic} threw: ${messageOf(error)}`;
  emitFailure("QUORATE_TOPIC_LISTENER", message, { err: error });
}
