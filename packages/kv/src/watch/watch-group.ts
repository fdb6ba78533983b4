import type { ByteString } from "../byte-string.ts";
import { isInRange } from "../byte-string.ts";
import type { StoreReads } from "../engine/store-engine.ts";
import { type Entry, isTombstone } from "../history/entry.ts";
import { EventBatch, type WatchEvent } from "./watch-event.ts";
import { type Turn, TurnQueue } from "./turn-queue.ts";
import type { WatchTarget } from "./watch-request.ts";

/**
 * Maximum events that a group buffers for members that have not received them. A member that is
 * further behind reads the store's history.
 */
const MAX_RECENT_EVENTS = 16_384;
/** Maximum size of that buffer, not counting the last revision. */
const MAX_RECENT_BYTES = 8_388_608;

/** The events of some whole revisions, and the revision at which to continue. */
export interface Delivery {
  readonly batch: EventBatch;
  /** All events before this revision have been covered. */
  readonly next: number;
}

/** The part of the store that is needed to build events. */
export interface History {
  readonly reads: StoreReads;
  readonly revision: number;
  readonly compactRevision: number;
}

interface Member {
  /** Called when there are new events. */
  wake(): void;
  /** The member's slot in the group's queue of caught-up members. */
  readonly waitingTurn: Turn<Member>;
}

/**
 * All watches with the same range and filters. Recent changes are buffered once for the group, and
 * each member tracks its own position.
 */
export class WatchGroup implements WatchTarget {
  readonly key: ByteString;
  readonly rangeEnd: ByteString;
  readonly prevKv: boolean;
  readonly noPuts: boolean;
  readonly noDeletes: boolean;
  readonly members: Set<Member> = new Set<Member>();
  /** The members that have received every event. */
  readonly #waiting = new TurnQueue<Member>();
  /** Recent changes as store entries. They are converted to events on delivery. */
  #recent: Entry[] = [];
  #recentBytes = 0;
  #coversFrom: number;
  #lastDelivery: (Delivery & { readonly from: number; readonly upTo: number }) | undefined;

  constructor(target: WatchTarget, coversFrom: number) {
    this.key = target.key;
    this.rangeEnd = target.rangeEnd;
    this.prevKv = target.prevKv;
    this.noPuts = target.noPuts;
    this.noDeletes = target.noDeletes;
    this.#coversFrom = coversFrom;
  }

  /** The buffer holds every event of the group from this revision on. */
  get coversFrom(): number {
    return this.#coversFrom;
  }

  wants(entry: Entry): boolean {
    return this.wantsKindOf(entry) && isInRange(entry.key, this.key, this.rangeEnd);
  }

  /** Applies the put and delete filters, without checking the key range. */
  wantsKindOf(entry: Entry): boolean {
    return !(isTombstone(entry) ? this.noDeletes : this.noPuts);
  }

  eventsOf(entries: readonly Entry[], history: History): EventBatch {
    return new EventBatch(entries.map((entry) => this.#eventOf(entry, history)));
  }

  /** Buffers a change of the newest revision. */
  add(entry: Entry): void {
    this.#recent.push(entry);
    this.#recentBytes += entry.key.length + entry.value.length;
    if (this.#recent.length > MAX_RECENT_EVENTS || this.#recentBytes > MAX_RECENT_BYTES) {
      this.#trim();
    }
  }

  /** Wakes all caught-up members. */
  wake(): void {
    for (let left = this.#waiting.size; left > 0; left--) this.#waiting.take()?.wake();
  }

  /** Marks `member` as caught up to just before revision `next`. The next event wakes it. */
  wait(member: Member, next: number): void {
    this.#waiting.add(member.waitingTurn);
    if (this.#recent.length > 0 && this.#waiting.size === this.members.size) this.reset(next);
  }

  leave(member: Member): void {
    this.members.delete(member);
    this.#waiting.delete(member.waitingTurn);
  }

  /** Empties the buffer, which then covers the revisions from `coversFrom` on. */
  reset(coversFrom: number): void {
    this.#recent = [];
    this.#recentBytes = 0;
    this.#coversFrom = coversFrom;
    this.#lastDelivery = undefined;
  }

  /** Returns the buffered events from revision `from` on. Members share the result. */
  since(from: number, history: History): Delivery | undefined {
    const last = this.#recent.at(-1)?.modRevision ?? 0;
    if (last < from) return undefined;
    const cached = this.#lastDelivery;
    if (cached && cached.from === from && cached.upTo === last) return cached;
    const batch = this.eventsOf(this.#recent.slice(this.#find(from)), history);
    this.#lastDelivery = { batch, next: history.revision + 1, from, upTo: last };
    return this.#lastDelivery;
  }

  #eventOf(entry: Entry, { reads, compactRevision }: History): WatchEvent<ByteString> {
    const before = entry.modRevision - 1;
    const isKnown = this.prevKv && before >= compactRevision;
    const prevKv = isKnown ? reads.rangeAt(before, entry.key, "", 1)[0] : undefined;
    return { kind: isTombstone(entry) ? "delete" : "put", kv: entry, prevKv };
  }

  #find(from: number): number {
    let low = 0;
    let high = this.#recent.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#recent[middle]!.modRevision < from) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Drops the older half of the buffer, without splitting a revision. */
  #trim(): void {
    const middle = this.#recent[this.#recent.length >>> 1]!.modRevision;
    this.#coversFrom = middle + 1;
    this.#recent = this.#recent.slice(this.#find(middle + 1));
    this.#recentBytes = this.#recent.reduce(
      (sum, each) => sum + each.key.length + each.value.length,
      0,
    );
    this.#lastDelivery = undefined;
  }
}
