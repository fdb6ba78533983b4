import type { Clock, Timer } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { requireThat } from "../../driver/node-options.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import { requireTopic } from "../entries/emitted-events.ts";
import { defer, deliver } from "../history/action-history.ts";
import type {
  Cursor,
  EventsPage,
  EventsRequest,
  Reply,
  WakeRequest,
} from "../protocol/client-protocol.ts";
import { copyCall } from "../protocol/pending-calls.ts";
import { type IndexedQuery, type Subscription, Subscriptions } from "./subscriptions.ts";
import type { TopicSubscribeOptions } from "./topics.ts";

/** The nodes of a client, or a node itself. */
export interface TopicSource {
  /** Makes one attempt. Never rejects. */
  readonly send: (request: EventsRequest | WakeRequest) => Promise<Reply>;
  readonly query: IndexedQuery;
  /** Returns a function that waits before a retry. */
  readonly retries: () => () => Promise<void>;
  /**
   * Describes the outage once `failures` in a row have covered every node. Undefined until then.
   */
  readonly problem: (failures: number) => string | undefined;
}

const RULES: OptionRules<TopicSubscribeOptions> = {
  query: is.nonEmptyString,
  args: is.arrayOf(is.anything),
  onConnection: is.function,
};
const MAX_SUBSCRIPTIONS = 100_000;
/** With their longest names, this many still fit in one request. */
const MAX_TOPICS = 50_000;

/**
 * Long-polls a node's `TopicHub` for the events of all subscribed topics, with one poll at a time.
 * The first request lists every topic and opens a session, and later ones list only the changes.
 * After any reply other than a page of events, the next request opens a new session at `#cursor`.
 *
 * A subscription starts only once the source has confirmed its topic, so it misses no event after
 * its first update. If the source reports a gap, all subscriptions start again.
 */
export class TopicFeed {
  readonly #source: TopicSource;
  readonly #clock: Clock;
  readonly #subscriptions: Subscriptions;
  /** The topics that the source has confirmed, each with the index after which it has sent them. */
  readonly #followedAfter = new Map<string, number>();
  /** The topics that have gained their first subscription or lost their last since the last request. */
  readonly #changed = new Set<string>();
  /** The subscriptions that have not been started. */
  readonly #new = new Set<Subscription>();
  /** The subscriptions whose `onConnection` was last called with `isConnected: false`. */
  readonly #disconnected = new Set<Subscription>();
  /** The log position up to which events have been received. */
  #cursor: Cursor | undefined;
  #sequence = 0;
  #isFollowing = false;
  /** Whether the current request may wait for events, and has not been woken. */
  #isWaiting = false;
  /** Keeps the process alive while there are subscriptions. */
  #keepAlive: Timer | undefined;

  constructor(source: TopicSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
    this.#subscriptions = new Subscriptions(source.query, (topic) => this.#emptied(topic));
  }

  subscribe(
    topic: string,
    listener: Subscription["listener"],
    given?: TopicSubscribeOptions,
  ): () => void {
    requireTopic(topic);
    validate.argument("listener", listener, is.function);
    const { query: name, args, onConnection } = validate.options("subscribe", given, RULES);
    requireThat(name !== undefined || args === undefined, "args needs the option query");
    const query = name === undefined ? undefined : copyCall(name, args ?? []).call;
    const subscriptions = this.#subscriptions;
    const isFirst = !subscriptions.byTopic.has(topic);
    if (subscriptions.size >= MAX_SUBSCRIPTIONS)
      throw overloaded(MAX_SUBSCRIPTIONS, "subscriptions");
    if (isFirst && subscriptions.byTopic.size >= MAX_TOPICS) throw overloaded(MAX_TOPICS, "topics");
    const subscription = { topic, listener, query, onConnection, gapIndex: Infinity };
    subscriptions.add(subscription);
    this.#new.add(subscription);
    if (isFirst) this.#changed.add(topic);
    this.#keepAlive ??= this.#clock.setTimer(Infinity, () => {});
    outsideTraces(() => defer(() => this.#subscribed(subscription)));
    return () => {
      this.#new.delete(subscription);
      this.#disconnected.delete(subscription);
      subscriptions.remove(subscription);
    };
  }

  /** Ends all subscriptions with an `error` update. */
  fail(error: unknown): void {
    for (const subscription of this.#subscriptions.all())
      this.#subscriptions.fail(subscription, error);
  }

  stop(): void {
    for (const subscription of this.#subscriptions.all()) this.#subscriptions.remove(subscription);
  }

  /**
   * Starts a new subscription, or gets the request that adds its topic sent as soon as possible.
   */
  #subscribed(subscription: Subscription): void {
    if (!this.#isFollowing) void this.#follow();
    else if (this.#followedAfter.has(subscription.topic)) this.#startIfFollowed(subscription);
    else if (this.#isWaiting) {
      this.#isWaiting = false;
      void this.#source.send({ kind: "wake" });
    }
  }

  #emptied(topic: string): void {
    this.#followedAfter.delete(topic);
    this.#changed.add(topic);
    if (this.#subscriptions.size > 0) return;
    this.#keepAlive?.cancel();
    this.#keepAlive = undefined;
  }

  async #follow(): Promise<void> {
    const source = this.#source;
    this.#isFollowing = true;
    let wait = source.retries();
    let failures = 0;
    let hasSession = false;
    while (this.#subscriptions.size > 0) {
      const request = this.#nextRequest(hasSession);
      this.#isWaiting = !request.isImmediate;
      const reply = await source.send(request);
      this.#isWaiting = false;
      hasSession = reply.kind === "events";
      if (reply.kind === "events") {
        if (failures > 0) wait = source.retries();
        failures = 0;
        this.#reportConnection(undefined);
        this.#received(request, reply);
      } else if (reply.kind === "rejected") {
        this.fail(new ReplicationError(reply.problem.code, reply.problem.message));
      } else if (reply.kind !== "no-session" || request.isComplete) {
        // Not reached if only the session was lost, which the next request replaces immediately.
        const problem = source.problem(++failures);
        if (problem !== undefined) this.#reportConnection(problem);
        await wait();
      }
    }
    this.#cursor = undefined;
    for (const set of [this.#changed, this.#new, this.#disconnected]) set.clear();
    this.#isFollowing = false;
  }

  #nextRequest(hasSession: boolean): EventsRequest {
    const { byTopic } = this.#subscriptions;
    const topics = [...(hasSession ? this.#changed : byTopic.keys())];
    this.#changed.clear();
    const added = topics.filter((topic) => byTopic.has(topic));
    return {
      kind: "events",
      sequence: ++this.#sequence,
      isComplete: !hasSession,
      after: this.#cursor,
      added,
      removed: topics.filter((topic) => !byTopic.has(topic)),
      isImmediate: added.length > 0,
    };
  }

  #received({ added }: EventsRequest, { events, isGap, addedAfter, upTo }: EventsPage): void {
    const subscriptions = this.#subscriptions;
    this.#cursor = upTo;
    if (isGap) this.#followedAfter.clear();
    for (const topic of isGap ? subscriptions.byTopic.keys() : added) {
      // A topic that has changed since the request is part of the next.
      if (this.#changed.has(topic) || this.#followedAfter.has(topic)) continue;
      this.#followedAfter.set(topic, isGap ? upTo.index : addedAfter);
    }
    if (isGap) for (const subscription of subscriptions.all()) this.#new.add(subscription);
    for (const event of events) subscriptions.received(event);
    for (const subscription of Array.from(this.#new)) this.#startIfFollowed(subscription);
  }

  #startIfFollowed(subscription: Subscription): void {
    const followedAfter = this.#followedAfter.get(subscription.topic);
    if (followedAfter === undefined || !this.#new.delete(subscription)) return;
    this.#subscriptions.start(subscription, Math.max(followedAfter, this.#cursor!.index));
  }

  #reportConnection(reason: string | undefined): void {
    const isConnected = reason === undefined;
    const disconnected = this.#disconnected;
    for (const subscription of isConnected ? [...disconnected] : this.#subscriptions.all()) {
      if (!subscription.onConnection || disconnected.has(subscription) !== isConnected) continue;
      if (isConnected) disconnected.delete(subscription);
      else disconnected.add(subscription);
      if (this.#subscriptions.has(subscription))
        deliver(subscription.onConnection, { isConnected, reason });
    }
  }
}

function overloaded(limit: number, subject: string): ReplicationError {
  const message = `${limit} ${subject} are already followed, which is the limit for one node or client`;
  return new ReplicationError("overloaded", message);
}
