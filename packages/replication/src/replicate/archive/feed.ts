import { type Clock, pause } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import {
  LAST,
  LOST,
  markIn,
  ordinalIn,
  partsOf,
  placeOf,
  positionOf,
  storeIn,
  timeIn,
} from "../entries/position.ts";
import { changesOf, type PackedChanges } from "../history/change.ts";
import type { PastRound, PastRounds } from "../history/past-rounds.ts";
import { type IsBeyond, roundIn, type Segment } from "../history/record.ts";
import { ATTEMPT_MS, type Reply } from "../protocol/client-protocol.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Origin } from "./history-names.ts";
import { HistoryReader } from "./history-reader.ts";
import type { RecentRecords } from "./recent-records.ts";
import type { Shelf } from "./shelf.ts";

interface Parts {
  readonly recent: RecentRecords;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly origin: () => Origin;
  /** Lists of shelves, each of which includes the previous one and is slower to read. */
  readonly shelves: () => readonly (readonly Shelf[])[];
  /** Resolves when the state has every acknowledged call. */
  readonly catchUp: (timeoutMs: number) => Promise<void>;
}

type Page = Extract<Reply, { kind: "feed" }>;

/** A page ends with the batch that takes it past this size. */
const PAGE_BYTES = 1024 * 1024;
/** An attempt ends after this long. Its listings and downloads continue, and serve the next. */
const SLOW_ATTEMPT_MS = 3 * ATTEMPT_MS;
/** Each further call has a later time than this long ago, whichever member's clock it takes. */
const CLOCK_MARGIN_MS = 2_000;

/** Serves the changes after a position, from memory, this node's disk, other members or the backups. */
export class Feed {
  readonly #parts: Parts;
  /** The listing that has served the last reader that was behind. */
  #reader: HistoryReader | undefined;
  /** The listings in progress, by their number of shelves. Readers that arrive together share one. */
  readonly #listings = new Map<number, Promise<HistoryReader>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Makes one attempt, which waits for a change if there is none. Never rejects. */
  async serve(after: string | undefined, signal: AbortSignal | undefined): Promise<Reply> {
    try {
      const page = after === undefined ? this.#first() : this.#next(after, signal);
      return await this.#within(SLOW_ATTEMPT_MS, page, signal);
    } catch (error) {
      const message = messageOf(error);
      if (error instanceof ReplicationError && error.code === "history-missing")
        return { kind: "rejected", problem: { code: error.code, message } };
      return { kind: "retry", problem: { code: "unavailable", message }, mayBeApplied: false };
    }
  }

  readonly pastRounds: PastRounds = async (after) => {
    // Indices are those of one cluster, and marks of an earlier epoch may be of another.
    const { epoch } = partsOf(this.#parts.recent.head);
    const isBeyond = (mark: string): boolean =>
      partsOf(mark).epoch === epoch && partsOf(mark).index > after;
    const segment = await this.#within(ATTEMPT_MS, this.#beyond(isBeyond)).catch(() => undefined);
    if (!segment || segment instanceof HistoryReader) return undefined;
    let upTo = partsOf(segment.from).index;
    if (upTo > after) return undefined;
    const rounds: PastRound[] = [];
    for (const record of segment.records) {
      const round = roundIn(record);
      if (record.replacement || round?.restored) break;
      upTo = partsOf(record.mark).index;
      if (round) rounds.push({ index: upTo, round, fired: record.fired });
    }
    return upTo > after ? { rounds, upTo } : undefined;
  };

  async #within<Result>(ms: number, work: Promise<Result>, signal?: AbortSignal): Promise<Result> {
    const late = pause(this.#parts.clock, ms, [signal], work).then((): never => {
      throw new Error(`the stored history has not been read within ${ms} ms`);
    });
    return Promise.race([work, late]);
  }

  #list(shelves: readonly Shelf[]): Promise<HistoryReader> {
    const { recent, origin } = this.#parts;
    return this.#listings.getOrInsertComputed(shelves.length, async (key) => {
      this.#reader = await HistoryReader.open(shelves, recent.start, origin());
      this.#listings.delete(key);
      return this.#reader;
    });
  }

  async #first(): Promise<Page> {
    const { shelves, catchUp } = this.#parts;
    await catchUp(ATTEMPT_MS);
    const { start } = (await this.#list(shelves().at(-1)!)).timeline;
    const segment = await this.#beyond((mark) => mark > start);
    if (segment instanceof HistoryReader)
      throw new Error("the start of the history has just expired");
    const isComplete = segment.records[0]?.replacement?.kind === "created";
    return isComplete ? this.#page(this.#position(start), segment) : this.#gapAt(start);
  }

  async #next(after: string, signal: AbortSignal | undefined): Promise<Page> {
    const { recent, readiness, clock, origin, catchUp } = this.#parts;
    if (after === "now") {
      await catchUp(ATTEMPT_MS);
      return this.#gapAt(recent.head);
    }
    const own = markIn(after);
    const ordinal = ordinalIn(after);
    const isAhead = (): boolean => own > recent.head && ordinal !== LOST;
    if (isAhead() || storeIn(after) !== origin().store) await catchUp(ATTEMPT_MS);
    this.#requireOwnStore(after);
    if (isAhead()) return this.#lostAtHead(own);
    const isBeyond = (mark: string): boolean => (ordinal < LAST ? mark >= own : mark > own);
    const hasNews = (): boolean => isBeyond(recent.head) || readiness.isStopping;
    await readiness.until(hasNews, clock.now() + ATTEMPT_MS, signal);
    const segment = await this.#beyond(isBeyond);
    this.#requireOwnStore(after);
    if (segment instanceof HistoryReader) throw segment.missingAfter(own);
    const { from, records, isSummary } = segment;
    const isKept = ordinal < LAST ? records[0]?.mark === own : from === own || isSummary;
    const isAnnounced = ordinal === LOST || records[0]?.replacement?.to === placeOf(from);
    return isKept || isAnnounced ? this.#page(after, segment) : this.#lost(own, from);
  }

  #requireOwnStore(position: string): void {
    if (storeIn(position) === this.#parts.origin().store) return;
    const message = "the position is of another store, which this cluster has not restored";
    throw new ReplicationError("history-missing", message);
  }

  /** Returns the records, or else the widest listing, which lacks them too. */
  async #beyond(isBeyond: IsBeyond): Promise<Segment | HistoryReader> {
    const { recent, shelves, origin } = this.#parts;
    const known = this.#reader?.store === origin().store ? this.#reader : undefined;
    // A file of an earlier listing may have been removed.
    const found =
      recent.beyond(isBeyond, PAGE_BYTES) ??
      (await known?.beyond(isBeyond, PAGE_BYTES).catch(() => undefined));
    if (found) return found;
    let reader: HistoryReader | undefined;
    for (const group of shelves()) {
      reader = await this.#list(group);
      const segment = await reader.beyond(isBeyond, PAGE_BYTES);
      if (segment) return segment;
    }
    if (reader!.store === origin().store && isBeyond(reader!.timeline.head)) return reader!;
    throw new Error("the records have left the memory since the history was listed");
  }

  #page(after: string, { records }: Segment): Page {
    const { store } = this.#parts.origin();
    const changes: PackedChanges[] = [];
    let bytes = 0;
    for (const record of records) {
      for (const packed of changesOf(record, store)) {
        if (packed.position <= after) continue;
        if (bytes >= PAGE_BYTES) return { kind: "feed", changes, upTo: changes.at(-1)!.position };
        changes.push(packed);
        if (packed.kind === "calls")
          bytes += packed.events.reduce((sum, event) => sum + event.bytes, packed.calls.length);
      }
    }
    const last = records.at(-1);
    return { kind: "feed", changes, upTo: last ? this.#position(last.mark) : after };
  }

  #gapAt(mark: string): Page {
    const position = this.#position(mark);
    return {
      kind: "feed",
      changes: [{ kind: "gap", position, atMs: partsOf(mark).timeMs }],
      upTo: position,
    };
  }

  /** A reader that waited for the records beyond a position in the future would miss some. */
  #lostAtHead(mark: string): Page {
    const { recent, peers } = this.#parts;
    const { epoch, timeMs } = partsOf(mark);
    if (epoch > partsOf(recent.head).epoch || timeMs > peers.timeMs - CLOCK_MARGIN_MS)
      throw new Error(`the position, whose time is ${timeIn(mark)}, is ahead of this cluster`);
    return this.#lost(mark, recent.head);
  }

  /** Tells a reader that the entries after `kept`, up to its own, were lost in a recovery. */
  #lost(own: string, kept: string): Page {
    const position = this.#position(own, LOST);
    const notice = { position, atMs: partsOf(own).timeMs, to: this.#position(kept), path: [] };
    return { kind: "feed", changes: [{ kind: "restored", ...notice }], upTo: position };
  }

  #position(mark: string, ordinal?: number): string {
    return positionOf(placeOf(mark, ordinal), this.#parts.origin().store);
  }
}
