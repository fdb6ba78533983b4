import type { Clock } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";

/** A human-readable event in a cluster. */
export interface ClusterEvent {
  /** Sequence number, starting at 1. */
  readonly id: number;
  /** ISO 8601, in UTC. */
  readonly time: string;
  readonly level: "info" | "warning" | "error";
  /** A sentence, such as "n3 leads shard-1 after 0.9 s". */
  readonly text: string;
}

/** Older events are evicted. */
const MAX_EVENTS = 500;
/** Longer text is truncated, because some events quote a process's output. */
const MAX_CHARACTERS = 500;

/** The last 500 events, in memory. */
export class EventLog {
  readonly #clock: Pick<Clock, "wallTime">;
  readonly #listeners = new Listeners<[event: ClusterEvent]>();
  #events: readonly ClusterEvent[] = [];
  #count = 0;

  constructor(clock: Pick<Clock, "wallTime">) {
    this.#clock = clock;
  }

  /** Appends an event and notifies the listeners. */
  add(level: ClusterEvent["level"], text: string): ClusterEvent {
    const isLong = text.length > MAX_CHARACTERS;
    const event = {
      id: ++this.#count,
      time: new Date(this.#clock.wallTime()).toISOString(),
      level,
      text: isLong ? `${text.slice(0, MAX_CHARACTERS)}…` : text,
    };
    this.#events = [...this.#events, event].slice(-MAX_EVENTS);
    this.#listeners.emit(event);
    return event;
  }

  /** Returns the events after `id`, oldest first. */
  after(id = 0): readonly ClusterEvent[] {
    return this.#events.filter((event) => event.id > id);
  }

  /** Subscribes to new events. The listener is called synchronously. */
  onEvent(listener: (event: ClusterEvent) => void): () => void {
    return this.#listeners.add(listener);
  }
}
