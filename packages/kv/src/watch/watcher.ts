import type { HistoryReader } from "./history-reader.ts";
import type { Delivery, WatchGroup } from "./watch-group.ts";
import { Turn } from "./turn-queue.ts";
import type { WatchMessage } from "./watch-message.ts";

/** The part of `WatchStream` that a watcher uses. */
interface Stream {
  readonly maxMessageBytes: number;
  /** Reports that `watcher` may have a message. */
  ready(watcher: Watcher): void;
}

/** One watch on a node. Tracks its position and produces its next message. */
export class Watcher {
  readonly id: number;
  readonly group: WatchGroup;
  /** Slot in the stream's queue of watches that may have a message. */
  readonly readyTurn: Turn<Watcher> = new Turn<Watcher>(this);
  /** Slot in the group's queue of caught-up members. */
  readonly waitingTurn: Turn<Watcher> = new Turn<Watcher>(this);
  readonly #stream: Stream;
  readonly #history: HistoryReader;
  /** The first revision whose events are neither sent nor in `#rest`. */
  #next: number;
  /** The unsent remainder of a batch that was too large for one message. */
  #rest: Delivery | undefined;
  #wantsProgress = false;

  constructor(
    id: number,
    group: WatchGroup,
    parts: { readonly stream: Stream; readonly history: HistoryReader; readonly next: number },
  ) {
    this.id = id;
    this.group = group;
    this.#stream = parts.stream;
    this.#history = parts.history;
    this.#next = parts.next;
    this.wake();
  }

  wake(): void {
    this.#stream.ready(this);
  }

  /** Requests a `progress` message once the watch has caught up. */
  wantProgress(): void {
    this.#wantsProgress = true;
    this.wake();
  }

  /**
   * Returns the next message. Returns `working` if a step through history found no events, and
   * undefined if the watch has caught up, in which case the next event wakes it.
   */
  take(): WatchMessage | "working" | undefined {
    const { revision, compactRevision } = this.#history;
    if (this.#rest) return this.#nextMessage(this.#rest, revision);
    if (this.#next > revision) return this.#wait(revision);
    if (this.#next < this.group.coversFrom) {
      if (this.#next < compactRevision) {
        return { kind: "compacted", watchId: this.id, compactRevision };
      }
      return this.#deliver(this.#history.step(this.group, this.#next), revision);
    }
    const delivery = this.group.since(this.#next, this.#history);
    if (delivery) return this.#deliver(delivery, revision);
    this.#next = revision + 1;
    return this.#wait(revision);
  }

  #wait(revision: number): WatchMessage | undefined {
    if (this.#wantsProgress) {
      this.#wantsProgress = false;
      this.group.wait(this, revision + 1);
      // A watch that starts in the future has no events up to `revision`, so it has caught up too.
      return { kind: "progress", watchId: this.id, revision };
    }
    this.group.wait(this, revision + 1);
    return undefined;
  }

  #deliver(delivery: Delivery, revision: number): WatchMessage | "working" {
    if (delivery.batch.events.length === 0) {
      this.#next = delivery.next;
      this.wake();
      return "working";
    }
    return this.#nextMessage(delivery, revision);
  }

  #nextMessage(delivery: Delivery, revision: number): WatchMessage {
    const split = delivery.batch.split(this.#stream.maxMessageBytes);
    const batch = split ? split.head : delivery.batch;
    const isFragment = split?.isFragment ?? false;
    this.#rest = split && { batch: split.rest, next: delivery.next };
    this.#next = delivery.next;
    const isCaughtUp = !split && delivery.next > revision && !this.#wantsProgress;
    if (isCaughtUp) this.group.wait(this, delivery.next);
    else this.wake();
    return { kind: "events", watchId: this.id, revision, batch, isFragment };
  }
}
