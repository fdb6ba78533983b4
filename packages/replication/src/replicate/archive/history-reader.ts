import { messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../../replication-error.ts";
import { formatMark, partsOf, placeOf, timeIn } from "../entries/position.ts";
import {
  firstWhere,
  type HistoryRecord,
  type IsBeyond,
  type Segment,
  sliceOf,
} from "../history/record.ts";
import type { Origin } from "./history-names.ts";
import { filesOn, readRecords, type Shelf, type ShelvedFile } from "./shelf.ts";
import { Timeline } from "./timeline.ts";

const MAX_INDEX = 2 ** 48 - 1;
/** Readers at this many places each decode a file only once. */
const CACHED_FILES = 4;

/** Reads the history up to one mark from some shelves, of which it prefers the first. */
export class HistoryReader {
  timeline!: Timeline<ShelvedFile>;
  /** Describes each shelf that could not be listed. */
  failures: readonly string[] = [];
  readonly store: string;
  readonly #shelves: readonly Shelf[];
  readonly #head: string;
  readonly #origin: Origin;
  /** The last files, least recently used first. */
  readonly #cache = new Map<ShelvedFile, Promise<readonly HistoryRecord[]>>();

  private constructor(shelves: readonly Shelf[], head: string, origin: Origin) {
    this.#shelves = shelves;
    this.#head = head;
    this.#origin = origin;
    this.store = origin.store;
  }

  /** Never rejects. */
  static async open(
    shelves: readonly Shelf[],
    head: string,
    origin: Origin,
  ): Promise<HistoryReader> {
    const reader = new HistoryReader(shelves, head, origin);
    await reader.#list();
    return reader;
  }

  /** Returns some of the records beyond a cursor, or undefined if the first one is missing. */
  async beyond(isBeyond: IsBeyond, maxBytes: number = Infinity): Promise<Segment | undefined> {
    try {
      return await this.#read(isBeyond, maxBytes);
    } catch {
      // A larger file may have replaced this one, or its member may have stopped.
      await this.#list();
      return this.#read(isBeyond, maxBytes);
    }
  }

  /** Yields the records after a mark. @throws {ReplicationError} Same as `missingAfter`. */
  async *after(start: string): AsyncGenerator<readonly HistoryRecord[]> {
    for (let reached = start; reached < this.timeline.head;) {
      const segment = await this.beyond((mark) => mark > reached);
      if (!segment) throw this.missingAfter(reached);
      yield segment.records;
      reached = segment.records.at(-1)!.mark;
    }
  }

  /** Returns the place of the state that was served at a time. */
  placeAt(timeMs: number): string {
    const { links, states, head } = this.timeline;
    // The latest epoch that had begun by then. Each has a file that ends at or soon after its start.
    const marks = [...links, ...states]
      .map(({ to }) => to)
      .concat(head)
      .sort();
    const last = marks.findLast((mark) => partsOf(mark).timeMs <= timeMs) ?? marks[0]!;
    return placeOf(formatMark({ epoch: partsOf(last).epoch, timeMs, index: MAX_INDEX }));
  }

  /** The error is `history-missing` only if every shelf was listed, and else `unavailable`. */
  missing(problem: string): ReplicationError {
    if (this.failures.length === 0) return new ReplicationError("history-missing", problem);
    const message = `${problem}, unless it is where this node cannot look (${this.failures.join("; ")})`;
    return new ReplicationError("unavailable", message);
  }

  missingAfter(mark: string): ReplicationError {
    const { links, head } = this.timeline;
    const next = links.find(({ file }) => file.from > mark)?.file.from ?? head;
    return this.missing(`the history from ${timeIn(mark)} to ${timeIn(next)} is not stored`);
  }

  async #list(): Promise<void> {
    const listings = await Promise.allSettled(this.#shelves.map(filesOn));
    const files = listings.flatMap((listing) =>
      listing.status === "fulfilled" ? listing.value : [],
    );
    this.timeline = new Timeline(files, this.#head, this.#origin);
    this.failures = listings.flatMap((listing, at) =>
      listing.status === "rejected"
        ? `${this.#shelves[at]!.title}: ${messageOf(listing.reason)}`
        : [],
    );
  }

  async #read(isBeyond: IsBeyond, maxBytes: number): Promise<Segment | undefined> {
    const link = this.timeline.linkBeyond(isBeyond);
    if (!link) return undefined;
    const { file, to } = link;
    const all = await this.#recordsIn(file);
    if (all.length === 0) return { from: file.from, records: [{ mark: to }], isSummary: true };
    const end = firstWhere(all, ({ mark }) => mark > to);
    // The file is of another cluster that has continued from the same backup.
    if (all[end - 1]?.mark !== to) return undefined;
    return sliceOf({ from: file.from, records: all.slice(0, end) }, isBeyond, maxBytes);
  }

  #recordsIn(file: ShelvedFile): Promise<readonly HistoryRecord[]> {
    const cache = this.#cache;
    const records = cache.get(file) ?? readRecords(file);
    cache.delete(file);
    cache.set(file, records);
    if (cache.size > CACHED_FILES) cache.delete(cache.keys().next().value!);
    return records;
  }
}
