/**
 * Queues a node's events for the feeds that follow their topics. A session only saves work: a feed
 * can open another on any node from its topics and its cursor, and does so after every failure.
 */
import type { Clock, Timer } from "@quorate/runtime";
import { Waiters } from "../../waiters.ts";
import type { Program } from "../definition/definition.ts";
import { mayLackEvents } from "../entries/code-digest.ts";
import type { TopicEvent } from "../entries/emitted-events.ts";
import { History } from "../history/history.ts";
import type { PastRounds } from "../history/past-rounds.ts";
import { ATTEMPT_MS, type EventsReply, type EventsRequest } from "../protocol/client-protocol.ts";

interface Parts {
  readonly program: Program;
  readonly clock: Clock;
  /** The index of the replica's last entry. */
  readonly index: () => number;
}

interface Session {
  readonly topics: Set<string>;
  readonly waiters: Waiters;
  /**
   * The events of `topics` after `index`. Undefined if some are unknown: the next reply is a gap.
   */
  queue: TopicEvent[] | undefined;
  /** The log index up to which the feed has been served. Another node may have done that. */
  index: number;
  /**
   * The sequence number of the last request. Requests list only changes of `topics`, so one that
   * does not follow it directly gets `no-session`.
   */
  sequence: number;
  isWoken: boolean;
  expiry?: Timer;
}

/** A reply ends with the batch that takes it past this size. */
const PAGE_BYTES = 1024 * 1024;
/** A larger page becomes a gap, because it might exceed the transport's limit for a message. */
const MAX_PAGE_BYTES = 8 * 1024 * 1024;
/** A session without a request for this long is closed, as when its feed has moved to another node. */
const SESSION_MS = 10_000;

export class TopicHub {
  /** Set if the node has a stored history. */
  pastRounds: PastRounds | undefined;
  readonly #parts: Parts;
  readonly #history = new History<TopicEvent>();
  readonly #sessions = new Map<string, Session>();
  readonly #sessionsOf = new Map<string, Set<Session>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Adds the events of one log entry. */
  emitted(events: readonly TopicEvent[]): void {
    const history = this.#history;
    const { startIndex } = history;
    const bytes = events.reduce((sum, event) => sum + event.bytes, 0);
    history.add({ index: events[0]!.index, items: events, bytes });
    for (const event of events) {
      for (const session of this.#sessionsOf.get(event.topic) ?? []) {
        if (event.index > session.index && session.queue?.push(event) === 1)
          session.waiters.notify();
      }
    }
    if (history.startIndex === startIndex) return;
    // No queue keeps an event that the history has dropped, so its limit covers all of them.
    for (const session of this.#sessions.values()) {
      if ((session.queue?.[0]?.index ?? Infinity) <= history.startIndex) session.queue = undefined;
    }
  }

  /** Reports a change whose events are unknown, as when the state was replaced as a whole. */
  missedEvents(): void {
    const index = this.#parts.index();
    this.#history.reset(index);
    for (const session of this.#sessions.values()) {
      session.queue = session.queue && session.index >= index ? [] : undefined;
      session.waiters.notify();
    }
  }

  /** Ends the wait of the feed's current request, or else of its next. */
  wake(feed: string): void {
    const session = this.#sessions.get(feed);
    if (!session) return;
    session.isWoken = true;
    session.waiters.notify();
  }

  wakeAll(): void {
    for (const feed of this.#sessions.keys()) this.wake(feed);
  }

  /** Closes all sessions. Their waiting requests end. */
  close(): void {
    for (const feed of this.#sessions.keys()) this.#close(feed);
  }

  /**
   * Applies the request's changes of topics, and waits for events, a wake or `ATTEMPT_MS`. Resolves
   * to a function that takes the reply from the queue, which must be called while the state is
   * readable.
   */
  async wait(
    feed: string,
    request: EventsRequest,
    clusterId: string | undefined,
    signal?: AbortSignal,
  ): Promise<() => EventsReply> {
    const { clock, index } = this.#parts;
    const { sequence, added, removed, isImmediate } = request;
    const session = request.isComplete
      ? this.#open(feed, request, clusterId)
      : this.#sessions.get(feed);
    if (session?.sequence !== sequence - 1) return () => ({ kind: "no-session" });
    session.sequence = sequence;
    session.expiry?.cancel();
    session.expiry = clock.setTimer(SESSION_MS, () => this.#close(feed));
    for (const topic of removed) this.#unfollow(session, topic);
    for (const topic of added) this.#follow(session, topic);
    const addedAfter = Math.max(session.index, index());
    const hasNews = (): boolean => isImmediate || session.isWoken || session.queue?.length !== 0;
    await session.waiters.until(hasNews, clock.now() + ATTEMPT_MS, signal);
    session.isWoken = false;
    const isBehind = this.pastRounds && !session.queue && session.index >= 0;
    const past = isBehind ? await this.#pastEvents(session) : undefined;
    return () => {
      if (this.#sessions.get(feed) !== session) return { kind: "no-session" };
      if (!past) return this.#take(session, addedAfter, clusterId);
      const { events, upTo } = past;
      session.index = upTo;
      // Only the last page is followed by the events in memory, so this copies them once.
      session.queue = this.#history.after(upTo)?.filter(({ topic }) => session.topics.has(topic));
      return { kind: "events", events, isGap: false, addedAfter, upTo: { clusterId, index: upTo } };
    };
  }

  /** Reads the session's next events from the stored history, up to a round that may lack some. */
  async #pastEvents({
    index: after,
    topics,
  }: Session): Promise<{ events: TopicEvent[]; upTo: number } | undefined> {
    const past = await this.pastRounds!(after);
    const events: TopicEvent[] = [];
    let bytes = 0;
    for (const { index, round } of past?.rounds ?? []) {
      const own = round.batches.flatMap((batch) =>
        batch.events.filter(({ topic }) => topics.has(topic)),
      );
      const hasChanged = round.batches.some(({ changedBy }) => changedBy.length > 0);
      bytes = own.reduce((sum, event) => sum + event.bytes, bytes);
      if (bytes > MAX_PAGE_BYTES || (hasChanged && mayLackEvents(this.#parts.program, round)))
        return index - 1 > after ? { events, upTo: index - 1 } : undefined;
      for (const event of own) events.push({ index, ...event });
    }
    return past && { events, upTo: past.upTo };
  }

  #open(
    feed: string,
    { added, after, sequence }: EventsRequest,
    clusterId: string | undefined,
  ): Session {
    this.#close(feed);
    // A cluster that replaces another one reuses its indices.
    const index = after && after.clusterId === clusterId ? after.index : -1;
    const topics = new Set(added);
    const session: Session = {
      topics,
      waiters: new Waiters(this.#parts.clock),
      queue: this.#history.after(index)?.filter(({ topic }) => topics.has(topic)),
      index,
      sequence: sequence - 1,
      isWoken: false,
    };
    this.#sessions.set(feed, session);
    return session;
  }

  #take(session: Session, addedAfter: number, clusterId: string | undefined): EventsReply {
    const queue = session.queue ?? [];
    let [count, bytes] = [0, 0];
    for (const event of queue) {
      // A cursor is a log index, so a page must not end within the events of one entry.
      if (bytes >= PAGE_BYTES && event.index !== queue[count - 1]!.index) break;
      bytes += event.bytes;
      count++;
    }
    const isGap = !session.queue || bytes > MAX_PAGE_BYTES;
    const events = isGap ? [] : queue.splice(0, count);
    session.queue = isGap ? [] : queue;
    // With an empty queue, the feed has every event up to the replica's index. The cursor never
    // moves back, although this replica may lag behind the node that served the feed before.
    session.index =
      session.queue.length > 0
        ? events.at(-1)!.index
        : Math.max(session.index, this.#parts.index());
    const upTo = { clusterId, index: session.index };
    return { kind: "events", events, isGap, addedAfter, upTo };
  }

  #follow(session: Session, topic: string): void {
    session.topics.add(topic);
    this.#sessionsOf.getOrInsertComputed(topic, () => new Set()).add(session);
  }

  #unfollow(session: Session, topic: string): void {
    session.topics.delete(topic);
    const sessions = this.#sessionsOf.get(topic);
    if (sessions?.delete(session) && sessions.size === 0) this.#sessionsOf.delete(topic);
  }

  #close(feed: string): void {
    const session = this.#sessions.get(feed);
    if (!session) return;
    this.wake(feed);
    session.expiry?.cancel();
    for (const topic of session.topics) this.#unfollow(session, topic);
    this.#sessions.delete(feed);
  }
}
